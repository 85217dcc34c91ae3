// The Load page. Its first screen answers who causes the load, what fails, and what fills the tree.
import { redraw } from './dom.js';
import { Feed } from './feed.js';
import { Card, pathColumns, pathLink, pathNotes, rateText } from './load_card.js';
import { Counters } from './load_counters.js';
import { forLogin } from './login.js';
import { askMembers, failureLines, listMembers, silentMember } from './members.js';
import { byID, bytes, element, moment, number, say, stored } from './page.js';
import { parentOf } from './paths.js';
import { ask, explain, Refused, send } from './requests.js';
import { clientHash, hiddenUsers } from './session_filter.js';

/** @import { PathUsage } from './load_card.js' */
/** @import { Counter } from './load_counters.js' */

/**
 * @typedef {{client: string, cost_per_second: number, requests_per_second: number, errors_per_second: number,
 *   received_bytes_per_second: number, sent_bytes_per_second: number, wait_seconds_per_second: number, connections: number,
 *   watches: number, memory_bytes: number, limit: number, refused: boolean}} ClientUsage
 * @typedef {{servers: {id: number, error?: string}[], clients: ClientUsage[], paths: PathUsage[], refusal?: string}} Top
 * @typedef {{path: string, znodes: number, bytes: number}} Subtree
 * @typedef {Counter & {isNormal?: boolean}} Failure
 * @typedef {{name: string, reads: number | null, writes: number | null, total: number}} Namespace
 */

const pollPause = 2000; // milliseconds
const sizesPause = 5000;
const maxNamespaces = 20;
const maxSessions = 500; // of each member, the busiest first
const maxUsers = 3; // of a client

const otherNamespaces = '.'; // the server's placeholder

/** @type {Top | null} */
let top = null;

/** @type {{subtrees: Subtree[], at: number, failure?: string}} */
let sizes = { subtrees: [], at: 0 };

let counters = new Counters();

/** @type {{client: string, users: string[], requests_per_second: number}[]} */
let sessions = [];

const cards = byID('cards');

/**
 * usersOf returns the other names under which a client's sessions have authenticated, the busiest first. A digest user
 * usually counts as its address.
 * @param {ClientUsage} c
 */
const usersOf = (c) => [...new Set(sessions.filter((s) => s.client === c.client).flatMap((s) => s.users))].filter((user) => user !== c.client);

/** @param {ClientUsage} c */
function clientCell(c) {
  const users = usersOf(c);
  const names = [...users.slice(0, maxUsers), ...(users.length > maxUsers ? ['…'] : [])].join(', ');
  const name = c.client === hiddenUsers ? stored(c.client) : element('a', { href: clientHash(c.client) }, stored(c.client));
  return element('span', { class: c.refused ? 'bad' : '', title: `${c.client} ${names}`.trim() },
    name, c.refused ? ` ${say('memoryRefused')}` : '', names ? element('span', { class: 'users' }, stored(names)) : '');
}

/** @type {Card<ClientUsage>} */
const clientsCard = new Card(cards, 'top-clients', 'whoLoads', [
  { word: 'client', cell: clientCell },
  { word: 'costRate', cell: (c) => number(c.cost_per_second), isDetail: true },
  { word: 'requestRate', cell: (c) => rateText(c.requests_per_second) },
  { word: 'byteRate', cell: (c) => bytes(c.received_bytes_per_second + c.sent_bytes_per_second) },
  { word: 'errorRate', cell: (c) => rateText(c.errors_per_second) },
  { word: 'queued', cell: (c) => number(c.wait_seconds_per_second, 1), isDetail: true },
  { word: 'connectionCount', cell: (c) => number(c.connections), isDetail: true },
  { word: 'watchPaths', cell: (c) => number(c.watches), isDetail: true },
  { word: 'memoryHeld', cell: (c) => bytes(c.memory_bytes), isDetail: true },
  { word: 'rateLimit', cell: (c) => (c.limit ? number(c.limit) : '–'), isDetail: true },
], draw);

/** @type {Card<Failure>} */
const failuresCard = new Card(cards, 'load-failures', 'whatFails', [
  { word: 'failure', cell: (f) => element('span', { class: f.rate && !f.isNormal ? 'bad' : '', title: f.name }, f.name) },
  { word: 'errorRate', cell: (f) => rateText(f.rate) },
  { word: 'sinceStart', cell: (f) => number(f.total) },
], draw);

/** @type {Card<Subtree>} */
const sizesCard = new Card(cards, 'largest', 'whatFills', [
  { word: 'subtree', cell: (s) => pathLink(s.path) },
  { word: 'znodes', cell: (s) => number(s.znodes) },
  { word: 'size', cell: (s) => bytes(s.bytes) },
], draw);

/** @type {Card<PathUsage>} */
const pathsCard = new Card(cards, 'top-paths', 'busiestPaths', pathColumns, draw);

/** @type {Card<Namespace>} */
const namespacesCard = new Card(cards, 'busiest', 'busiest', [
  { word: 'subtree', cell: (n) => (n.name === otherNamespaces ? say('others') : pathLink(`/${n.name}`)) },
  { word: 'readsASecond', cell: (n) => rateText(n.reads) },
  { word: 'writesASecond', cell: (n) => rateText(n.writes) },
  { word: 'sinceStart', cell: (n) => number(n.total) },
], draw);

