// @ts-nocheck
import { words } from './translations.js';
import { pageWords, standaloneWords } from './translations_pages.js';

/** @type {(id: string) => HTMLElement} */
export const byID = (id) => document.getElementById(id);

const kept = 'troupe-language';
let language = 'en';
let standalone = false;

// chooseLanguage sets the language, and translates the texts of the page.
export function chooseLanguage(wanted) {
  language = Object.hasOwn(words, wanted) ? wanted : 'en';
  document.documentElement.lang = language;
  for (const e of document.querySelectorAll('[data-word]')) e.textContent = say(e.dataset.word);
  for (const e of document.querySelectorAll('[data-label]')) e.setAttribute('aria-label', say(e.dataset.label));
  for (const e of document.querySelectorAll('[data-placeholder]')) e.placeholder = say(e.dataset.placeholder);
  const button = byID('language');
  button.textContent = say('other');
  button.lang = 'en'; // both languages are named in English, which every font can show
}

// setStandalone selects the texts for a server that is not in an ensemble.
export function setStandalone(is) {
  if (is === standalone) return;
  standalone = is;
  chooseLanguage(language);
  document.title = `${document.querySelector('nav a[aria-current]').textContent} – Troupe`;
}

// firstLanguage returns the language that was chosen earlier, or else the browser's.
export function firstLanguage() {
  try {
    const chosen = localStorage.getItem(kept);
    if (chosen) return chosen;
  } catch { /* the browser keeps nothing for pages */ }
  const known = navigator.languages.map((l) => l.slice(0, 2).toLowerCase()).find((l) => Object.hasOwn(words, l));
  return known ?? 'en';
}

export function switchLanguage() {
  chooseLanguage(say('otherCode'));
  try {
    localStorage.setItem(kept, language);
  } catch { /* it holds for this visit */ }
}

// say returns a text in the chosen language. {} stands for the next value, and {1} for the second.
/** @type {(word: string, ...values: unknown[]) => string} */
export function say(word, ...values) {
  let next = 0;
  const text = standalone ? standaloneWords[language][word] : undefined;
  return (text ?? pageWords[language][word] ?? words[language][word] ?? word).replace(/\{(\d*)\}/g, (_, n) => values[n === '' ? next++ : Number(n)]);
}

// translate returns a server's message in the chosen language if there is a translation. In that, {} stands for parts that vary.
export function translate(text) {
  const known = words[language].said ?? {};
  const parts = text.match(/^(.*) \(([a-z ]+: [^;()]*(?:; [a-z ]+: [^;()]*)*)\)$/);
  if (parts) {
    const details = parts[2].split('; ').map((d) => d.split(': '));
    if (details.every(([name]) => Object.hasOwn(known, name))) {
      return `${translate(parts[1])} (${details.map(([name, value]) => `${known[name]}: ${value}`).join(', ')})`;
    }
  }
  const each = text.split(/; (?=server -?\d+: )/); // the reasons of several servers
  if (each.length > 1) return each.map(translate).join('; ');
  for (const [said, meant] of Object.entries(known)) {
    const found = text.match(new RegExp(`^${said.replace(/[.*+?^$()|[\]\\]/g, '\\$&').replaceAll('{}', '(.+)')}$`));
    if (found) return meant.replace(/\{(\d)\}/g, (_, n) => found[Number(n) + 1]);
  }
  return text;
}

export const number = (n, digits = 0) => Number(n).toLocaleString(language, { maximumFractionDigits: digits });

// bytes formats a size in the largest unit in which it is at least 1.
export function bytes(n) {
  const units = ['B', 'kB', 'MB', 'GB', 'TB'];
  const unit = Math.min(Math.floor(Math.log10(Math.max(n, 1)) / 3), units.length - 1);
  return `${number(n / 1000 ** unit, 1)} ${units[unit]}`;
}

// moment formats a time in the browser's zone, the same way in every language: 2027-01-02 22:30:00 UTC+9.
export function moment(ms) {
  if (!ms) return '–';
  const ahead = -new Date(ms).getTimezoneOffset(); // minutes
  const hours = Math.floor(Math.abs(ahead) / 60);
  const minutes = Math.abs(ahead) % 60;
  const offset = ahead ? `${ahead > 0 ? '+' : '-'}${hours}${minutes ? `:${String(minutes).padStart(2, '0')}` : ''}` : '';
  return `${new Date(ms + ahead * 60000).toISOString().slice(0, 19).replace('T', ' ')} UTC${offset}`;
}

