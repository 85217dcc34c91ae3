// @ts-nocheck
import { chart } from './chart.js';
import { byID, bytes, element, number, say, send } from './page.js';

let chosen = 0; // the minutes that the user has chosen for the charts; 0 if none

// fetchOverview returns each member's load, memory, disk and chart points. Unless the user has chosen, the charts cover
// an hour once the server has run long enough to draw one.
export async function fetchOverview(uptime) {
  const minutes = chosen || (uptime < 5 * 60000 ? 5 : 60);
  return { minutes, servers: (await send(`overview?minutes=${minutes}`)).servers };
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

// drawCharts draws the sum of the members' rates, and their highest latencies. The charts stay during an outage, and
// show when it began.
export function drawCharts({ minutes, servers }) {
  const all = servers.flatMap((s) => s.overview ?? []);
  const samples = (all[0]?.points ?? []).map((_, i) => {
    const values = (key) => all.map((o) => o.points[i]?.[key] ?? null).filter((v) => v !== null);
    const sum = (key) => (values(key).length ? values(key).reduce((a, b) => a + b) : null);
    const highest = (key) => (values(key).length ? Math.max(...values(key)) : null);
    return { ago: i * all[0].step_ms, reads: sum('reads'), writes: sum('writes'), p50: highest('p50_ms'), p99: highest('p99_ms') };
  }).reverse();
  byID('charts').replaceChildren(chart(say('rate'), samples, { reads: say('reads'), writes: say('writes') }, minutes),
    chart(say(all.length > 1 ? 'worstLatency' : 'latency'), samples, { p50: 'p50', p99: 'p99' }, minutes));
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
