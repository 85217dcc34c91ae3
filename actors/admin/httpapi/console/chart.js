// @ts-nocheck
import { element, number, say } from './page.js';

function svg(tag, attributes) {
  const e = document.createElementNS('http://www.w3.org/2000/svg', tag);
  for (const [name, value] of Object.entries(attributes)) e.setAttribute(name, value);
  return e;
}

const short = (v) => number(v, v < 1 ? 2 : v < 10 ? 1 : 0);

// axisTop returns the least of 1, 2, 4, 6, 10 times a power of ten that is at least value, so that half of it is round, too.
function axisTop(value) {
  if (!(value > 0)) return 1;
  const power = 10 ** Math.floor(Math.log10(value));
  return [1, 2, 4, 6, 10].find((step) => step * power >= value) * power;
}

// lines returns a polyline for each run of samples that have a value. A single one shows as a dot.
function lines(samples, key, top, span, style) {
  const runs = [[]];
  for (const sample of samples) {
    if (sample[key] === null) runs.push([]);
    else runs.at(-1).push(`${(100 * (1 - sample.ago / span)).toFixed(2)},${(100 * (1 - sample[key] / top)).toFixed(2)}`);
  }
  return runs.filter((run) => run.length).map((run) => svg('polyline', { class: style, points: (run.length > 1 ? run : [run[0], run[0]]).join(' ') }));
}

// chart draws series over time. Each sample has ago, in milliseconds, and for each key of series a number or null. series has their labels.
// The time axis covers the last minutes.
export function chart(title, all, series, minutes) {
  const span = minutes * 60000;
  const samples = all.filter((sample) => sample.ago <= span);
  const keys = Object.keys(series);
  const top = axisTop(Math.max(0, ...samples.flatMap((sample) => keys.map((key) => sample[key] ?? 0))));
  const plot = svg('svg', { viewBox: '0 0 100 100', preserveAspectRatio: 'none', 'aria-hidden': 'true' });
  plot.append(...[0, 50].map((y) => svg('line', { x1: 0, x2: 100, y1: y, y2: y })), ...keys.flatMap((key, i) => lines(samples, key, top, span, `series${i}`)));
  const legend = keys.map((key, i) => {
    const latest = samples.find((sample) => sample.ago === 0)?.[key] ?? null;
    return element('span', { class: `series${i}` }, `${series[key]} `, element('b', null, latest === null ? '–' : short(latest)));
  });
  const labels = (name, texts) => element('div', { class: name, 'aria-hidden': 'true' }, ...texts.map((text) => element('span', null, text)));
  return element('div', { class: 'figure chart' }, element('span', null, title), element('div', { class: 'legend' }, ...legend),
    labels('y', [top, top / 2, 0].map((v) => number(v, 3))), plot, labels('x', [...(minutes > 5 ? [60, 40, 20] : [5, 4, 3, 2, 1]).map((n) => say('minutesAgo', n)), say('now')]));
}
