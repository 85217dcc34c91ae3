// @ts-nocheck
import { Feed } from './feed.js';
import { askMembers } from './members.js';
import { byID, element, moment, number, say } from './page.js';
import { ask } from './requests.js';
import { table } from './table.js';

const every = 1000; // milliseconds between two updates
const units = [['day', 86400], ['hour', 3600], ['minute', 60], ['second', 1]];

let wanted = ''; // the id of the server whose tree is shown; '' is this server

const following = new Feed({ ask: askAll, draw, clear, regions: ['supervision', 'failures'], pause: every });
export const leave = () => following.stop();

// enter shows this server's actors, or those of the server whose id the address has behind #actors/.
export function enter(path) {
  wanted = path.slice(1);
  byID('actors-servers').removeAttribute('data-drawn'); // the language may have changed
  following.start();
}

// askAll returns the answers of this server and of the other members. One that is missing has only server and error.
async function askAll() {
  const own = await ask('actors');
  const others = await askMembers(own.peers.map((id) => ({ id })), 'actors', (askMember) => askMember('actors'));
  return [own, ...others.map(({ id, answer, failure }) => answer ?? { server: id, error: failure })];
}

function draw(answers) {
  const shown = answers.find((a) => String(a.server) === wanted) ?? answers[0];
  drawServers(answers.map((a) => a.server).sort((a, b) => a - b), shown.server);
  byID('actors-missing').textContent = shown.error ?? '';
  table('supervision', ['actor', 'supervisor', 'actorAge', 'mailbox', 'messageRate', 'busyShare', 'failureCount'], (shown.actors ?? []).map(actorRow));
  drawFailures(answers);
}

function clear() {
  table('supervision', [], []);
  table('failures', [], []);
  byID('failures-note').textContent = '';
}

function drawServers(ids, shown) {
  const choice = byID('actors-servers');
  if (choice.dataset.drawn === String(ids)) return;
  choice.dataset.drawn = ids;
  choice.hidden = ids.length < 2;
  const focused = choice.contains(document.activeElement);
  choice.replaceChildren(...ids.map((id) => {
    const button = element('button', { type: 'button', 'aria-pressed': String(id === shown) }, say('serverNumber', id));
    button.addEventListener('click', () => { location.hash = `#actors/${id}`; });
    return button;
  }));
  if (focused) choice.querySelector('[aria-pressed=true]').focus();
}

function actorRow(a) {
  const name = element('div', { class: 'name', 'data-actor': a.actor },
    element('b', null, nameOf(a), a.count === 1 ? '' : ` × ${number(a.count)}`), ' ', element('span', { class: 'note' }, sayOr(`actor ${a.actor}`, '')));
  name.style.setProperty('--depth', a.depth);
  if (a.stuck) name.append(element('div', { class: 'bad' }, say('stuckIn', a.stuck.message_type, duration(a.stuck.seconds))));
  const busy = element('span', null, element('meter', { value: a.busy, high: 0.8, optimum: 0, 'aria-hidden': 'true' }), `${number(100 * a.busy)} %`);
  return [name, a.supervisor || '–', duration(a.age_seconds), number(a.mailbox), number(a.messages_per_second), busy,
    element('span', a.failures ? { class: 'bad' } : null, number(a.failures))];
}

function drawFailures(answers) {
  const failures = answers.flatMap((a) => (a.failures ?? []).map((f) => ({ ...f, server: a.server, at: Date.parse(f.time) })));
  table('failures', ['failedAt', 'failedOn', 'actor', 'messageType', 'supervisor', 'outageLength'], failures.sort((a, b) => b.at - a.at).map((f) => [
    moment(f.at), f.server, nameOf(f), f.message_type, sayOr(`action ${f.action}`, f.action), outage(f.recovery_seconds)]));
  const missing = answers.filter((a) => a.error).map((a) => a.server);
  const notes = [!failures.length && say('noFailures'), missing.length && say('failuresMissing', missing.join(', '))];
  byID('failures-note').textContent = notes.filter(Boolean).join(' ');
}

const nameOf = ({ actor, peer }) => (peer === undefined ? actor : say('linkTo', actor, peer));

// sayOr is say for a word that may come from a later release.
const sayOr = (word, otherwise) => (say(word) === word ? otherwise : say(word));

function outage(seconds) {
  if (seconds === null) return element('span', { class: 'bad' }, say('ongoingOutage'));
  return seconds ? duration(seconds) : say('noOutage');
}

function duration(seconds) {
  const [unit, length] = units.find(([, one]) => seconds >= 2 * one) ?? ['millisecond', 0.001];
  return Math.floor(seconds / length).toLocaleString(document.documentElement.lang, { style: 'unit', unit });
}
