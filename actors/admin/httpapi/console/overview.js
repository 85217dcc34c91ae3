// @ts-nocheck
import { chart } from './chart.js';
import { byID, bytes, element, number, say } from './page.js';
import { send } from './requests.js';

let chosen = 0; // the minutes that the user has chosen for the charts; 0 if none

// fetchOverview returns each member's load, memory, disk and chart points. Unless the user has chosen, the charts cover
// an hour once the server has run long enough to draw one.
export async function fetchOverview(uptime) {
  const minutes = chosen || (uptime < 5 * 60000 ? 5 : 60);
  return { minutes, ...await send(`overview?minutes=${minutes}`) };
}

// resources returns texts about a member's load, memory and disk.
export function resources(o) {
  return [
    o.requests_per_second !== undefined && say('perSecond', number(o.requests_per_second)),
    o.sessions !== undefined && say('sessionCount', number(o.sessions)),
    say('memoryUse', bytes(o.memory_bytes), bytes(o.memory_limit_bytes)),
    o.disk_free_bytes === undefined ? say('diskUse', bytes(o.data_bytes)) : say('diskUseFree', bytes(o.data_bytes), bytes(o.disk_free_bytes)),
  ].filter(Boolean);
}

// drawCharts draws the ensemble's rates and latencies. The charts stay during an outage, and show when it began. If the
// overview is outdated, age says by how many milliseconds: the lines then end there, and nothing is said about now.
export function drawCharts({ minutes, servers, points, latest, step_ms: step }, age = 0) {
  const sample = (point, ago) => ({ ago: ago + age, reads: point?.reads ?? null, writes: point?.writes ?? null, p50: point?.p50_ms ?? null, p99: point?.p99_ms ?? null });
  const samples = [sample(latest, 0), ...points.map((point, i) => sample(point, (i + 0.5) * step))].reverse();
  byID('charts').replaceChildren(chart(say('rate'), samples, { reads: say('reads'), writes: say('writes') }, minutes),
    chart(say(servers.length > 1 ? 'worstLatency' : 'latency'), samples, { p50: 'p50', p99: 'p99' }, minutes));
  const missing = servers.filter((s) => !s.overview).map((s) => s.id);
  byID('charts-note').textContent = missing.length ? say('chartsMissing', missing.join(', ')) : '';
  for (const b of byID('chart-span').children) b.setAttribute('aria-pressed', String(Number(b.dataset.minutes) === minutes));
}

// onSpanChange sets the function to call when the user has chosen another time range.
export function onSpanChange(changed) {
  byID('chart-span').addEventListener('click', (event) => {
    chosen = Number(event.target.dataset.minutes ?? chosen);
    changed();
  });
}

export const resourceLine = (o) => element('span', { class: 'resources' }, ...resources(o).map((text) => element('span', null, text)));
