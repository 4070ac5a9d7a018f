// SPDX-License-Identifier: Apache-2.0
// Line charts of the server's history.

import {h} from './dom.js';
import {rate, span} from './text.js';

const SVG = 'http://www.w3.org/2000/svg';
const WIDTH = 300;
const HEIGHT = 40;

/** @param {number[]} points @param {number} top @param {string} style */
function line(points, top, style) {
  const path = document.createElementNS(SVG, 'path');
  const step = WIDTH / Math.max(points.length - 1, 1);
  path.setAttribute('d', points.map((y, i) =>
    `${i ? 'L' : 'M'}${(i * step).toFixed(1)} ${(HEIGHT - 1 - y / top * (HEIGHT - 2)).toFixed(1)}`).join(''));
  path.setAttribute('class', style);
  return path;
}

/** @typedef {{title: string, series: string, second?: string, secondTitle?: string}} Chart */

/** @param {Chart} chart @param {Record<string, any>} history */
function draw(chart, history) {
  /** @param {string} name @returns {number[]} */
  const perSecond = (name) => history.series[name].map((/** @type {number} */ n) => n / history.step_seconds);
  const first = perSecond(chart.series);
  const second = chart.second ? perSecond(chart.second) : [];
  const top = Math.max(...first, ...second, 0.001);
  const svg = document.createElementNS(SVG, 'svg');
  const most = Math.max(...first, 0);
  svg.setAttribute('viewBox', `0 0 ${WIDTH} ${HEIGHT}`);
  svg.setAttribute('preserveAspectRatio', 'none');
  svg.setAttribute('class', 'chart');
  svg.setAttribute('role', 'img');
  svg.setAttribute('aria-label', `${chart.title}: at most ${rate(most)} per second in ${span(first.length * history.step_seconds)}`);
  svg.append(line(first, top, 'first'));
  const failures = Math.max(...second, 0);
  if (failures > 0) svg.append(line(second, top, 'second'));
  return h('figure', {}, h('figcaption', {}, h('span', {}, chart.title,
    failures > 0 && h('span', {class: 'bad'}, `, ${chart.secondTitle}`)), h('span', {}, `max ${rate(most)}/s`)), svg);
}

/** @type {Chart[]} */
const CHARTS = [
  {title: 'Tasks created', series: 'tasks_created'},
  {title: 'Successful attempts', series: 'attempts_succeeded', second: 'attempts_failed', secondTitle: 'failed'},
  {title: 'Messages published', series: 'messages_published'},
  {title: 'Messages delivered', series: 'messages_delivered'},
];

/** @param {Record<string, any>} history of /admin/v1/history */
export function charts(history) {
  const points = history.series.tasks_created.length;
  if (points < 2) return h('p', {class: 'soft'}, 'Charts appear when the server has run for half a minute.');
  return [h('h2', {}, 'Activity', h('small', {}, `the last ${span(points * history.step_seconds)}`)),
    h('div', {class: 'charts'}, CHARTS.map((chart) => draw(chart, history)))];
}
