// @ts-nocheck
import { ask, byID, bytes, element, moment, number, Refused, say, send, stored, treeLink, watch } from './page.js';
import { explain } from './dialog.js';
import { table } from './table.js';

const every = 3000; // milliseconds between two requests for the counters

let before = null; // the counters of the last request

const moving = watch(() => Promise.all([ask('monitor'), ask('top').catch((e) => {
  if (e instanceof Refused && e.status !== 200) return null; // 200 means an outage, which the page then explains
  throw e;
})]), draw, clear, () => every);

// The tables of "troupe top" are wide, and scroll on a small screen.
for (const id of ['top-paths', 'top-clients']) {
  const frame = element('div', { tabindex: '0', role: 'region', 'aria-labelledby': `${id}-title` }, element('table', { id }));
  frame.style.overflowX = 'auto';
  document.querySelector('#load-page h1').after(element('h2', { id: `${id}-title`, 'data-word': id }), frame);
}

document.querySelector('#load-page h1').after(element('div', { id: 'top-missing' }));

export const { leave } = moving;

export function enter() {
  before = null;
  lookAtSizes(moving.enter());
}

function draw([m, top]) {
  drawTop(top ?? { clients: [], paths: [] });
  drawBusiest(m);
}

function clear() {
  before = null;
  drawTop({ clients: [], paths: [] });
  table('busiest', [], []);
}

function drawTop({ servers = [], clients, paths }) {
  byID('top-missing').replaceChildren(...servers.filter((s) => s.error).map((s) => element('p', { class: 'bad' }, say('notIncluded', s.id, s.error))));
  table('top-clients', ['client', 'costRate', 'requestRate', 'byteRate', 'queued', 'connections', 'watchPaths', 'memoryHeld', 'rateLimit'], clients.map((c) => [
    c.refused ? element('span', { class: 'bad' }, stored(c.client), ` ${say('memoryRefused')}`) : stored(c.client),
    number(c.cost_per_second), number(c.requests_per_second), bytes(c.received_bytes_per_second + c.sent_bytes_per_second), number(c.wait_seconds_per_second, 1),
    number(c.connections), number(c.watches), bytes(c.memory_bytes), c.limit ? number(c.limit) : '–']));
  table('top-paths', ['path', 'requestRate', 'byteRate', 'queued', 'watchPaths'], paths.map((p) => [
    p.path.startsWith('/') ? treeLink(p.path, p.subtree ? `${p.path.replace(/\/$/, '')}/*` : p.path) : stored(p.path),
    number(p.requests_per_second, 1), bytes(p.bytes_per_second), number(p.wait_seconds_per_second, 1), number(p.watches)]));
  for (const cell of document.querySelectorAll('#top-clients td:first-child, #top-paths td:first-child')) Object.assign(cell.style, { minWidth: '10rem', width: 'auto' });
}

// keyed returns the values of a metric by their keys, which precede the metric's name.
function keyed(m, name, prefix = '') {
  const end = `_${name}`;
  return new Map(Object.keys(m).filter((k) => k.startsWith(prefix) && k.endsWith(end)).map((k) => [k.slice(prefix.length, -end.length), m[k]]));
}

function drawBusiest(m) {
  const now = { at: performance.now(), reads: keyed(m, 'read_per_namespace', 'cnt_'), writes: keyed(m, 'write_per_namespace', 'cnt_') };
  const then = before ?? now;
  const seconds = (now.at - then.at) / 1000;
  const rate = (which, name) => (seconds ? Math.max((now[which].get(name) ?? 0) - (then[which].get(name) ?? 0), 0) / seconds : 0);
  const all = [...new Set([...now.reads.keys(), ...now.writes.keys()])].map((name) => ({
    name, reads: rate('reads', name), writes: rate('writes', name), ever: (now.reads.get(name) ?? 0) + (now.writes.get(name) ?? 0) }));
  all.sort((a, b) => b.reads + b.writes - a.reads - a.writes || b.ever - a.ever || (a.name < b.name ? -1 : 1));
  table('busiest', ['subtree', 'readsASecond', 'writesASecond', 'sinceStart'], all.slice(0, 20).map((s) => [
    s.name === '.' ? say('others') : treeLink(`/${s.name}`), number(s.reads, 1), number(s.writes, 1), number(s.ever)]));
  before = now;
}

async function lookAtSizes(shown) {
  let found = { subtrees: [], at: 0 };
  let note = '';
  try {
    found = await send('subtrees');
    note = found.at ? say('measured', moment(found.at)) : say('measuring');
  } catch (e) {
    note = e instanceof Refused ? explain(e) : e.message;
  }
  if (!shown()) return;
  byID('largest-note').textContent = note;
  table('largest', ['subtree', 'znodes', 'size'], found.subtrees.map((s) => [treeLink(s.path), number(s.znodes), bytes(s.bytes)]));
}
