// @ts-nocheck
import { openDialog } from './dialog.js';
import { ask, byID, definitions, element, moment, number, Refused, request, say, sessionName, stored, treeLink, trouble } from './page.js';
import { askOf, kindBadge, listMembers, watchesOf } from './watches.js';

const mostSessions = 200; // shown at a time; the filter finds the others
const mostPaths = 200; // of one session

let all = []; // sessions, in the order of their numbers
let missing = []; // the members that have not answered
let visit = 0; // changes with each load, so that an earlier answer is not shown
let order = 'id';

// orders compare two sessions. Numbers are in descending order, and sessions without a user come last.
const orders = {
  id: () => 0,
  rate: (a, b) => rate(b) - rate(a),
  user: (a, b) => !users(a) - !users(b) || users(a).localeCompare(users(b)),
  client: (a, b) => !a.usage - !b.usage || (a.usage?.address ?? '').localeCompare(b.usage?.address ?? '', 'en', { numeric: true }),
  watches: (a, b) => watchCount(b) - watchCount(a),
  ephemerals: (a, b) => b.ephemerals.length - a.ephemerals.length,
};
const rate = (s) => s.usage?.requests_per_second ?? 0;
const users = (s) => s.usage?.users.join(', ') ?? '';
const watchCount = (s) => s.watches.length + s.hiddenWatches;

const sorter = element('p', { id: 'sessions-order', class: 'choice' });
sorter.style.alignItems = 'center';
byID('sessions-count').before(sorter);

// enter shows the sessions, or only those with what the address has behind #sessions/.
export function enter(wanted) {
  if (wanted !== '/') byID('sessions-filter').value = wanted.slice(1);
  drawSorter();
  return load();
}

async function load() {
  const mine = ++visit;
  try {
    const [dump, listed] = await Promise.all([ask('dump'), listMembers()]);
    const members = await Promise.all(listed.map(clientsOf));
    if (mine !== visit) return;
    missing = members.filter((m) => m.error);
    all = join(members.filter((m) => !m.error), dump.session_id_to_ephemeral_paths);
    trouble();
  } catch (e) {
    if (mine !== visit) return;
    all = missing = [];
    trouble(e.message);
  }
  draw();
}

// clientsOf returns a member's connections, watches and sessions, or why it has not answered.
async function clientsOf(server) {
  try {
    const [connections, watches, usage] = await Promise.all([askOf(server, 'connections'), watchesOf(server), askOf(server, 'sessions')]);
    return { id: server.id, connections: [...connections.connections, ...connections.secure_connections], watches, usage: usage.sessions };
  } catch (e) {
    if (server.this) throw e;
    return { id: server.id, error: e.message };
  }
}

// join returns the sessions, each with its server, connection, ephemerals and watches.
function join(members, ephemerals) {
  const found = new Map();
  const of = (id) => {
    if (!found.has(String(id))) found.set(String(id), { id: String(id), ephemerals: [], watches: [], hiddenWatches: 0 });
    return found.get(String(id));
  };
  for (const { id: server, connections, watches, usage } of members) {
    const byName = new Map(usage.map((u) => [u.session, u]));
    for (const connection of connections) {
      if (String(connection.session_id) === '0') continue; // it has no session yet
      Object.assign(of(connection.session_id), { server, connection, usage: byName.get(sessionName(connection.session_id)) });
    }
    for (const { session, kind, paths, hidden = 0 } of watches) {
      const s = of(BigInt.asIntN(64, BigInt(session)));
      s.watches = s.watches.concat(paths.map((path) => ({ path, kind })));
      s.hiddenWatches += hidden;
    }
  }
  for (const [id, paths] of Object.entries(ephemerals)) of(id).ephemerals = paths;
  return [...found.values()].sort((a, b) => (BigInt(a.id) < BigInt(b.id) ? -1 : 1));
}

function matches(session, wanted) {
  return [sessionName(session.id), session.id, users(session), session.connection?.remote_socket_address ?? '', ...session.ephemerals, ...session.watches.map((w) => w.path)]
    .some((text) => text.toLowerCase().includes(wanted));
}