/** failures ranks what fails now first, and within that the errors that are not normal in recipes. */
function failures() {
  const requests = [...counters.sum(/^(.+)_request_errors$/, 'each server counts its own').values()].map((counter) => {
    const [operation, code] = counter.name.split('_');
    return { ...counter, name: `${code} · ${operation}`, isNormal: code === 'NoNode' || code === 'NodeExists' };
  });
  const pattern = /^(connection_rejected|auth_failed_count|stale_sessions_expired|large_requests_rejected|unsuccessful_handshake)$/;
  const others = [...counters.sum(pattern, 'each server counts its own').values()].map((counter) => ({ ...counter, name: say(`failure ${counter.name}`), isNormal: false }));
  /** @param {Failure} f */
  const rank = (f) => (f.rate ? 0 : 2) + (f.isNormal ? 1 : 0);
  return [...requests, ...others].sort((a, b) => rank(a) - rank(b) || (b.rate ?? 0) - (a.rate ?? 0) || b.total - a.total);
}

/** @returns {Namespace[]} */
function namespaces() {
  const reads = counters.sum(/^cnt_(.+)_read_per_namespace$/s, 'each server counts its own');
  const writes = counters.sum(/^cnt_(.+)_write_per_namespace$/s, 'each server counts all');
  const all = [...new Set([...reads.keys(), ...writes.keys()])].map((name) => {
    const [read, write] = [reads, writes].map((sums) => sums.get(name) ?? { rate: 0, total: 0 });
    return { name, reads: read.rate, writes: write.rate, total: read.total + write.total };
  });
  /** @param {Namespace} n */
  const rate = (n) => (n.reads ?? 0) + (n.writes ?? 0);
  return all.sort((a, b) => rate(b) - rate(a) || b.total - a.total || (a.name < b.name ? -1 : 1)).slice(0, maxNamespaces);
}

/**
 * distinctSubtrees leaves out a subtree that consists almost only of one child, or else /a, /a/b and /a/b/c would fill the card.
 * @param {Subtree[]} all
 */
const distinctSubtrees = (all) => all.filter((s) => !all.some((child) => parentOf(child.path) === s.path && child.bytes >= 0.9 * s.bytes));

function draw() {
  const missing = new Map((top?.servers ?? []).filter((s) => s.error).map((s) => [s.id, silentMember(s.id)]));
  for (const { id = 0, failure = '' } of counters.failures()) missing.set(id, failure);
  redraw(byID('top-missing'), [...missing], () => failureLines([...missing.values()]));
  /** @param {unknown[]} shown */
  const topNote = (shown) => top?.refusal ?? (Boolean(top) && !shown.length && say('noLoad'));
  clientsCard.draw(top?.clients ?? [], (shown) => [topNote(shown), shown.some((c) => [c.client, ...usersOf(c)].includes(hiddenUsers)) && say(forLogin('hiddenUsersNote'))]);
  pathsCard.draw(top?.paths ?? [], (shown) => [top?.refusal ?? (Boolean(top) && !shown.length && say('noPaths')), ...pathNotes(shown)]);
  failuresCard.draw(failures(), (shown) => [counters.hasAnswer() && !shown.length && say('noFailure'), shown.some((f) => f.isNormal) && say('normalErrors')]);
  namespacesCard.draw(namespaces(), (shown) => [counters.hasAnswer() && say(shown.length ? 'namespacesNote' : 'noLoad')]);
  sizesCard.draw(sizesCard.isExpanded() ? sizes.subtrees : distinctSubtrees(sizes.subtrees),
    () => [sizes.failure ?? (sizes.at ? say('measured', moment(sizes.at)) : say('measuring'))]);
}

/** @returns {Promise<Top>} */
const askTop = () => ask('top').catch((e) => {
  if (e instanceof Refused && e.status >= 400 && e.status < 500) return { servers: [], clients: [], paths: [], refusal: explain(e) };
  throw e;
});

/** @param {(command: string) => Promise<any>} askMember */
async function loadOf(askMember) {
  const busiest = await askMember(`sessions?limit=${maxSessions}`);
  return { sessions: busiest.sessions, monitor: await askMember('monitor') }; // the counters last, because their rates need the reply's time
}

const loadFeed = new Feed({
  async ask() {
    const members = await listMembers();
    const [latest, samples] = await Promise.all([askTop(), askMembers(members, 'load', loadOf)]);
    return { latest, samples, ownID: members.find((member) => member.this)?.id };
  },
  draw({ latest, samples, ownID }) {
    top = latest;
    sessions = samples.flatMap((sample) => sample.answer?.sessions ?? []).sort((a, b) => b.requests_per_second - a.requests_per_second);
    counters.update(samples.map((sample) => ({ ...sample, answer: sample.answer?.monitor })), ownID);
    draw();
  },
  clear() {
    top = null;
    sessions = [];
    counters = new Counters();
    draw();
  },
  regions: ['top-clients', 'load-failures', 'top-paths', 'busiest'],
  pause: pollPause,
  needsLeader: true,
});

// A measurement scans the whole tree, so the server repeats it less often for a large one. The card says how old it is.
const sizesFeed = new Feed({
  ask: () => send('subtrees').catch((e) => {
    if (e instanceof Refused && (e.status < 500 || e.reason === 'off')) return { subtrees: [], at: 0, failure: explain(e) };
    throw e;
  }),
  draw(latest) {
    sizes = latest;
    draw();
  },
  clear() {
    sizes = { subtrees: [], at: 0 };
    draw();
  },
  regions: [],
  pause: sizesPause,
  needsLeader: true,
});

export function enter() {
  draw();
  loadFeed.start();
  sizesFeed.start();
}

export function leave() {
  for (const feed of [loadFeed, sizesFeed]) {
    feed.stop();
    feed.forget();
  }
}
