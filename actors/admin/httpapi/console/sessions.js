// The Sessions page: a table of the ensemble's sessions, and below it the recent expiries.
import { explain, openDialog } from './dialog.js';
import { button, inputByID, setText } from './dom.js';
import { drawExpiries, loadExpiries } from './expiries.js';
import { currentUser, forLogin } from './login.js';
import { ask, byID, definitions, element, moment, number, Refused, request, say, sessionName, stored, treeLink, trouble } from './page.js';
import { askOf, kindBadge, listMembers, watchesOf } from './watches.js';

/** @import { Member, WatchGroup } from './watches.js' */

/**
 * @typedef {{session_id: string | number, remote_socket_address: string, session_timeout: number, last_operation: string,
 *   last_response_time: number, avg_latency: number}} Connection
 * @typedef {{session: string, address: string, users: string[], requests_per_second: number}} Usage
 * @typedef {{id?: number, connections: Connection[], watches: WatchGroup[], usage: Usage[], error?: string}} Clients Those of one member.
 * @typedef {{path: string, kind?: string}} Held An ephemeral znode, or a watch.
 * @typedef {{id: string, server?: number, connection?: Connection, usage?: Usage, ephemerals: string[], watches: Held[],
 *   hiddenWatches: number}} Session
 */

/**
 * @typedef {object} Column
 * @property {string} key
 * @property {string} word
 * @property {(s: Session) => Node | string} cell
 * @property {(a: Session, b: Session) => number} compare numbers descend, and what is unknown comes last
 * @property {boolean} [isNumber]
 */

const maxSessions = 200; // shown at a time; the filter finds the others
const maxPaths = 200; // of one session
const hiddenUsers = '(hidden users)'; // the server's placeholder

/** @type {Session[]} */
let all = []; // in the order of their ids

/** @type {Clients[]} */
let missing = []; // the members that have not answered

/** @type {Map<string, boolean>} */
const expanded = new Map(); // what the user has chosen, by session

let visit = 0; // changes with each load, so that an earlier answer is not shown

/** @param {Session} s */
const rate = (s) => s.usage?.requests_per_second ?? -1;

/** @param {Session} s */
const users = (s) => s.usage?.users.join(', ') ?? '';

/** @param {Session} s */
const address = (s) => s.connection?.remote_socket_address ?? '';

/** @param {Session} s */
const watchCount = (s) => s.watches.length + s.hiddenWatches;

/** @type {(text: (s: Session) => string) => Column['compare']} */
const byText = (text) => (a, b) => Number(!text(a)) - Number(!text(b)) || text(a).localeCompare(text(b), 'en', { numeric: true });

/** @type {Column[]} */
const columns = [
  { key: 'id', word: 'owner', cell: toggleButton, compare: () => 0 },
  { key: 'client', word: 'client', cell: (s) => address(s) || say(missing.length ? 'maybeElsewhere' : 'disconnected'), compare: byText(address) },
  { key: 'server', word: 'server', cell: (s) => String(s.server ?? '–'), compare: byText((s) => String(s.server ?? '')), isNumber: true },
  { key: 'user', word: 'user', cell: (s) => stored(users(s) || '–'), compare: byText(users) },
  { key: 'rate', word: 'requestRate', cell: (s) => (s.usage ? number(rate(s), 1) : '–'), compare: (a, b) => rate(b) - rate(a), isNumber: true },
  { key: 'ephemerals', word: 'ephemeralPaths', cell: (s) => number(s.ephemerals.length), compare: (a, b) => b.ephemerals.length - a.ephemerals.length, isNumber: true },
  { key: 'watches', word: 'watchPaths', cell: (s) => number(watchCount(s)), compare: (a, b) => watchCount(b) - watchCount(a), isNumber: true },
];

let order = columns[0];

const filterText = () => inputByID('sessions-filter').value.trim().toLowerCase();

/**
 * enter shows the sessions, or only those with what the address has behind #sessions/.
 * @param {string} wanted
 */
export function enter(wanted) {
  if (wanted !== '/') inputByID('sessions-filter').value = wanted.slice(1);
  draw();
  return load();
}

