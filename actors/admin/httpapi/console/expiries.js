// The recent expiries on the Sessions page, as 'troupe sessions --expired' lists them.
import { explain } from './dialog.js';
import { redraw, setText } from './dom.js';
import { byID, element, moment, number, say, send, stored } from './page.js';

/**
 * @typedef {{time: string, session: string, forced: boolean, address: string, users: string[] | null, server: number | null,
 *   timeout_ms: number, last_heard: string | null, ephemerals: number, connection: string, server_lost_leader: boolean | null,
 *   explanation: string}} Expiry A field that no server knows is null or empty.
 */

const maxExpiries = 100; // shown at a time; the filter finds the others

/** @type {{servers: {id: number, error?: string}[], sessions: Expiry[], failure?: string} | null} */
let answer = null;
let visit = 0;

export async function loadExpiries() {
  const mine = ++visit;
  const latest = await send('expiries').catch((e) => ({ servers: [], sessions: [], failure: explain(e) }));
  if (mine === visit) answer = latest;
}

/** @param {string} wanted a part of a session, an address or a user, in lower case */
export function drawExpiries(wanted) {
  if (!answer) return;
  const { servers, sessions, failure } = answer;
  const some = sessions.filter((x) => [x.session, x.address, ...(x.users ?? [])].some((text) => text.toLowerCase().includes(wanted))).reverse();
  const shown = some.slice(0, maxExpiries);
  const problems = failure ? [failure] : servers.filter((s) => s.error).map((s) => say('notIncluded', s.id, s.error));
  byID('expiries-missing').replaceChildren(...problems.map((text) => element('p', { class: 'bad' }, text)));
  setText(byID('expiries-note'), failure ? '' : sessions.length ? say('expiriesShown', number(shown.length), number(sessions.length)) : say('noExpiries'));
  setText(byID('to-expiries'), say('toExpiries', number(some.length)));
  byID('to-expiries').hidden = !some.length;
  byID('expiries-list').hidden = !shown.length;
  redraw(byID('expiries-list'), shown, () => [
    element('thead', null, element('tr', null, ...columns.map(({ word, style }) => element('th', { scope: 'col', class: style }, say(word))))),
    ...shown.map((x) => element('tbody', null,
      element('tr', null, ...columns.map(({ cell, style }) => element('td', { class: style }, cell(x)))),
      element('tr', { class: 'facts' }, element('td', { colspan: String(columns.length) }, ...explanation(x))))),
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

/**
 * explanation returns the server's explanation. Another language gets a summary from the fields before it, because the server's
 * text may quote an error of the operating system.
 * @param {Expiry} x
 */
function explanation(x) {
  const heard = x.last_heard ? say('lastHeard', moment(Date.parse(x.last_heard))) : '';
  const sentence = `${x.explanation.charAt(0).toUpperCase()}${x.explanation.slice(1)}.`;
  if (document.documentElement.lang === 'en') return [stored(`${sentence} ${heard}`)];
  const leader = x.server_lost_leader === null ? '' : say(x.server_lost_leader ? 'expiry lost leader' : 'expiry had leader', x.server);
  const summary = [x.forced ? say('expiry forced') : '', say(`expiry ${x.connection}`), leader, heard].filter(Boolean).join(' ');
  return [summary, element('div', { class: 'note', lang: 'en' }, stored(sentence))];
}

byID('to-expiries').addEventListener('click', () => {
  byID('expiries-title').focus();
  byID('expiries-title').scrollIntoView();
});
