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
