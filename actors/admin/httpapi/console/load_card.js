// A card of the Load page: the first rows of a ranking, or on request all its rows and columns.
import { redraw, setText } from './dom.js';
import { byID, element, say } from './page.js';

/**
 * @template Row
 * @typedef {{word: string, cell: (row: Row) => Node | string, isDetail?: boolean}} Column
 */

const narrow = matchMedia('(max-width: 47.99rem)');

/** @template Row */
export class Card {
  /**
   * @param {string} id of the table
   * @param {string} title a word
   * @param {Column<Row>[]} columns
   * @param {() => void} onToggle
   */
  constructor(id, title, columns, onToggle) {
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
    byID('cards').append(this.element);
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
    redraw(this.table, [shown, isExpanded], () => [
      element('thead', null, element('tr', null, ...columns.map(({ word }) => element('th', { scope: 'col' }, say(word))))),
      element('tbody', null, ...shown.map((row) => element('tr', null, ...columns.map(({ cell }) => element('td', null, cell(row)))))),
    ]);
  }
}
