// The watches of all kinds. Each server knows only those of its own clients.
import { redraw } from './dom.js';
import { Feed } from './feed.js';
import { askMembers, listMembers } from './members.js';
import { byID, element, number, say, stored } from './page.js';
import { explain, Refused } from './requests.js';

/**
 * @typedef {{session: string, kind: string, paths: string[], hidden?: number}} WatchGroup
 * @typedef {{answer?: {watches: WatchGroup[], truncated?: boolean}, failure?: string}} WatchList
 */

const maxDrawn = 200;

/** @param {string} kind */
export const kindBadge = (kind) => element('span', { class: 'badge' }, say(`watch ${kind}`));

let path = '';

/** @returns {Promise<WatchList[]>} */
async function askWatchers() {
  const command = `watch_list?path=${encodeURIComponent(path)}`;
  return askMembers(await listMembers(), command, (ask) => ask(command)).catch((e) => {
    if (e instanceof Refused && e.status >= 400 && e.status < 500) return [{ failure: explain(e) }];
    throw e;
  });
}

const feed = new Feed({ ask: askWatchers, draw: drawWatchers, clear: () => drawWatchers([]), regions: ['watchers'], pause: 2000, needsLeader: true });

/**
 * followWatchers shows who watches a znode, until stopWatchers is called.
 * @param {string} wanted
 */
export function followWatchers(wanted) {
  if (wanted !== path) {
    path = wanted;
    feed.forget();
  }
  feed.start();
}

export const stopWatchers = () => feed.stop();

/** @param {WatchList[]} lists */
function drawWatchers(lists) {
  redraw(byID('watchers'), [path, lists.map((list) => list.answer ?? list.failure)], () => {
    const all = lists.flatMap((list) => list.answer?.watches ?? []).flatMap((group) => group.paths.map((on) => ({ ...group, on })));
    const items = all.slice(0, maxDrawn).map(({ session, kind, on }) => element('li', null,
      element('a', { href: `#sessions/${session}` }, session), ' ', kindBadge(kind), ' ', on === path ? '' : stored(on)));
    const notes = lists.map((list) => list.failure ?? '').filter(Boolean);
    if (all.length > maxDrawn) notes.push(say('more', number(all.length - maxDrawn) + (lists.some((list) => list.answer?.truncated) ? '+' : '')));
    if (lists.length && !all.length && !notes.length) notes.push(say('noWatchers'));
    return [...items, ...notes.map((text) => element('li', { class: 'note' }, text))];
  });
}
