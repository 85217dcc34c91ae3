// The Sessions page: a table of the ensemble's sessions, and below it the recent expiries.
import { clientPathsFeed, followFilteredClient } from './client_paths.js';
import { openDialog } from './dialog.js';
import { button, inputByID, patch, setText } from './dom.js';
import { drawExpiries, expiriesFeed } from './expiries.js';
import { Feed } from './feed.js';
import { currentLogin, forLogin, logins } from './login.js';
import { askMembers, failureLines, listMembers } from './members.js';
import { byID, definitions, element, moment, number, say, sessionName, stored, treeLink } from './page.js';
import { ask, commandURL, isDenied, NoAnswer, Refused, request } from './requests.js';
import { filteredClient, filterText, hiddenUsers } from './session_filter.js';
import { kindBadge } from './watches.js';

/** @import { WatchGroup } from './watches.js' */

/**
 * @typedef {{session_id: string | number, remote_socket_address: string, session_timeout: number, last_operation: string,
 *   last_response_time: number, avg_latency: number}} Connection
 * @typedef {{session: string, address: string, client: string, users: string[], requests_per_second: number}} Usage
 * @typedef {import('./members.js').Reply<{connections: Connection[], watches: WatchGroup[], usage: Usage[]}>} Clients Those of one member.
 * @typedef {{path: string, kind?: string}} Held An ephemeral znode, or a watch.
 * @typedef {{id: string, server?: number, connection?: Connection, usage?: Usage, ephemerals: string[], watches: Held[],
 *   hiddenEphemerals: number, hiddenWatches: number}} Session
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

/** @type {Session[]} */
let all = []; // in the order of their ids

/** @type {string[]} */
let missing = []; // a sentence for each member that has not answered

/** @type {Map<string, boolean>} */
const expanded = new Map(); // what the user has chosen, by session

/** @param {Session} s */
const rate = (s) => s.usage?.requests_per_second ?? -1;

/** @param {Session} s */
const users = (s) => s.usage?.users.join(', ') ?? '';

/** @param {Session} s */
const address = (s) => s.connection?.remote_socket_address ?? '';

/** @param {Session} s */
const ephemeralCount = (s) => s.ephemerals.length + s.hiddenEphemerals;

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
  { key: 'ephemerals', word: 'ephemeralPaths', cell: (s) => number(ephemeralCount(s)), compare: (a, b) => ephemeralCount(b) - ephemeralCount(a), isNumber: true },
  { key: 'watches', word: 'watchPaths', cell: (s) => number(watchCount(s)), compare: (a, b) => watchCount(b) - watchCount(a), isNumber: true },
];

let order = columns[0];

const feed = new Feed({
  async ask() {
    const [{ dump, at }, members] = await Promise.all([ask('dump').then((answer) => ({ dump: answer, at: Date.now() })),
      listMembers().then((listed) => askMembers(listed, 'clients', clientsOf))]);
    return { members, dump, at };
  },
  answeredAt: ({ members, at }) => Math.max(at, ...members.filter((m) => m.answer).map((m) => m.at)),
  draw({ members, dump }) {
    missing = members.flatMap((m) => m.failure ?? []);
    all = join(members, dump.session_id_to_ephemeral_paths, dump.session_id_to_hidden_ephemerals ?? {});
    draw();
  },
  clear() {
    missing = [];
    all = [];
    draw();
  },
  regions: ['sessions-list', 'sessions-count'],
  pause: 2000,
  isCostly: true,
  needsLeader: true,
});

/**
 * enter shows the sessions, or only those with what the address has behind #sessions/.
 * @param {string} wanted
 */
export function enter(wanted) {
  if (wanted !== '/') inputByID('sessions-filter').value = wanted.slice(1);
  draw();
  drawExpiries();
  feed.start();
  expiriesFeed.start();
  followFilteredClient();
}

export function leave() {
  feed.stop();
  expiriesFeed.stop();
  clientPathsFeed.stop();
}

/** @param {(command: string) => Promise<any>} askMember */
async function clientsOf(askMember) {
  const { connections, secure_connections: secure } = await askMember('connections');
  const { watches } = await askMember('watch_list');
  const { sessions } = await askMember('sessions');
  return { connections: [...connections, ...secure], watches, usage: sessions };
}

/**
 * join returns the sessions, each with its server, connection, ephemerals and watches.
 * @param {Clients[]} members
 * @param {Record<string, string[]>} ephemerals
 * @param {Record<string, number>} hiddenEphemerals
 */
