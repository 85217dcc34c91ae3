// The recent expiries on the Sessions page, as 'troupe sessions --expired' lists them.
import { patch, redraw, setText } from './dom.js';
import { Feed } from './feed.js';
import { failureLines, silentMember } from './members.js';
import { byID, element, moment, number, say, stored } from './page.js';
import { send } from './requests.js';
import { filterText } from './session_filter.js';

/**
 * @typedef {{time: string, session: string, forced: boolean, address: string, users: string[] | null, server: number | null,
 *   timeout_ms: number, last_heard: string | null, ephemerals: number, connection: string, server_lost_leader: boolean | null,
 *   paths?: string[]}} Expiry A field that no server knows is null or empty.
 */

const maxExpiries = 100; // shown at a time; the filter finds the others
const maxShownPaths = 3; // of one expiry

/** @typedef {{servers: {id: number, error?: string}[], sessions: Expiry[]} | null} Answer */

/** @type {Answer} */
let answer = null;

/** @param {Answer} latest */
function show(latest) {
  answer = latest;
  drawExpiries();
}

/** expiriesFeed needs no leader: each server keeps its own record. */
export const expiriesFeed = new Feed({ ask: () => send('expiries'), draw: show, clear: () => show(null), regions: ['expiries-list'], pause: 2000 });

export function drawExpiries() {
  const { servers = [], sessions = [] } = answer ?? {};
  const wanted = filterText();
  const some = sessions.filter((x) => [x.session, x.address, ...(x.users ?? []), ...(x.paths ?? [])].some((text) => text.toLowerCase().includes(wanted))).reverse();
  const shown = some.slice(0, maxExpiries);
  const unsearched = wanted.includes('/') ? sessions.filter((x) => x.ephemerals > (x.paths?.length ?? 0) && !some.includes(x)).length : 0;
  const notes = [sessions.length ? say('expiriesShown', number(shown.length), number(sessions.length)) : say('noExpiries'), unsearched ? say('expiriesUnsearched', number(unsearched)) : ''];
  patch(byID('expiries-missing'), failureLines(servers.filter((s) => s.error).map((s) => silentMember(s.id))));
  setText(byID('expiries-note'), answer ? notes.join(' ').trim() : '');
  setText(byID('to-expiries'), say('toExpiries', number(some.length)));
  byID('to-expiries').hidden = !some.length;
  byID('expiries-list').hidden = !shown.length;
  redraw(byID('expiries-list'), [shown, wanted], () => [
    element('thead', null, element('tr', null, ...columns.map(({ word, style }) => element('th', { scope: 'col', class: style }, say(word))))),
    ...shown.map((x) => element('tbody', null,
      element('tr', null, ...columns.map(({ cell, style }) => element('td', { class: style }, cell(x)))),
      element('tr', { class: 'facts' }, element('td', { colspan: String(columns.length) }, explanation(x), ...deletedPaths(x, wanted))))),
  ]);
}

/** @type {{word: string, style: string, cell: (x: Expiry) => Node | string}[]} */
const columns = [
  { word: 'owner', style: 'id', cell: (x) => x.session },
  { word: 'client', style: 'client', cell: (x) => x.address || say('unknownValue') },
  { word: 'server', style: 'server number', cell: (x) => String(x.server ?? '–') },
  { word: 'user', style: 'user', cell: (x) => stored(x.users?.join(', ') || '–') },
  { word: 'timeout', style: 'timeout number', cell: (x) => (x.timeout_ms ? say('seconds', number(x.timeout_ms / 1000, 1)) : say('unknownValue')) },
  { word: 'ephemeralPaths', style: 'ephemerals number', cell: (x) => number(x.ephemerals) },
  { word: 'expiredAt', style: 'time', cell: (x) => element('time', { datetime: x.time }, moment(Date.parse(x.time))) },
];

/** @param {Expiry} x */
function explanation(x) {
  const heard = x.last_heard ? say('lastHeard', moment(Date.parse(x.last_heard))) : '';
  const leader = x.server_lost_leader === null ? '' : say(x.server_lost_leader ? 'expiry lost leader' : 'expiry had leader', x.server);
  return [x.forced ? say('expiry forced') : '', say(`expiry ${x.connection}`), leader, heard].filter(Boolean).join(' ');
}

/** @type {(x: Expiry, wanted: string) => HTMLElement[]} */
function deletedPaths({ paths = [], ephemerals }, wanted) {
  /** @param {string} path */
  const rank = (path) => Number(!path.toLowerCase().includes(wanted));
  const some = paths.toSorted((a, b) => rank(a) - rank(b)).slice(0, maxShownPaths);
  const more = ephemerals > some.length ? ` ${say('more', number(ephemerals - some.length))}` : '';
  return some.length ? [element('div', null, `${say('expiryDeleted')} `, stored(some.join(', ')), more)] : [];
}

byID('to-expiries').addEventListener('click', () => {
  byID('expiries-title').focus();
  byID('expiries-title').scrollIntoView();
});
