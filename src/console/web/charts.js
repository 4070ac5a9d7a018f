// SPDX-License-Identifier: Apache-2.0
// Charts over time, with axes. The pointer or the arrow keys select a moment in all charts of a row.

import {get, notLoaded, optional, query} from './api.js';
import {Choice} from './controls.js';
import {h} from './dom.js';
import {cache, live} from './live.js';
import {clock, compact, count, later, latency, rate, span} from './text.js';

/**
 * @typedef {{value: (n: number) => string, tick: (n: number) => string, top: (most: number) => number}} Unit
 * `value` and `note` describe the present; without `value`, it is the last point.
 * @typedef {{title: string, points: (number | null)[], unit: Unit, tone: string, value?: string, note?: string}} Chart
 */

const REFRESH_MS = 1900;
const SERVER_REFRESH_MS = 5000;
const SPANS = {'5m': '5 min', '15m': '15 min', '1h': '1 h', '6h': '6 h'};
const SMOOTHED_SECONDS = 10;
/** Whose halves are round too. */
const ROUND = [1, 2, 3, 4, 6, 8, 10];

/** @param {number} most */
function roundUp(most) {
  const power = 10 ** Math.floor(Math.log10(most));
  return power * (ROUND.find((each) => each * power >= most) ?? 10);
}

/** @param {number} seconds @returns {[number, string]} */
const timeUnit = (seconds) =>
  seconds >= 172800
    ? [86400, 'd']
    : seconds >= 7200
      ? [3600, 'h']
      : seconds >= 120
        ? [60, 'm']
        : seconds >= 1
          ? [1, 's']
          : [0.001, 'ms'];

/** @type {Unit} */
const ITEMS = {value: count, tick: compact, top: (most) => 2 * Math.ceil(roundUp(most || 1) / 2)};
/** @type {Unit} */
const PER_SECOND = {value: rate, tick: compact, top: (most) => roundUp(most || 1)};
/** @type {Unit} */
const SECONDS = {
  value: latency,
  tick: (n) => (n ? compact(n / timeUnit(n)[0]) + timeUnit(n)[1] : '0'),
  top: (most) => (most ? roundUp(most / timeUnit(most)[0]) * timeUnit(most)[0] : 1),
};

/** The line and the area below it, in a square of 100. A point without a value is a gap.
 * @param {(number | null)[]} points @param {number} top */
function pathsOf(points, top) {
  /** @type {[string, string][][]} */
  const runs = [[]];
  points.forEach((value, i) => {
    if (value === null) runs.push([]);
    else
      runs[runs.length - 1].push([
        ((100 * i) / Math.max(points.length - 1, 1)).toFixed(2),
        (100 - (100 * value) / top).toFixed(1),
      ]);
  });
  const drawn = runs.filter((run) => run.length).map((run) => ({line: `M${run.join('L')}h0`, close: `V100H${run[0][0]}z`}));
  return {line: drawn.map(({line}) => line).join(''), area: drawn.map(({line, close}) => line + close).join('')};
}

/** @typedef {Admin.ResourceHistory & Admin.ServerHistory} History */

export class Charts {
  /** @type {import('./api.js').Optional<History>} */
  history = notLoaded();
  /** The index of the selected point. @type {number | null} */
  selected = null;
  span = new Choice('Span', SPANS, () => live.refresh());

  /** @param {string} [name] of a queue or subscription; none: the server */
  constructor(name) {
    this.name = name;
    /** @type {ReturnType<typeof cache<import('./api.js').Optional<History>>>} */
    this.cached = cache(name === undefined ? SERVER_REFRESH_MS : REFRESH_MS);
  }

  async load() {
    const {
      name,
      span: {value},
    } = this;
    this.history = await this.cached(value, () =>
      optional(name === undefined ? get('/admin/v1/history') : query('history', {name, span: value})),
    );
  }

  /** @param {string} series @returns {(number | null)[]} */
  points = (series) => this.history.series?.[series] ?? [];
  /** Each point is the mean of some seconds, since short steps have too few events. @param {string} series */
  smoothed = (series) =>
    this.points(series).map((_, i, points) => {
      const steps = Math.ceil(SMOOTHED_SECONDS / this.history.step_seconds);
      const values = points.slice(Math.max(0, i + 1 - steps), i + 1).filter((each) => each !== null);
      return values.length ? values.reduce((sum, each) => sum + each) / values.length : null;
    });
  /** @param {string} series */
  perSecond = (series) => this.smoothed(series).map((n) => (n === null ? null : n / this.history.step_seconds));

  /** @param {number | null} index */
  select(index) {
    if (index === this.selected) return;
    this.selected = index;
    live.draw();
  }

  /** @param {number} index @param {number} length */
  timeOf = (index, length) => clock(later(this.history.end_time, (index - length + 1) * this.history.step_seconds));