// element makes an element. Its content is elements and text, never markup.
/**
 * @type {<Tag extends keyof HTMLElementTagNameMap>(tag: Tag, attributes?: Record<string, string> | null,
 *   ...content: (Node | string)[]) => HTMLElementTagNameMap[Tag]}
 */
export function element(tag, attributes, ...content) {
  const e = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes ?? {})) e.setAttribute(name, value);
  e.append(...content);
  return e;
}

// stored shows a text that a client has chosen, which can have any characters.
export const stored = (text) => element('span', { class: 'stored' }, text);

// definitions returns a list of names with their values.
export function definitions(pairs) {
  return element('dl', null, ...pairs.flatMap(([name, ...what]) => [element('dt', null, name), element('dd', null, ...what)]));
}

// place returns the page, the path and the parameters that the address names. Any other question mark is part of a name.
export function place() {
  const [address, query] = location.hash.slice(1).split(/\?(?=filter=)/);
  const [name, ...rest] = address.split('/');
  const path = '/' + rest.join('/');
  const parameters = new URLSearchParams(query);
  try {
    return { name, path: decodeURIComponent(path), parameters };
  } catch {
    return { name, path, parameters }; // typed by hand
  }
}

// treeHash returns the address of a znode.
export const treeHash = (path) => '#tree' + path.split('/').map(encodeURIComponent).join('/');

// treeLink returns a link to a znode.
export const treeLink = (path, text = path) => element('a', { href: treeHash(path) }, stored(text));

// sessionName formats a session's number as logs and clients do.
export const sessionName = (id) => '0x' + BigInt.asUintN(64, BigInt(id)).toString(16);

// parse reads JSON. Numbers that JavaScript would round, such as those of sessions, come as strings.
const parse = (text) => JSON.parse(text.replace(/"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g, (token) => (/^-?\d{16,}$/.test(token) ? `"${token}"` : token)));

// Refused is the error for a command that has answered with an error.
export class Refused extends Error {
  constructor(status, why, reason = '') {
    super(translate(why));
    this.status = status;
    this.reason = reason; // the error code, which the console's backend routes send
  }
}

// request asks this server, and throws if there is no answer.
export async function request(url, options = {}) {
  try {
    const answer = await fetch(url, { ...options, cache: 'no-store', signal: AbortSignal.timeout(15000) });
    return { status: answer.status, text: await answer.text() };
  } catch {
    throw new Error(say('gone'));
  }
}

// ask returns a command's answer.
export const ask = (command, headers = {}) => answered(`${document.documentElement.dataset.commands}/${command}`, { headers });

// askMember returns a member's answer to a command. This server relays the request.
export const askMember = (id, command) => answered(`../members/${id}/commands/${command}`, {});

// send sends a request on behalf of the user who has logged in: a POST if there is a body, or else a GET.
/** @type {(what: string, body?: object) => Promise<any>} */
export const send = (what, body) => answered(what, body && { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(body) });

async function answered(url, options) {
  const { status, text } = await request(url, options);
  let answer;
  try {
    answer = parse(text);
  } catch {
    throw new Refused(status, text.trim());
  }
  if (answer.error) throw new Refused(status, answer.error, answer.reason);
  return answer;
}

// trouble shows an error, or removes it if there is no text.
export function trouble(why = '') {
  const e = byID('trouble');
  if (e.textContent !== why) e.textContent = why;
  e.hidden = why === '';
  byID('main').classList.toggle('failed', why !== ''); // during an outage, its explanation then replaces the page
}

// watch polls question while a page is shown, and passes each result to draw. On an error it calls clear. every returns
// the polling interval in milliseconds. A result that arrives after the page was left is dropped.
export function watch(question, draw, clear, every) {
  let timer = 0;
  let visit = 0; // changes when the page is left
  async function look(mine) {
    if (!document.hidden) {
      try {
        const answer = await question();
        if (mine !== visit) return;
        trouble();
        draw(answer);
      } catch (e) {
        if (mine !== visit) return;
        clear();
        trouble(e.message);
      }
    }
    timer = setTimeout(look, every(), mine);
  }
  function leave() {
    clearTimeout(timer);
    visit++;
  }
  // enter returns a function that tells whether the page is still shown.
  function enter() {
    leave();
    const mine = visit;
    look(mine);
    return () => mine === visit;
  }
  return { enter, leave };
}
