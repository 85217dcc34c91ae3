// @ts-nocheck
import { eventRows } from './events.js';
import { setText } from './dom.js';
import { drawHealth, fetchHealth, noteIfOverdue } from './health.js';
import { drawCharts, fetchOverview, onSpanChange, resourceLine, resources } from './overview.js';
import { ask, byID, bytes, element, moment, number, request, say, translate, watch } from './page.js';

const every = 2000; // milliseconds between two updates, as between the server's samples
const old = 10000; // milliseconds after which the leader's report counts as stale

const latestEvents = 4;

let own = null; // this server's last answers
let lastServers = []; // the members in the last answer, which outlive it
let overview = null; // the members' last overview

// The members are asked separately, because one that hangs must not delay the news that it is down.
const thisServer = watch(question, draw, silent, () => every);
const members = watch(askMembers, drawMembers, () => {}, () => every);

export function enter() {
  thisServer.enter();
  members.enter();
}

export function leave() {
  thisServer.leave();
  members.leave();
}

onSpanChange(members.enter);

async function question() {
  // /readyz may wait for a slow disk, which is no sign of a hung server.
  const [ready, [health, monitor]] = await Promise.all([request('../readyz'),
    noteIfOverdue(Promise.all([fetchHealth(), ask('monitor').catch(notServing)]), silent)]);
  const [view, self] = await noteIfOverdue(Promise.all([ask('servers'), ask('zabstate')]), silent);
  return { ready: ready.text, health, monitor, view, self };
}

async function askMembers() {
  const monitor = own ? own.monitor : await ask('monitor').catch(notServing);
  return Promise.all([fetchOverview(monitor?.uptime), ask(`events?limit=${latestEvents}`)]);
}

function drawMembers([answer, { events }]) {
  overview = answer;
  drawCharts(overview);
  byID('latest-events').replaceChildren(...eventRows(events));
  if (own) drawServers(own.view, own.health);
}

// silent clears the page while the server does not answer. Only the members' addresses and consoles remain.
function silent() {
  own = null;
  drawHealth(null);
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
  const { ready, health, monitor, view, self } = answers;
  own = answers;
  lastServers = view.servers;
  drawHealth(health);
  drawServers(view, health);
  setText(byID('role'), say(monitor?.server_state ?? 'none', view.leader_id));
  const checks = [...ready.matchAll(/^\[([-+!])\] ([^:]+): (.*)$/gm)]
    .filter(([, sign, , why]) => ![...health.problems, ...health.warnings].includes(why) && (sign !== '+' || monitor)); // the banner has those, and ticks would distract from an outage
  byID('checks').replaceChildren(...checks.map(([, sign, what, why]) =>
    element('li', { class: { '+': 'good', '-': 'bad', '!': 'warn' }[sign] }, `${{ '+': '✓', '-': '✗', '!': '⚠' }[sign]} ${say(`check ${what}`)}${sign === '+' ? '' : `: ${translate(why)}`}`)));
  byID('figures').replaceChildren(...(monitor ? figures(monitor, self.last_zxid ?? view.last_zxid) : []));
}

function figures(m, zxid) {
  return [figure('outstanding', number(m.outstanding_requests)), figure('connections', number(m.num_alive_connections)), figure('znodes', number(m.znode_count)),
    figure('ephemerals', number(m.ephemerals_count)), figure('watches', number(m.watch_count)), figure('size', bytes(m.approximate_data_size)),
    figure('zxid', zxid), figure('uptime', duration(m.uptime / 1000))];
}

const figure = (word, value) => element('div', { class: 'figure' }, element('span', null, say(word)), element('b', null, value));

// lag returns how far a server is behind the leader, by the leader's report.
function lag(server) {
  if (server.connected === undefined) return ''; // it leads, or nothing is known
  if (!server.connected) return say('away');
  if (!server.serving) return say('catchesUp');
  const missing = server.missing_records;
  return missing ? say('behind', missing < 0 ? '?' : number(missing), number(server.behind_ms)) : say('current');
}

// clientAddresses returns where clients reach a server: by its own overview or, while it is down, by the configuration.
function clientAddresses(its, member) {
  const own = [its?.client_address, its?.secure_client_address && `${its.secure_client_address} (TLS)`].filter(Boolean).join(', ');
  const known = own || member?.client_address;
  return known ? say('clientsAt', known) : '';
}

function drawServers(view, health) {
  const led = view.servers.some((server) => server.leads);
  const rows = view.servers.map((server) => {
    const notes = [server.this && say('here'), server.learner_type === 'observer' && say('observes')].filter(Boolean);
    const member = health.members.find((m) => m.id === server.id);
    const its = overview?.servers.find((s) => s.id === server.id)?.overview;
    const [address, otherAddress] = [clientAddresses(its, member), server.listed ? say('quorumAt', server.server_addresses.join(', ')) : say('unlisted')].filter(Boolean);
    if (otherAddress) notes.push(otherAddress);
    const diskProblem = member?.state.startsWith('disk_') && say(`state ${member.state}`);
    const behind = diskProblem || lag(server);
    if (member?.version) notes.push(member.version);
    if (diskProblem && server.leads) notes.push(element('span', { class: 'bad' }, diskProblem));
    const well = member ? member.state === 'serving' : behind === say('current');
    const state = server.leads || server.led ? element('span', { class: `lag ${server.leads ? 'leader' : ''}` }, say(server.leads ? 'leads' : 'led'))
      : element('span', { class: `lag ${led && behind ? (well ? 'good' : 'bad') : ''}` }, led || !behind ? behind : say('then', behind));
    if (server.console && !server.this) notes.push(consoleLink(server));
    const stop = led && member && member.state !== 'down' ? [element('span', { class: `stop ${member.safe_to_stop ? 'safe' : 'unsafe'}` }, say(member.safe_to_stop ? 'safeToStop' : 'unsafeToStop'))] : [];
    return element('li', null, element('b', null, String(server.id)), element('span', { class: 'address' }, address), state,
      ...(notes.length ? [element('span', { class: 'notes' }, ...notes.flatMap((note, i) => (i ? [' · ', note] : [note])))] : []), ...stop, ...(its ? [resourceLine(its)] : []));
  });
  const standalone = !rows.length && overview?.servers[0].overview;
  setText(byID('servers-title'), say(led || !rows.length ? 'servers' : 'serversThen'));
  replaceServers(rows.length ? rows : [element('li', null, say('alone'))]);
  byID('servers-note').textContent = [standalone && [clientAddresses(standalone), ...resources(standalone)].filter(Boolean).join(' · '), note(view), view.held && say('held'), view.last_change && say('lastChange', view.last_change)].filter(Boolean).join(' ');
}

// note returns the source and the age of the members' states.
function note(view) {
  const leader = view.servers.find((server) => server.leads); // there is none while this server is cut off
  if (!leader) return view.told_ms === null ? '' : say('lagThen', moment(Date.now() - view.told_ms));
  if (leader.this) return '';
  return say(view.told_ms === null || view.told_ms > old ? 'lagUnknown' : 'lagTold', view.leader_id);
}

function duration(seconds) {
  const two = (n) => String(Math.floor(n)).padStart(2, '0');
  const clock = `${two((seconds / 3600) % 24)}:${two((seconds / 60) % 60)}:${two(seconds % 60)}`;
  return seconds < 86400 ? clock : `${number(Math.floor(seconds / 86400))} d ${clock}`;
}
