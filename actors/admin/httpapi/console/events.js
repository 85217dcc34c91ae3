// @ts-nocheck
import { Feed } from './feed.js';
import { messageLine } from './messages.js';
import { byID, element, moment, number, say, stored } from './page.js';
import { ask } from './requests.js';

const every = 2000; // milliseconds between two updates
const pageSize = 100;
const kinds = ['', 'election', 'member', 'repair', 'upgrade', 'overload', 'expiry', 'operator']; // '' is all of them

let kind = '';
let limit = pageSize;
let drawn = ''; // the answer that is shown; an equal one is not drawn again, which keeps the selection of text

const following = new Feed({ ask: () => ask(`events?kind=${kind}&limit=${limit}`), draw, clear, regions: ['events-list'], pause: every });
export const leave = () => following.stop();

function clear() {
  drawn = '';
  for (const id of ['events-missing', 'events-list']) byID(id).replaceChildren();
}

// enter shows the events, or only those of the kind that the address has behind #events/.
export function enter(wanted) {
  kind = kinds.includes(wanted.slice(1)) ? wanted.slice(1) : '';
  drawn = '';
  const focused = byID('events-kinds').contains(document.activeElement);
  byID('events-kinds').replaceChildren(...kinds.map((name) => {
    const b = element('button', { type: 'button', 'data-kind': name, 'aria-pressed': String(name === kind) }, say(`kind ${name || 'all'}`));
    b.addEventListener('click', () => { location.hash = `#events/${name}`; });
    return b;
  }));
  if (focused) document.querySelector('#events-kinds [aria-pressed=true]').focus();
  following.start();
}

function draw(answer) {
  const text = JSON.stringify(answer);
  if (text === drawn) return;
  drawn = text;
  byID('events-missing').replaceChildren(...answer.servers.filter((s) => s.error).map((s) => element('p', { class: 'note' }, say('eventsMissing', s.id))));
  byID('events-list').replaceChildren(...eventRows(answer.events));
  byID('events-more').hidden = answer.total <= answer.events.length;
}

// eventRows returns a list item for each event, the latest first.
export function eventRows(events) {
  if (!events.length) return [element('li', { class: 'empty' }, say('noEvents'))];
  return events.toReversed().map((e) => element('li', { 'data-code': e.code },
    element('time', { datetime: e.time }, moment(Date.parse(e.time))), element('span', { class: `kind ${e.kind}` }, say(`kind ${e.kind}`)), element('div', null, ...describe(e))));
}

// describe returns an event's sentence in the chosen language, and below it the server's own detail.
function describe(e) {
  const word = `event ${e.code}`;
  let text = say(word, e.server, e.code === 'sessions_expired' ? number(e.count) : e.epoch, e.detail, say(e.reported_by.length > 1 ? 'reporters' : 'reporter', e.reported_by.join(', ')));
  const quotesError = ['member_disconnected', 'server_unavailable'].includes(e.code) || ['leader_unreachable', 'other'].includes(e.cause); // 'troupe events' has it
  let detail = e.detail && !quotesError && !text.includes(e.detail) && e.detail;
  if (text === word) { // a code of another release
    text = say(`event other ${e.kind}`, e.server);
    detail ||= e.code;
  }
  if (e.cause) text += ` ${say(`cause ${e.cause}`, e.previous_leader)}`;
  if (e.count > 1 && e.kind !== 'expiry') text += ` ${e.first_time ? say('timesSince', number(e.count), moment(Date.parse(e.first_time))) : say('times', number(e.count))}`;
  const users = e.os_user || e.users?.join(', ');
  const notes = [detail, e.path, users && say('eventBy', users), e.by && say('eventFrom', e.by)].filter(Boolean);
  return [text, ...(e.messages ?? []).map((m) => element('div', { class: 'note' }, messageLine(m))), ...(notes.length ? [element('div', { class: 'note' }, stored(notes.join(' · ')))] : [])];
}

byID('events-more').addEventListener('click', () => {
  limit += 5 * pageSize;
  following.start();
});