  /** @param {Chart} chart @param {number | null} selected */
  plot({title, points, unit}, selected) {
    const last = points.length - 1;
    const most = Math.max(0, ...points.map((value) => value ?? 0));
    const top = unit.top(most);
    const {line, area} = pathsOf(points, top);
    const seconds = last * this.history.step_seconds;
    /** @param {number} index */
    const select = (index) => this.select(Math.max(0, Math.min(last, index)));
    /** @param {PointerEvent} event */
    const onpointermove = (event) => {
      const box = /** @type {Element} */ (event.currentTarget).getBoundingClientRect();
      select(Math.round(((event.clientX - box.left) / box.width) * last));
    };
    /** @param {KeyboardEvent} event */
    const onkeydown = ({key}) => {
      if (key === 'ArrowLeft' || key === 'ArrowRight') select((this.selected ?? last + 1) + (key === 'ArrowLeft' ? -1 : 1));
    };
    const x = `${(100 * (selected ?? 0)) / last}%`;
    return h(
      'div',
      {
        class: 'plot',
        role: 'img',
        tabindex: 0,
        'aria-label': `${title}: at most ${unit.value(most)} in the last ${span(seconds)}`,
        onpointermove,
        onkeydown,
        onpointerleave: () => this.select(null),
        // A redraw that removes the focused chart causes this event, and must end before the next one begins.
        onblur: () => queueMicrotask(() => this.select(null)),
      },
      h(
        'svg',
        {},
        [0, 50, 100].map((y) => [
          h('line', {x2: '100%', y1: `${y}%`, y2: `${y}%`}),
          h('text', {class: 'y', x: -7, y: `${y}%`, dy: 4}, unit.tick((top * (100 - y)) / 100)),
        ]),
        [0, 0.5, 1].map((share) =>
          h(
            'text',
            {class: `x${share * 2}`, x: `${share * 100}%`, y: '100%', dy: 17},
            this.timeOf(share * last, points.length).slice(0, seconds < 600 ? 8 : 5),
          ),
        ),
        h(
          'svg',
          {viewBox: '0 0 100 100', preserveAspectRatio: 'none'},
          h('path', {class: 'area', d: area}),
          h('path', {class: 'line', d: line}),
        ),
        selected !== null && [
          h('line', {class: 'cursor', x1: x, x2: x, y2: '100%'}),
          points[selected] !== null && h('circle', {cx: x, cy: `${100 - (100 * Number(points[selected])) / top}%`, r: 3.5}),
        ],
      ),
    );
  }

  /** @param {Chart[]} charts */
  view(charts) {
    const hasNotes = charts.some((chart) => chart.note);
    return h(
      'div',
      {class: 'charts'},
      charts.map((chart) => {
        const {points} = chart;
        const selected = this.selected !== null && this.selected < points.length ? this.selected : null;
        const point = selected === null ? (points.findLast((each) => each !== null) ?? null) : points[selected];
        const value = (selected === null && chart.value) || (point === null ? '–' : chart.unit.value(point));
        const moment = selected !== null && `at ${this.timeOf(selected, points.length)}`;
        return h(
          'figure',
          {class: `card ${chart.tone}`},
          h(
            'figcaption',
            {},
            h('span', {}, chart.title),
            h('strong', {}, value),
            h('small', {class: hasNotes && 'noted'}, moment || chart.note),
          ),
          points.length > 1
            ? this.plot(chart, selected)
            : h('p', {class: 'blank'}, this.history.refusal ? 'You do not have permission to see this chart.' : 'Collecting samples…'),
        );
      }),
    );
  }

  /** When the backlog will be gone. @param {number} backlog */
  drain(backlog) {
    if (!backlog) return 'nothing is waiting';
    if (this.history.drain_seconds !== undefined) return `empty in about ${span(Math.max(this.history.drain_seconds, 1))}`;
    return this.points('backlog').length > 1 ? 'not shrinking' : '';
  }

  /** The charts of a queue or subscription.
   * @param {{backlog: number, rateTitle: string, rateNote: string, latencyTitle: string, latencyNote: string, latency?: string}} now */
  resource(now) {
    /** @param {string} series */
    const sum = (series) => this.points(series).reduce((/** @type {number} */ total, n) => total + (n ?? 0), 0);
    const failed = sum('failed');
    const share = (100 * failed) / (failed + sum('succeeded'));
    return [
      h('div', {class: 'rubric'}, h('h2', {}, 'Activity'), this.span.buttons()),
      this.view([
        {
          title: 'Backlog',
          points: this.points('backlog'),
          unit: ITEMS,
          tone: 'accent',
          value: count(now.backlog),
          note: this.drain(now.backlog),
        },
        {title: now.rateTitle, points: this.perSecond('succeeded'), unit: PER_SECOND, tone: 'good', note: now.rateNote},
        {
          title: 'Failures',
          points: this.perSecond('failed'),
          unit: PER_SECOND,
          tone: failed ? 'bad' : 'calm',
          note: failed
            ? `${share < 1 ? '<1' : Math.round(share)}% in ${span(this.points('failed').length * this.history.step_seconds)}`
            : '',
        },
        {
          title: now.latencyTitle,
          points: now.latency ? this.points('latency_seconds') : this.smoothed('latency_seconds'),
          unit: SECONDS,
          tone: 'info',
          value: now.latency,
          note: now.latencyNote,
        },
      ]),
    ];
  }

  /** The charts of the server. @param {string} note */
  server(note) {
    if (this.history.refusal) return null;
    return this.view(
      [
        ['Tasks created', 'tasks_created', 'accent'],
        ['Attempts succeeded', 'attempts_succeeded', 'good'],
        ['Attempts failed', 'attempts_failed', this.points('attempts_failed').some(Boolean) ? 'bad' : 'calm'],
        ['Messages published', 'messages_published', 'info'],
        ['Messages delivered', 'messages_delivered', 'info'],
      ].map(([title, series, tone]) => ({title, points: this.perSecond(series), unit: PER_SECOND, tone, note})),
    );
  }
}
