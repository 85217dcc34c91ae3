// @ts-nocheck
import { patch, setText } from './dom.js';
import { setServerState } from './feed.js';
import { messageItems } from './messages.js';
import { byID, element, number, say, setStandalone } from './page.js';
import { isDenied, Refused, request } from './requests.js';

const every = 2000; // milliseconds between two updates of the header
const answerTimeout = 2000; // milliseconds without an answer after which the last health is no longer shown
const signs = { healthy: '✓', degraded: '⚠', unavailable: '✗', unreachable: '✗' };

// health is the one report from which the header and all pages are drawn, so that they agree. It is null while this server
// does not answer, and undefined at first and while it is denied. healthReports emits "change" after each update.
export let health;
export const healthReports = new EventTarget();

// noteIfOverdue returns the result of a request, and calls overdue if that takes long. A hung server accepts connections, so
// its requests fail only at their timeout. The request goes on, because a slow answer is still worth showing.
function noteIfOverdue(answer, overdue) {
  const timer = setTimeout(overdue, answerTimeout);
  return answer.finally(() => clearTimeout(timer));
}

function drawBadge(status) {
  const badge = byID('badge');
  badge.className = status;
  setText(badge, `${signs[status]} ${say(`status ${status}`)}`);
}

// summary returns what the status means for clients, and what the ensemble can still take.
function summary(h) {
  if (h.status === 'unavailable') return say(h.standalone ? 'outageAlone' : 'outage', number(h.voters));
  if (h.follows_zookeeper) return say('followsZooKeeper');
  if (h.standalone) return say('noRedundancy');
  return `${say('healthyVoters', number(h.healthy_voters), number(h.voters))} ${h.failure_tolerance ? say('tolerates', number(h.failure_tolerance)) : say('toleratesNone')}`;
}

// drawBanner draws the banner of the ensemble's page. h is null while this server does not answer.
function drawBanner(h) {
  const status = h?.status ?? 'unreachable';
  drawBadge(status);
  byID('health').className = status;
  setText(byID('health-title'), `${signs[status]} ${say(`title ${status}`)}`);
  setText(byID('health-summary'), h ? summary(h) : say('askAnother'));
  patch(byID('health-problems'), messageItems(h?.messages ?? []));
}

let page = '';

// drawHealth draws the header, the banner and the explanation of an outage for a page.
export function drawHealth(name = page) {
  page = name;
  if (health === undefined) return;
  drawBanner(health);
  drawOutage(health?.status === 'unavailable' ? health : null);
}

// drawOutage explains an outage on a page. The ensemble's page has its own banner.
function drawOutage(outage) {
  const shown = outage !== null && page !== 'ensemble';
  byID('outage').hidden = !shown;
  byID('main').classList.toggle('outage', shown);
  if (!shown) return;
  setText(byID('outage-title'), `${signs.unavailable} ${say('title unavailable')}`);
  setText(byID('outage-summary'), summary(outage));
  patch(byID('outage-problems'), messageItems(outage.messages));
  const effect = say(`outage ${page}`);
  if (byID('outage-effect').firstChild?.textContent !== effect) {
    const isReplacement = ['sessions', 'tree', 'load'].includes(page); // it is shown only instead of the page
    byID('outage-effect').replaceChildren(element('span', { class: isReplacement ? 'replacement' : '' }, effect),
      ...(page === 'events' ? [] : [' ', element('a', { href: '#events' }, say('whatHappened'))]));
  }
}

function setHealth(h) {
  health = h;
  if (h) setStandalone(Boolean(h.standalone));
  drawHealth();
  setServerState(h ? { isSilent: false, hasLeader: h.status !== 'unavailable' } : { isSilent: true });
  healthReports.dispatchEvent(new Event('change'));
}

// forgetHealth removes the last report. Under admin.probesOnly, no other follows until the next login.
function forgetHealth() {
  if (health === undefined) return;
  health = undefined;
  for (const id of ['badge', 'health']) byID(id).className = '';
  for (const id of ['badge', 'health-title', 'health-summary']) setText(byID(id), '');
  patch(byID('health-problems'), []);
  drawOutage(null);
  setServerState({ isSilent: false, hasLeader: true });
  healthReports.dispatchEvent(new Event('change'));
}

let timer = 0;
let isAsking = false;

// followHealth asks for the health at once, and then repeatedly. An unavailable ensemble has a report, too.
export async function followHealth() {
  clearTimeout(timer);
  if (document.hidden || isAsking) return;
  isAsking = true;
  try {
    setHealth(await noteIfOverdue(request('../health'), () => setHealth(null)));
  } catch (e) {
    if (!(e instanceof Refused && e.reason === 'login')) setHealth(null);
    else if (isDenied(e)) forgetHealth();
  }
  isAsking = false;
  timer = setTimeout(followHealth, every);
}

document.addEventListener('visibilitychange', followHealth);
