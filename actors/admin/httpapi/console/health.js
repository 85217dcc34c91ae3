// @ts-nocheck
import { patch, setText } from './dom.js';
import { setServerState } from './feed.js';
import { messageItems } from './messages.js';
import { byID, element, number, say, setStandalone } from './page.js';
import { Refused, request } from './requests.js';

const every = 2000; // milliseconds between two updates of the header
const answerTimeout = 2000; // milliseconds without an answer after which the last health is no longer shown
const signs = { healthy: '✓', degraded: '⚠', unavailable: '✗', unreachable: '✗' };

// fetchHealth returns the ensemble's health as this server sees it. An unavailable ensemble has a report, too.
export async function fetchHealth() {
  const health = await request('../health');
  setStandalone(Boolean(health.standalone));
  return health;
}

// noteIfOverdue returns the result of a request, and calls overdue if that takes long. A hung server accepts connections, so
// its requests fail only at their timeout. The request goes on, because a slow answer is still worth showing.
export function noteIfOverdue(answer, overdue) {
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

// drawHealth draws the banner of the ensemble's page. h is null while this server does not answer.
export function drawHealth(h) {
  const status = h?.status ?? 'unreachable';
  drawBadge(status);
  byID('health').className = status;
  setText(byID('health-title'), `${signs[status]} ${say(`title ${status}`)}`);
  setText(byID('health-summary'), h ? summary(h) : say('askAnother'));
  patch(byID('health-problems'), messageItems(h?.messages ?? []));
}

let outage = null; // the last report, if the ensemble was unavailable
let page = '';

// drawOutage explains an outage on a page. The ensemble's page has its own banner.
export function drawOutage(name = page) {
  page = name;
  const shown = outage !== null && page !== 'ensemble';
  byID('outage').hidden = !shown;
  byID('main').classList.toggle('outage', shown);
  if (!shown) return;
  setText(byID('outage-title'), `${signs.unavailable} ${say('title unavailable')}`);
  setText(byID('outage-summary'), summary(outage));
  patch(byID('outage-problems'), messageItems(outage.messages));
  const effect = say(`outage ${page}`);
  if (byID('outage-effect').firstChild?.textContent !== effect) {
    byID('outage-effect').replaceChildren(effect, ...(page === 'events' ? [] : [' ', element('a', { href: '#events' }, say('whatHappened'))]));
  }
}

// followHealth keeps the header and the explanation of an outage up to date, on every page.
export async function followHealth() {
  function silent() {
    outage = null; // its explanation is no longer known to hold
    drawBadge('unreachable');
    drawOutage();
    setServerState({ isSilent: true });
  }
  if (!document.hidden) {
    try {
      const h = await noteIfOverdue(fetchHealth(), silent);
      outage = h.status === 'unavailable' ? h : null;
      drawBadge(h.status);
      drawOutage();
      setServerState({ isSilent: false, hasLeader: !outage });
    } catch (e) {
      if (!(e instanceof Refused && e.reason === 'login')) silent();
    }
  }
  setTimeout(followHealth, every);
}