async function load() {
  const mine = ++visit;
  loadExpiries().then(() => drawExpiries(filterText()));
  try {
    const [dump, listed] = await Promise.all([ask('dump'), listMembers(), currentUser()]);
    const members = await Promise.all(listed.map(clientsOf));
    if (mine !== visit) return;
    missing = members.filter((m) => m.error);
    all = join(members, dump.session_id_to_ephemeral_paths);
    trouble();
  } catch (e) {
    if (mine !== visit) return;
    all = [];
    missing = [];
    trouble(explain(e));
  }
  draw();
}

/**
 * clientsOf returns a member's connections, watches and sessions, or why it has not answered.
 * @param {Member} server
 * @returns {Promise<Clients>}
 */
async function clientsOf(server) {
  try {
    const [connections, watches, usage] = await Promise.all([askOf(server, 'connections'), watchesOf(server), askOf(server, 'sessions')]);
    return { id: server.id, connections: [...connections.connections, ...connections.secure_connections], watches, usage: usage.sessions };
  } catch (e) {
    if (server.this) throw e;
    return { id: server.id, connections: [], watches: [], usage: [], error: explain(e) };
  }
}

/**
 * join returns the sessions, each with its server, connection, ephemerals and watches.
 * @param {Clients[]} members
 * @param {Record<string, string[]>} ephemerals
 */
function join(members, ephemerals) {
  /** @type {Map<string, Session>} */
  const found = new Map();
  /** @param {string} id */
  const of = (id) => {
    const session = found.get(id) ?? { id, ephemerals: [], watches: [], hiddenWatches: 0 };
    found.set(id, session);
    return session;
  };
  for (const { id: server, connections, watches, usage } of members) {
    const byName = new Map(usage.map((u) => [u.session, u]));
    for (const connection of connections) {
      const id = String(connection.session_id);
      if (id === '0') continue; // it has no session yet
      Object.assign(of(id), { server, connection, usage: byName.get(sessionName(id)) });
    }
    for (const { session, kind, paths, hidden = 0 } of watches) {
      const s = of(String(BigInt.asIntN(64, BigInt(session))));
      s.watches = s.watches.concat(paths.map((path) => ({ path, kind })));
      s.hiddenWatches += hidden;
    }
  }
  for (const [id, paths] of Object.entries(ephemerals)) of(id).ephemerals = paths;
  return [...found.values()].sort((a, b) => (BigInt(a.id) < BigInt(b.id) ? -1 : 1));
}

/** @type {(s: Session, wanted: string) => boolean} */
function matches(s, wanted) {
  return [sessionName(s.id), s.id, users(s), address(s), ...s.ephemerals, ...s.watches.map((w) => w.path)].some((text) => text.toLowerCase().includes(wanted));
}

function draw() {
  if (!visit) return; // nothing has been asked yet
  const wanted = filterText();
  const some = all.filter((s) => matches(s, wanted)).sort(order.compare);
  const shown = some.slice(0, maxSessions);
  const isOnlyMatch = wanted !== '' && some.length === 1;
  const focused = document.activeElement?.id;
  setText(byID('sessions-count'), all.length && !some.length ? say('noSessions') : say('shown', number(shown.length), number(all.length)));
  byID('sessions-missing').replaceChildren(...missing.map((m) => element('p', { class: 'bad' }, say('notIncluded', m.id, m.error))));
  setText(byID('sessions-note'), say(forLogin('hiddenUsersNote')));
  byID('sessions-note').hidden = !shown.some((s) => users(s) === hiddenUsers);
  byID('sessions-list').hidden = !shown.length;
  byID('sessions-list').replaceChildren(
    element('thead', null, element('tr', null, ...columns.map(heading))),
    ...shown.map((s) => rows(s, expanded.get(s.id) ?? isOnlyMatch)));
  if (focused) document.getElementById(focused)?.focus({ preventScroll: true });
}

/** @param {Column} column */
function heading(column) {
  const sort = button(column.word, () => {
    order = column;
    draw();
  }, { id: `sort-${column.key}`, 'data-order': column.key, title: say('sortBy') });
  const th = element('th', { scope: 'col', class: classOf(column) }, sort);
  if (column === order) th.ariaSort = column.isNumber && column.key !== 'server' ? 'descending' : 'ascending';
  return th;
}

