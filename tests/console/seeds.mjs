// SPDX-License-Identifier: Apache-2.0

// Seeded choices for the random tests. SLUICE_SEED repeats one seed.
import {options} from './fixture.mjs';

/** @param {number} usual how many seeds to run @param {number} soak the same with --soak @returns {number[]} */
export const seeds = (usual, soak) =>
  process.env.SLUICE_SEED ? [Number(process.env.SLUICE_SEED)] : Array.from({length: options.soak ? soak : usual}, (_, i) => i + 1);

export class Random {
  /** @param {number} seed */
  constructor(seed) {
    this.state = Math.imul(seed, 0x9e3779b9);
  }

  /** A whole number from 0 to `n - 1`. @param {number} n */
  below(n) {
    this.state = (Math.imul(this.state, 1664525) + 1013904223) >>> 0;
    return Math.floor((this.state / 2 ** 32) * n);
  }

  /** @template T @param {T[]} list */
  pick(list) {
    return list[this.below(list.length)];
  }
}