function draw() {
  const wanted = byID('sessions-filter').value.trim().toLowerCase();
  const some = all.filter((s) => matches(s, wanted)).sort(orders[order]);
  const shown = some.slice(0, mostSessions);
  const open = new Set([...document.querySelectorAll('#sessions-list details[open]')].map((e) => e.dataset.session));
  byID('sessions-count').textContent = all.length && !some.length ? say('noSessions') : say('shown', number(shown.length), number(all.length));
  byID('sessions-missing').replaceChildren(...missing.map((m) => element('p', { class: 'bad' }, say('notIncluded', m.id, m.error))));
  byID('sessions-list').replaceChildren(...shown.map((s) => row(s, open.has(s.id) || (wanted !== '' && some.length === 1))));
}

function drawSorter() {
  const names = { id: 'owner', rate: 'requestRate', user: 'user', client: 'client', watches: 'watchPaths', ephemerals: 'ephemeralPaths' };
  sorter.setAttribute('role', 'group');
  sorter.setAttribute('aria-label', say('sortBy'));
  sorter.replaceChildren(element('span', { class: 'note' }, say('sortBy')), ...Object.keys(orders).map((key) => {
    const b = element('button', { type: 'button', 'data-order': key, 'aria-pressed': String(key === order) }, say(names[key]));
    b.addEventListener('click', () => {
      order = key;
      for (const other of sorter.querySelectorAll('button')) other.setAttribute('aria-pressed', String(other === b));
      draw();
    });
    return b;
  }));
}

// endButton returns the button that ends a session, after a confirmation.
function endButton(s) {
  const b = element('button', { type: 'button' }, say('endSession'));
  b.addEventListener('click', () => openDialog({ title: say('endSession'), about: `${sessionName(s.id)} ${users(s)}`, action: say('endSession'), dangerous: true, notes: [say('endWarning')],
    async act() {
      // Without a login, the caller is its address.
      const commands = s.server === undefined ? document.documentElement.dataset.commands : `../members/${s.server}/commands`; // only its own server knows a local session
      const { status, text } = await request(`${commands}/end_session?session=${sessionName(s.id)}`, { method: 'POST', headers: { Authorization: 'ip' } });
      if (status === 403) throw new Refused(status, say('endForbidden'));
      const why = text.startsWith('{') ? JSON.parse(text).error : text;
      if (why) throw new Refused(status, why);
      await load();
    } }));
  return b;
}

function row(s, open) {
  const c = s.connection;
  const holds = [s.ephemerals.length && say('ephemeralCount', number(s.ephemerals.length)), watchCount(s) && say('watchCount', number(watchCount(s)))];
  const client = c?.remote_socket_address ?? say(missing.length ? 'maybeElsewhere' : 'disconnected');
  const server = s.server === undefined ? '' : say('serverNumber', s.server);
  const columns = [client, server, users(s) && stored(users(s)), s.usage && say('perSecond', number(rate(s), 1)), holds.filter(Boolean).join(', ')];
  const facts = [[say('client'), c || missing.length ? client : say('willExpire')]];
  if (c) facts.push([say('timeout'), say('ms', number(c.session_timeout))], [say('last'), `${c.last_operation}, ${moment(c.last_response_time)}`], [say('average'), say('ms', number(c.avg_latency))]);
  if (s.ephemerals.length) facts.push([say('ephemeralPaths'), ...links(s.ephemerals.map((path) => ({ path })))]);
  if (watchCount(s)) facts.push([say('watchPaths'), ...links(s.watches), element('div', null, s.hiddenWatches ? say('hiddenWatches', number(s.hiddenWatches)) : '')]);
  const e = element('details', { 'data-session': s.id },
    element('summary', null, element('b', null, sessionName(s.id)), ...columns.map((text) => element('span', { class: 'column' }, text || ''))), definitions(facts), endButton(s));
  e.open = open;
  return e;
}

// links returns a line for each ephemeral znode or watch. Those that match the filter come first, so that they are not cut off.
function links(entries) {
  const wanted = byID('sessions-filter').value.trim().toLowerCase();
  const isWanted = (e) => e.path.toLowerCase().includes(wanted);
  const some = [...entries.filter(isWanted), ...entries.filter((e) => !isWanted(e))].slice(0, mostPaths)
    .map(({ path, kind }) => element('div', { class: 'path' }, treeLink(path), kind ? kindBadge(kind) : ''));
  return entries.length > mostPaths ? [...some, say('more', number(entries.length - mostPaths))] : some;
}

byID('sessions-filter').addEventListener('input', draw);
byID('sessions-form').addEventListener('submit', (event) => {
  event.preventDefault();
  load();
});
