// Asking each member for what only it knows.
import { element, say } from './page.js';
import { ask, commandURL, explain, loginSignal, NoAnswer, Refused, request } from './requests.js';

/** @typedef {{id?: number, this?: boolean, listed?: boolean}} Member */

/**
 * @template Answer
 * @typedef {{id?: number, answer?: Answer, at: number, failure?: string}} Reply It has an answer, or else a failure.
 */

const memberTimeout = 2000; // milliseconds for which a hung member may hold up a page
const maxReplyAge = 5000; // of a reply that has missed its round

/**
 * inFlight has the request to each member. Several requests to a hung member would take all of the browser's connections.
 * @type {Map<number | undefined, {topic: string, login: AbortSignal, due: number, reply: Promise<Reply<any>>, endedAt?: number}>}
 */
const inFlight = new Map();

/** @returns {Promise<Member[]>} */
export async function listMembers() {
  /** @type {{servers: Member[]}} */
  const { servers } = await ask('servers');
  const listed = servers.filter((server) => server.listed);
  return listed.length ? listed : [{ this: true }];
}

/** @param {number | undefined} id */
export const silentMember = (id) => say('silentMember', id);

/** @param {string[]} failures */
export const failureLines = (failures) => failures.map((text) => element('p', { class: 'bad' }, text));

/**
 * askMembers returns a reply for each member. It fails only if this server does.
 * @template Answer
 * @param {Member[]} members
 * @param {string} topic is the same for questions that have the same answer
 * @param {(askMember: (command: string) => Promise<any>) => Promise<Answer>} question must ask one command at a time
 * @returns {Promise<Reply<Answer>[]>}
 */
export const askMembers = (members, topic, question) => Promise.all(members.map(async ({ id, this: isThis }) => (
  isThis ? { id, answer: await question(ask), at: Date.now() } : askOther(id, topic, question))));

/**
 * @template Answer
 * @param {number | undefined} id
 * @param {string} topic
 * @param {(askMember: (command: string) => Promise<any>) => Promise<Answer>} question
 * @returns {Promise<Reply<Answer>>}
 */
async function askOther(id, topic, question) {
  let call = inFlight.get(id);
  const isUsable = call?.topic === topic && !call.login.aborted && Date.now() - (call.endedAt ?? Date.now()) < maxReplyAge;
  if (!call || (!isUsable && call.endedAt)) {
    /** @param {unknown} e */
    const describe = (e) => (e instanceof NoAnswer || (e instanceof Refused && e.status === 502) ? silentMember(id) : say('notIncluded', id, explain(e)));
    const reply = question((command) => request(commandURL(command, id)))
      .then((answer) => ({ id, answer, at: Date.now() }), (e) => ({ id, failure: describe(e), at: Date.now() }));
    call = { topic, login: loginSignal(), due: Date.now() + memberTimeout, reply };
    inFlight.set(id, call);
  }
  const mine = call;
  const ended = mine.reply.then((reply) => {
    mine.endedAt = reply.at;
    return reply;
  });
  /** @type {Reply<Answer> | undefined} */
  const reply = await Promise.race([ended, new Promise((resolve) => { setTimeout(resolve, mine.due - Date.now()); })]);
  if (!reply) return { id, failure: silentMember(id), at: Date.now() };
  if (inFlight.get(id) === mine) inFlight.delete(id);
  return mine.topic === topic && !mine.login.aborted ? reply : askOther(id, topic, question);
}
