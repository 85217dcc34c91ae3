// Every request of the console. Each names the login that the page shows, and the server refuses it under any other, so
// nothing is read or written with other rights than those of the user in the bar. Failures become sentences here, from the
// server's code or the HTTP status: the server's own text may quote an error of Go or of the operating system.
import { say } from './page.js';

const timeout = 15000; // milliseconds
const otherLogin = 412;

/** Refused is the error for a request that the server has answered with an error. */
export class Refused extends Error {
  /**
   * @param {number} status
   * @param {string} [reason] the code that the console's own routes send
   * @param {string} [path] the znode that an ACL hides
   */
  constructor(status, reason = '', path = '') {
    const lacksLogin = status === 401 && reason === 'login'; // as opposed to one that has ended
    const word = [`why ${lacksLogin ? 'status 401' : reason}`, `why status ${status}`].find((w) => say(w) !== w) ?? 'why away';
    super(/^-\d+$/.test(reason) && word !== `why ${reason}` ? say('refused', reason) : say(word));
    this.status = status;
    this.reason = reason;
    this.path = path;
  }
}

/** NoAnswer is the error for a request that the server may or may not have carried out. */
export class NoAnswer extends Error {
  constructor(isTimeout = false) {
    super(say('gone'));
    this.isTimeout = isTimeout;
  }
}

/** @param {unknown} e */
export const isDenied = (e) => e instanceof Refused && (e.status === 401 || e.status === 403);

/** @param {unknown} e */
export const isOutcomeUnknown = (e) => e instanceof Refused && e.reason === 'outcome';

/** @param {unknown} e */
export const explain = (e) => (e instanceof Error ? e.message : String(e));

let lastInputAt = Date.now();

/** noteActivity keeps the login from expiring. Polling does not. */
export function noteActivity() {
  lastInputAt = Date.now();
}

for (const type of ['pointerdown', 'click', 'keydown', 'input', 'wheel']) addEventListener(type, noteActivity, { capture: true, passive: true });

const idleHeader = () => ({ 'Troupe-Idle-Ms': String(Math.max(Date.now() - lastInputAt, 0)) });

/** @type {{id: string, ended: AbortController, onMismatch: () => Promise<void>}} */
let login = { id: '', ended: new AbortController(), onMismatch: async () => {} };

/** @type {(value?: unknown) => void} */
let onFirstLogin;

/** loginIsKnown resolves once the server has said who is logged in. */
export const loginIsKnown = new Promise((resolve) => { onFirstLogin = resolve; });

/**
 * bindRequests aborts the requests of the previous login, and makes further ones for another.
 * @param {string} id
 * @param {() => Promise<void>} onMismatch is called when the server knows better
 */
export function bindRequests(id, onMismatch) {
  login.ended.abort();
  login = { id, ended: new AbortController(), onMismatch };
  onFirstLogin();
}

/** loginSignal returns a signal that aborts when the present login ends. */
export const loginSignal = () => login.ended.signal;

/** @typedef {{method?: string, headers?: Record<string, string>, body?: string, signal?: AbortSignal}} Options */

/** @type {(body: object, headers?: Record<string, string>) => Options} */
export const posting = (body, headers) => ({ method: 'POST', headers: { 'Content-Type': 'application/json', ...headers }, body: JSON.stringify(body) });

/**
 * exchange makes a request, and reads its response with read.
 * @template T
 * @param {string} url
 * @param {Options} options
 * @param {(response: Response) => Promise<T>} read
 */
export async function exchange(url, { signal = AbortSignal.timeout(timeout), ...options }, read) {
  await loginIsKnown;
  const { id, ended, onMismatch } = login;
  const headers = { ...options.headers, ...idleHeader(), 'Troupe-Login': id };
  /** @param {unknown} e */
  const lost = (e) => {
    if (ended.signal.aborted) throw new Refused(otherLogin, 'login');
    throw e instanceof Refused || e instanceof NoAnswer ? e : new NoAnswer(signal.aborted);
  };
  const response = await fetch(url, { ...options, headers, cache: 'no-store', signal: AbortSignal.any([signal, ended.signal]) }).catch(lost);
  if (response.status === otherLogin) {
    await onMismatch();
    throw new Refused(otherLogin, 'login');
  }
  const result = await read(response).catch(lost);
  if (ended.signal.aborted) throw new Refused(otherLogin, 'login');
  return result;
}

/**
 * parse reads JSON. Numbers that JavaScript would round, such as those of sessions, come as strings.
 * @param {string} text
 */
const parse = (text) => JSON.parse(text.replace(/"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g, (token) => (/^-?\d{16,}$/.test(token) ? `"${token}"` : token)));

/**
 * readJSON returns a response's value, or throws the error in it.
 * @param {Response} response
 * @returns {Promise<any>}
 */
export async function readJSON(response) {
  const text = await response.text();
  if (!text.startsWith('{')) {
    const isFromProxy = response.status === 502 || response.status === 504;
    throw isFromProxy ? new NoAnswer() : new Refused(response.status);
  }
  const answer = parse(text);
  if (answer.error) throw new Refused(response.status, answer.reason, answer.hidden_path);
  return answer;
}

/** @type {(url: string, options?: Options) => Promise<any>} */
export const request = (url, options = {}) => exchange(url, options, readJSON);

/** @type {(command: string, server?: number) => string} */
export const commandURL = (command, server) => `${server === undefined ? document.documentElement.dataset.commands : `../members/${server}/commands`}/${command}`;

/** @type {(command: string, headers?: Record<string, string>) => Promise<any>} */
export const ask = (command, headers) => request(commandURL(command), { headers });

/**
 * send asks one of the console's own routes: by POST if there is a body, or else by GET.
 * @type {(route: string, body?: object) => Promise<any>}
 */
export const send = (route, body) => request(route, body && posting(body));

/**
 * sendUnbound is send for the routes that tell or change who is logged in.
 * @type {(route: string, body?: object) => Promise<any>}
 */
export const sendUnbound = (route, body) =>
  fetch(route, { ...(body ? posting(body) : { headers: idleHeader() }), cache: 'no-store', signal: AbortSignal.timeout(timeout) })
    .then(readJSON).catch((e) => {
      throw e instanceof Refused ? e : new NoAnswer();
    });
