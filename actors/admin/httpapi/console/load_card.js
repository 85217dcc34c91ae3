// A card of the Load page: the first rows of a ranking, or on request all its rows and columns.
import { patch, setText, shortened } from './dom.js';
import { forLogin } from './login.js';
import { bytes, element, number, say, stored, treeHash } from './page.js';

/**
 * @template Row
 * @typedef {{word: string, cell: (row: Row) => Node | string, isDetail?: boolean}} Column
 */

/**
 * @typedef {{path: string, subtree: boolean, requests_per_second: number, bytes_per_second: number, wait_seconds_per_second: number,
 *   watches: number}} PathUsage
 */

const narrow = matchMedia('(max-width: 47.99rem)');
const hiddenPaths = '(hidden)'; // the server's placeholder

/** @param {number | null} rate */
export const rateText = (rate) => (rate === null ? '–' : number(rate, rate < 10 ? 1 : 0));

/** @type {(path: string, suffix?: string) => HTMLElement} */
export function pathLink(path, suffix = '') {
  const text = suffix ? path.replace(/\/$/, '') + suffix : path;
  return element('a', { href: treeHash(path), title: text }, shortened(text, Math.max(path.lastIndexOf('/'), 0)));
}

/** @type {Column<PathUsage>[]} */
export const pathColumns = [
  { word: 'path', cell: (p) => (p.path.startsWith('/') ? pathLink(p.path, p.subtree ? '/*' : '') : stored(p.path)) },
  { word: 'requestRate', cell: (p) => rateText(p.requests_per_second) },
  { word: 'byteRate', cell: (p) => bytes(p.bytes_per_second) },
  { word: 'queued', cell: (p) => number(p.wait_seconds_per_second, 1), isDetail: true },
  { word: 'watchPaths', cell: (p) => number(p.watches) },
];

/** @param {PathUsage[]} shown */
export const pathNotes = (shown) => [shown.some((p) => p.path === hiddenPaths) && say(forLogin('hiddenPathsNote')), shown.some((p) => p.subtree) && say('starNote')];

/** @template Row */
export class Card {
  /**
   * @param {HTMLElement} parent
   * @param {string} id of the table
   * @param {string} title a word
   * @param {Column<Row>[]} columns
   * @param {() => void} onToggle
   */
  constructor(parent, id, title, columns, onToggle) {
    this.columns = columns;
    this.toggle = element('button', { type: 'button', id: `${id}-all`, 'data-word': 'showAll', 'aria-expanded': 'false', 'aria-describedby': `${id}-title` });
    this.table = element('table', { id });
    this.frame = element('div', { role: 'region', tabindex: '0', 'aria-labelledby': `${id}-title` }, this.table);
    this.note = element('p', { id: `${id}-note`, class: 'note' });
    this.element = element('div', { class: 'card' },
      element('div', { class: 'heading' }, element('h2', { id: `${id}-title`, 'data-word': title }), this.toggle), this.frame, this.note);
    this.toggle.addEventListener('click', () => {
      this.toggle.ariaExpanded = String(this.element.classList.toggle('expanded'));
      onToggle();
      this.toggle.scrollIntoView({ block: 'nearest' });
    });
    parent.append(this.element);
  }

  isExpanded() {
    return this.element.classList.contains('expanded');
  }

  /**
   * @param {Row[]} rows
   * @param {(shown: Row[]) => (string | false)[]} notes
   */
  draw(rows, notes) {
    const isExpanded = this.isExpanded();
    const shown = isExpanded ? rows : rows.slice(0, narrow.matches ? 3 : 5);
    const columns = this.columns.filter((column) => isExpanded || !column.isDetail);
    setText(this.toggle, say(isExpanded ? 'showLess' : 'showAll'));
    this.toggle.hidden = !rows.length && !isExpanded;
    this.frame.hidden = !rows.length;
    setText(this.note, notes(shown).filter(Boolean).join(' '));
    patch(this.table, [
      element('thead', null, element('tr', null, ...columns.map(({ word }) => element('th', { scope: 'col' }, say(word))))),
      element('tbody', null, ...shown.map((row) => element('tr', null, ...columns.map(({ cell }) => element('td', null, cell(row)))))),
    ]);
  }
}
