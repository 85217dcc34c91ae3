// @ts-nocheck
import { setText } from './dom.js';
import { byID, element, number, request, say, setStandalone, translate } from './page.js';

const every = 3000; // milliseconds between two updates of the header
const answerTimeout = 2000; // milliseconds without an answer after which the last health is no longer shown
const signs = { healthy: '✓', degraded: '⚠', unavailable: '✗', unreachable: '✗' };

// fetchHealth returns the ensemble's health as this server sees it. An unavailable ensemble has a report, too.
export async function fetchHealth() {
  const { text } = await request('../health');
  let health;
  try {
    health = JSON.parse(text);
  } catch {
    throw new Error(text.trim());
  }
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

// reasonLines splits a reason into a line for each server. The summary in parentheses at its end goes to the first line.
function reasonLines(reason) {
  const [, text, summary] = reason.match(/^(.*?)( \([^()]*\))?$/s);
  const lines = text.split(/; (?=server -?\d+: |-?\d+번)/);
  lines[0] += summary ?? '';
  return lines;
}

// problems returns a line for each member that is not healthy or, without a leader, this server's reason.
function problems(h) {
  if (h.leader_id < 0) return h.problems.flatMap((why) => reasonLines(translate(why)));
  const members = h.members.filter((m) => m.state !== 'serving').map((m) => say(`member ${m.state}`, m.id, number(m.lag_ms / 1000)));
  const voters = h.members.filter((m) => m.voter);
  const links = voters.flatMap((m) => voters.filter((peer) => m.id < peer.id && m.unlinked?.includes(peer.id)).map((peer) => say('unlinked', m.id, peer.id)));
  const lines = [...members, ...links, ...(h.non_members ?? []).map((id) => say('nonMember', id))];
  return lines.length ? lines : h.problems.map(translate); // such as too few voters
}

// drawHealth draws the banner of the ensemble's page. h is null while this server does not answer.
export function drawHealth(h) {
  const status = h?.status ?? 'unreachable';
  drawBadge(status);
  byID('health').className = status;
  setText(byID('health-title'), `${signs[status]} ${say(`title ${status}`)}`);
  setText(byID('health-summary'), h ? summary(h) : say('askAnother'));
  const upgrading = h?.members.some((m) => m.max_cluster_version > h.cluster_version) && h.cluster_version_held && h.cluster_version > 0;
  const lines = h ? [...problems(h), ...h.warnings.map(translate), ...(upgrading ? [say('versionHeld', h.cluster_version)] : [])] : [];
  byID('health-problems').replaceChildren(...lines.map((line) => element('li', null, line)));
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
  const lines = problems(outage);
  if (byID('outage-problems').textContent !== lines.join('')) byID('outage-problems').replaceChildren(...lines.map((line) => element('li', null, line)));
  const effect = say(`outage ${page}`);
  if (byID('outage-effect').firstChild?.textContent !== effect) {
    byID('outage-effect').replaceChildren(effect, ...(page === 'events' ? [] : [' ', element('a', { href: '#events' }, say('whatHappened'))]));
  }
}

// followHealth keeps the header and the explanation of an outage up to date, on every page. It calls reload when an
// outage begins or ends.
export async function followHealth(reload) {
  if (!document.hidden) {
    const h = await noteIfOverdue(fetchHealth(), () => drawBadge('unreachable')).catch(() => null);
    const before = outage;
    outage = h?.status === 'unavailable' ? h : null;
    drawBadge(h?.status ?? 'unreachable');
    drawOutage();
    if (!before !== !outage && page !== 'ensemble') reload();
  }
  setTimeout(followHealth, every, reload);
}