function join(members, ephemerals, hiddenEphemerals) {
  /** @type {Map<string, Session>} */
  const found = new Map();
  /** @param {string} id */
  const of = (id) => {
    const session = found.get(id) ?? { id, ephemerals: [], watches: [], hiddenEphemerals: 0, hiddenWatches: 0 };
    found.set(id, session);
    return session;
  };
  for (const { id: server, answer } of members) {
    const { connections = [], watches = [], usage = [] } = answer ?? {};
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
  for (const [id, count] of Object.entries(hiddenEphemerals)) of(id).hiddenEphemerals = count;
  return [...found.values()].sort((a, b) => (BigInt(a.id) < BigInt(b.id) ? -1 : 1));
}

/** @type {(s: Session, wanted: string) => boolean} */
const owns = (s, wanted) => s.ephemerals.some((path) => path.toLowerCase() === wanted);

/**
 * rank orders the matches of a filter: the owner of the very path, other owners, those that also watch, as the waiters of a
 * lock do, and mere watchers. It is Infinity for a session that does not match.
 * @type {(s: Session, wanted: string) => number}
 */
function rank(s, wanted) {
  /** @param {string[]} texts */
  const match = (texts) => texts.some((text) => text.toLowerCase().includes(wanted));
  if (owns(s, wanted)) return 0;
  if (match([sessionName(s.id), s.id, users(s), address(s)])) return 1;
  const watches = match(s.watches.map((w) => w.path));
  if (match(s.ephemerals)) return watches ? 2 : 1;
  return watches ? 3 : Infinity;
}

function matching() {
  const client = filteredClient();
  if (client) return all.filter((s) => s.usage?.client === client).sort(order.compare);
  const wanted = filterText();
  return all.map((s) => ({ s, rank: rank(s, wanted) })).filter((match) => match.rank < Infinity)
    .sort((a, b) => a.rank - b.rank || order.compare(a.s, b.s)).map(({ s }) => s);
}

function draw() {
  const wanted = filterText();
  const some = matching();
  const shown = some.slice(0, maxSessions);
  const isOnlyMatch = wanted !== '' && some.length === 1;
  const focused = document.activeElement?.id;
  const count = all.length && !some.length ? say('noSessions') : say('shown', number(shown.length), number(all.length));
  setText(byID('sessions-count'), feed.hasAnswer ? count : '');
  patch(byID('sessions-missing'), failureLines(missing));
  setText(byID('sessions-note'), say(forLogin('hiddenUsersNote')));
  byID('sessions-note').hidden = !shown.some((s) => users(s) === hiddenUsers);
  byID('sessions-list').hidden = !shown.length;
  patch(byID('sessions-list'), [
    element('thead', null, element('tr', null, ...columns.map(heading))),
    ...shown.map((s) => rows(s, expanded.get(s.id) ?? (isOnlyMatch || owns(s, wanted))))]);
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
    const end = button('endSession', () => openEnder(all.find(({ id }) => id === s.id) ?? s), { id: `end-${s.id}`, class: 'end' });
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
  /** @param {number} count */
  const hidden = (count) => element('div', null, count ? say('onHiddenPaths', number(count)) : '');
  if (ephemeralCount(s)) list.push([say('ephemeralPaths'), ...links(s.ephemerals.map((path) => ({ path }))), hidden(s.hiddenEphemerals)]);
  if (watchCount(s)) list.push([say('watchPaths'), ...links(s.watches), hidden(s.hiddenWatches)]);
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
      await request(commandURL(`end_session?session=${sessionName(s.id)}`, s.server), { method: 'POST', headers: { Authorization: 'ip' } }).catch((e) => {
        if (isDenied(e)) throw new Error(say(forLogin(currentLogin().super_users_only ? 'endNeedsSuper' : 'endForbidden')));
        if (e instanceof Refused && e.status === 409) throw new Error(say('sessionGone'));
        throw e instanceof NoAnswer || e.status >= 500 ? Object.assign(new Refused(503, 'outcome'), { message: say('endUnknown') }) : e;
      });
      await feed.start();
    },
  });
}

byID('sessions-filter').addEventListener('input', () => {
  expanded.clear();
  draw();
  drawExpiries();
  followFilteredClient();
});
byID('sessions-form').addEventListener('submit', (event) => {
  event.preventDefault();
  enter('/');
});
logins.addEventListener('change', () => {
  inputByID('sessions-filter').value = '';
  expanded.clear();
  followFilteredClient();
});
