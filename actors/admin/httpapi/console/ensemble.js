// @ts-nocheck
import { eventRows } from './events.js';
import { patch, setText } from './dom.js';
import { Feed } from './feed.js';
import { followHealth, health, healthReports } from './health.js';
import { messageLine } from './messages.js';
import { drawCharts, fetchOverview, onSpanChange, resourceLine, resources } from './overview.js';
import { byID, bytes, element, number, say } from './page.js';
import { ask, request } from './requests.js';

const every = 2000; // milliseconds between two updates, as between the server's samples
const old = 10000; // milliseconds after which the leader's report counts as stale

const latestEvents = 4;

let own = null; // this server's last answers
let lastServers = []; // the members in the last answer, which outlive it
let overview = null; // the members' last overview

// The members are asked separately, because one that hangs must not delay the news that it is down.
const thisServer = new Feed({ ask: question, draw, clear, drawOutdated, regions: ['role', 'checks', 'figures', 'servers'], pause: every });
const members = new Feed({ ask: askMembers, draw: drawMembers, clear: clearMembers, drawOutdated: ageCharts, regions: ['charts', 'charts-note', 'latest-events'], pause: every });

export function enter() {
  thisServer.start();
  members.start();
}

export function leave() {
  thisServer.stop();
  members.stop();
}

onSpanChange(() => members.start());

healthReports.addEventListener('change', () => {
  if (!thisServer.isRunning) return;
  if (!health) clear();
  else if (own) drawOwn();
});

async function question() {
  const [{ checks }, monitor] = await Promise.all([request('../readyz', { headers: { Accept: 'application/vnd.troupe.checks+json' } }),
    ask('monitor').catch(notServing)]);
  const [view, self] = await Promise.all([ask('servers'), ask('zabstate')]);
  return { checks, monitor, view, self };
}

function drawOutdated() {
  if (own && thisServer.failure) clear();
}

async function askMembers() {
  const monitor = own ? own.monitor : await ask('monitor').catch(notServing);
  return Promise.all([fetchOverview(monitor?.uptime), ask(`events?limit=${latestEvents}`)]);
}

function drawMembers([answer, { events }]) {
  overview = answer;
  drawCharts(overview);
  byID('latest-events').replaceChildren(...eventRows(events));
  if (own && health) drawServers(own.view);
}

function clearMembers() {
  overview = null;
  for (const id of ['charts', 'charts-note', 'latest-events']) byID(id).replaceChildren();
}

function ageCharts(age) {
  drawCharts(overview, age);
  for (const line of document.querySelectorAll('#servers .resources')) line.remove();
}

// clear clears the page while the server does not answer. Only the members' addresses and consoles remain.
function clear() {
  own = null;
  setText(byID('role'), '');
  for (const id of ['checks', 'figures', 'servers-note']) byID(id).replaceChildren();
  replaceServers(lastServers.filter((server) => server.listed).map((server) => element('li', null,
    element('b', null, String(server.id)), element('span', { class: 'address' }, say('quorumAt', server.server_addresses.join(', '))),
    element('span', { class: 'notes' }, server.this ? say('here') : consoleLink(server)))));
}

const consoleLink = (server) => (server.console ? element('a', { href: server.console }, say('itsConsole')) : '');

// replaceServers replaces the list of servers, and keeps the focus on a link in it.
function replaceServers(rows) {
  const focused = byID('servers').contains(document.activeElement) && document.activeElement.href;
  byID('servers').replaceChildren(...rows);
  if (focused) [...byID('servers').querySelectorAll('a')].find((a) => a.href === focused)?.focus();
}

// notServing handles the error of a server without a leader. Its health check has the reason.
function notServing(e) {
  if (e.status !== 200) throw e;
  return null;
}

function draw(answers) {
  own = answers;
  lastServers = answers.view.servers;
  if (health) drawOwn();
  if (!health || answers.view.leader_id !== health.leader_id) followHealth();
}

// drawOwn leaves out whatever contradicts the health report, which is a moment older or newer.
function drawOwn() {
  const { checks, monitor, view, self } = own;
  const isOutage = health.status === 'unavailable';
  drawServers(view);
  setText(byID('role'), say(roleOf(monitor, view, isOutage), view.leader_id));
  const inBanner = ({ messages }) => messages.every((m) => health.messages.some((shown) => shown.code === m.code && (m.code || shown.text === m.text)));
  const isServing = monitor && !isOutage && checks.some((c) => c.name === 'leader' && c.state === 'ok');
  const shown = checks.filter((c) => (c.state === 'ok' ? isServing : c.name !== 'leader' && !inBanner(c)));
  patch(byID('checks'), shown.map(({ name, state, messages }) => element('li', { class: { ok: 'good', failed: 'bad', warning: 'warn' }[state] },
    `${{ ok: '✓', failed: '✗', warning: '⚠' }[state]} ${say(`check ${name}`)}`, ...messages.flatMap((m, i) => [i ? '. ' : ': ', messageLine(m)]))));
  byID('figures').replaceChildren(...(monitor ? figures(monitor, self.last_zxid ?? view.last_zxid) : []));
}