/** @param {Column} column */
const classOf = ({ key, isNumber }) => (isNumber ? `${key} number` : key);

/** @param {Session} s */
function toggleButton(s) {
  const toggle = element('button', { type: 'button', id: `session-${s.id}` }, element('span', { class: 'twisty', 'aria-hidden': 'true' }), sessionName(s.id));
  toggle.addEventListener('click', () => {
    expanded.set(s.id, toggle.ariaExpanded !== 'true');
    draw();
  });
  return toggle;
}

/** @type {(s: Session, isExpanded: boolean) => HTMLElement} */
function rows(s, isExpanded) {
  const body = element('tbody', { 'data-session': s.id },
    element('tr', null, ...columns.map((column) => element('td', { class: classOf(column) }, column.cell(s)))));
  body.querySelector('button')?.setAttribute('aria-expanded', String(isExpanded));
  if (isExpanded) {
    const end = button('endSession', () => openEnder(s), { id: `end-${s.id}`, class: 'end' });
    body.append(element('tr', { class: 'facts' }, element('td', { colspan: String(columns.length) }, definitions(facts(s)), end)));
  }
  return body;
}

/** @param {Session} s */
function facts(s) {
  const c = s.connection;
  /** @type {(Node | string)[][]} */
  const list = [];
  if (c) {
    list.push([say('timeout'), say('ms', number(c.session_timeout))]);
    if (c.last_response_time) list.push([say('last'), `${c.last_operation}, ${moment(c.last_response_time)}`], [say('average'), say('ms', number(c.avg_latency))]);
  } else {
    list.push([say('client'), say(missing.length ? 'maybeElsewhere' : 'willExpire')]);
  }
  if (s.ephemerals.length) list.push([say('ephemeralPaths'), ...links(s.ephemerals.map((path) => ({ path })))]);
  if (watchCount(s)) list.push([say('watchPaths'), ...links(s.watches), element('div', null, s.hiddenWatches ? say('hiddenWatches', number(s.hiddenWatches)) : '')]);
  return list;
}

/**
 * links returns a line for each ephemeral znode or watch. Those that match the filter come first, so that they are not cut off.
 * @param {Held[]} entries
 */
function links(entries) {
  const wanted = filterText();
  /** @param {Held} e */
  const isWanted = (e) => e.path.toLowerCase().includes(wanted);
  const some = [...entries.filter(isWanted), ...entries.filter((e) => !isWanted(e))].slice(0, maxPaths)
    .map(({ path, kind }) => element('div', { class: 'path' }, treeLink(path), kind ? kindBadge(kind) : ''));
  return entries.length > maxPaths ? [...some, say('more', number(entries.length - maxPaths))] : some;
}

/** @param {Session} s */
function openEnder(s) {
  openDialog({
    title: say('endSession'),
    about: `${sessionName(s.id)} ${users(s)}`,
    action: say('endSession'),
    dangerous: true,
    notes: [say('endWarning')],
    async act() {
      // Only its own server knows a local session. Without a login, the caller is its address.
      const commands = s.server === undefined ? document.documentElement.dataset.commands : `../members/${s.server}/commands`;
      const { status, text } = await request(`${commands}/end_session?session=${sessionName(s.id)}`, { method: 'POST', headers: { Authorization: 'ip' } });
      const why = text.startsWith('{') ? JSON.parse(text).error : text;
      if (status === 403) { // the server gives a reason unless the ACL of / is the cause
        const cause = why === 'Not authorized' ? say('endForbidden') : `${why}.`;
        throw new Refused(status, await currentUser() ? cause : `${cause} ${say('logInOnTree')}`);
      }
      if (why) throw new Refused(status, why);
      await load();
    },
  });
}

byID('sessions-filter').addEventListener('input', () => {
  expanded.clear();
  draw();
  drawExpiries(filterText());
});
byID('sessions-form').addEventListener('submit', (event) => {
  event.preventDefault();
  load();
});
