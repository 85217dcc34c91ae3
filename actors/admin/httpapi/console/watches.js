// The watches of all kinds. Each server knows only those of its own clients.
import { explain } from './dialog.js';
import { poller, redraw } from './dom.js';
import { ask, askMember, byID, element, number, Refused, say, sessionName, stored } from './page.js';

/**
 * @typedef {{id?: number, this?: boolean, listed?: boolean}} Member
 * @typedef {{session: string, kind: string, paths: string[], hidden?: number}} WatchGroup
 * @typedef {{watches: WatchGroup[], truncated?: boolean, failure?: string}} WatchList
 */

const maxDrawn = 200;

/** @returns {Promise<Member[]>} */
export async function listMembers() {
  /** @type {{servers: Member[]}} */
  const { servers } = await ask('servers');
  const listed = servers.filter((server) => server.listed);
  return listed.length ? listed : [{ this: true }];
}

/** @type {(member: Member, command: string) => Promise<any>} */
export const askOf = (member, command) => (member.this ? ask(command) : askMember(member.id, command));

/**
 * watchesOf returns all watches of a member's sessions.
 * @param {Member} member
 * @returns {Promise<WatchGroup[]>}
 */
export async function watchesOf(member) {
  try {
    return (await askOf(member, 'watch_list')).watches;
  } catch (e) {
    if (!(e instanceof Refused) || e.status !== 200) throw e; // an unknown command gets status 200
    // A release before 0.10.0 has only ZooKeeper's list, without kinds and without watches on children.
    const { session_id_to_watched_paths: bySession } = await askOf(member, 'watches');
    return Object.entries(bySession).map(([id, paths]) => ({ session: sessionName(id), kind: 'unknown', paths }));
  }
}

/** @param {string} kind */
export const kindBadge = (kind) => element('span', { class: 'badge' }, say(`watch ${kind}`));

let path = '';

/** @type {Map<number | undefined, WatchList>} */
const byMember = new Map();

/**
 * inFlight has the latest request to each member. Several requests to a hung member would take all of the browser's connections.
 * @type {Map<number | undefined, Promise<WatchList>>}
 */
const inFlight = new Map();

const polling = poller(2000, async (isCurrent) => {
  const members = await listMembers().catch(() => /** @type {Member[]} */ ([{ this: true }])); // which then says why it fails
  if (!isCurrent()) return false;
  for (const id of byMember.keys()) {
    if (!members.some((member) => member.id === id)) byMember.delete(id);
  }
  await Promise.all(members.map(async (member) => {
    await inFlight.get(member.id);
    if (!isCurrent()) return;
    const answer = askOf(member, `watch_list?path=${encodeURIComponent(path)}`)
      .catch((e) => ({ watches: [], failure: member.this ? explain(e) : say('notIncluded', member.id, explain(e)) }));
    inFlight.set(member.id, answer);
    const list = await answer;
    if (!isCurrent()) return;
    byMember.set(member.id, list);
    drawWatchers(byMember.size === members.length);
  }));
  return true;
});

/**
 * followWatchers shows who watches a znode, until stopWatchers is called.
 * @param {string} wanted
 */
export function followWatchers(wanted) {
  if (wanted !== path) {
    path = wanted;
    byMember.clear();
    drawWatchers(false);
  }
  polling.restart();
}

export const stopWatchers = polling.stop;

/** @param {boolean} allHaveAnswered */
function drawWatchers(allHaveAnswered) {
  const lists = [...byMember.values()];
  redraw(byID('watchers'), [path, lists, allHaveAnswered], () => {
    const all = lists.flatMap((list) => list.watches).flatMap((group) => group.paths.map((on) => ({ ...group, on })));
    const items = all.slice(0, maxDrawn).map(({ session, kind, on }) => element('li', null,
      element('a', { href: `#sessions/${session}` }, session), ' ', kindBadge(kind), ' ', on === path ? '' : stored(on)));
    const notes = lists.map((list) => list.failure ?? '').filter(Boolean);
    if (all.length > maxDrawn) notes.push(say('more', number(all.length - maxDrawn) + (lists.some((list) => list.truncated) ? '+' : '')));
    if (allHaveAnswered && !all.length && !notes.length) notes.push(say('noWatchers'));
    return [...items, ...notes.map((text) => element('li', { class: 'note' }, text))];
  });
}