// roleOf does not name a role that a partitioned server keeps for a while.
function roleOf(monitor, view, isOutage) {
  const role = monitor?.server_state ?? 'none';
  const hasLeader = ['leader', 'follower', 'observer'].includes(role);
  if (isOutage) return hasLeader || role === 'unknown' ? 'noQuorum' : role;
  return role === 'standalone' || (hasLeader && (health.follows_zookeeper || view.leader_id === health.leader_id)) ? role : '';
}

function figures(m, zxid) {
  return [figure('outstanding', number(m.outstanding_requests)), figure('connections', number(m.num_alive_connections)), figure('znodes', number(m.znode_count)),
    figure('ephemerals', number(m.ephemerals_count)), figure('watches', number(m.watch_count)), figure('size', bytes(m.approximate_data_size)),
    figure('zxid', zxid), figure('uptime', duration(m.uptime / 1000))];
}

const figure = (word, value) => element('div', { class: 'figure' }, element('span', null, say(word)), element('b', null, value));

const behind = (writes, ms) => (writes ? say('behind', writes < 0 ? '?' : number(writes), number(ms)) : say('current'));

// lag returns how far a server is behind the leader, by the leader's report. The health has no entry for a non-member.
function lag(server, member) {
  if (!member) return server.connected ? (server.serving ? behind(server.missing_records, server.behind_ms) : say('catchesUp')) : '';
  const words = { unknown: '', down: 'away', syncing: 'catchesUp' };
  return Object.hasOwn(words, member.state) ? say(words[member.state]) : behind(member.lag_writes, member.lag_ms);
}

// clientAddresses returns where clients reach a server: by its own overview or, while it is down, by the configuration.
function clientAddresses(its, member) {
  const own = [its?.client_address, its?.secure_client_address && `${its.secure_client_address} (TLS)`].filter(Boolean).join(', ');
  const known = own || member?.client_address;
  return known ? say('clientsAt', known) : '';
}

// drawServers says nothing of the members' states during an outage: the leader's last reports date from its beginning.
function drawServers(view) {
  const led = health.leader_id >= 0 && health.status !== 'unavailable' && !health.follows_zookeeper;
  const current = members.isOutdated() ? null : overview;
  const rows = view.servers.map((server) => {
    const notes = [server.this && say('here'), server.learner_type === 'observer' && say('observes')].filter(Boolean);
    const member = health.members.find((m) => m.id === server.id);
    const its = current?.servers.find((s) => s.id === server.id)?.overview;
    const [address, otherAddress] = [clientAddresses(its, member), server.listed ? say('quorumAt', server.server_addresses.join(', ')) : say('unlisted')].filter(Boolean);
    if (otherAddress) notes.push(otherAddress);
    const diskProblem = member?.state.startsWith('disk_') && say(`state ${member.state}`);
    const progress = diskProblem || (led ? lag(server, member) : '');
    const leads = led && server.id === health.leader_id;
    const wasLeader = health.leader_id < 0 && !health.follows_zookeeper && (server.leads || server.led); // a partitioned server keeps its role for a while
    if (member?.version) notes.push(member.version);
    if (diskProblem && (leads || wasLeader)) notes.push(element('span', { class: 'bad' }, diskProblem));
    const well = member ? member.state === 'serving' : progress === say('current');
    const state = leads || wasLeader ? element('span', { class: `lag ${leads ? 'leader' : ''}` }, say(leads ? 'leads' : 'led'))
      : element('span', { class: `lag ${progress ? (well ? 'good' : 'bad') : ''}` }, progress);
    if (server.console && !server.this) notes.push(consoleLink(server));
    const stop = led && member && member.state !== 'down' ? [element('span', { class: `stop ${member.safe_to_stop ? 'safe' : 'unsafe'}` }, say(member.safe_to_stop ? 'safeToStop' : 'unsafeToStop'))] : [];
    return element('li', null, element('b', null, String(server.id)), element('span', { class: 'address' }, address), state,
      ...(notes.length ? [element('span', { class: 'notes' }, ...notes.flatMap((note, i) => (i ? [' · ', note] : [note])))] : []), ...stop, ...(its ? [resourceLine(its)] : []));
  });
  const standalone = !rows.length && current?.servers[0].overview;
  replaceServers(rows.length ? rows : [element('li', null, say('alone'))]);
  byID('servers-note').textContent = [standalone && [clientAddresses(standalone), ...resources(standalone)].filter(Boolean).join(' · '), note(view, led), view.held && say('held'), view.last_change && say('lastChange', view.last_change)].filter(Boolean).join(' ');
}

// note returns the source and the age of the members' states.
function note(view, led) {
  const leader = led && view.servers.find((server) => server.leads); // there is none while this server is cut off
  if (!leader || leader.this || leader.id !== health.leader_id) return '';
  return say(view.told_ms === null || view.told_ms > old ? 'lagUnknown' : 'lagTold', view.leader_id);
}

function duration(seconds) {
  const two = (n) => String(Math.floor(n)).padStart(2, '0');
  const clock = `${two((seconds / 3600) % 24)}:${two((seconds / 60) % 60)}:${two(seconds % 60)}`;
  return seconds < 86400 ? clock : `${number(Math.floor(seconds / 86400))} d ${clock}`;
}
