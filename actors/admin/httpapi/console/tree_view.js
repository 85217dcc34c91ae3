// The left pane of the Tree page. Only the rows in sight are in the document, so 100,000 children cost no more than 100. The
// focus stays on the tree itself, because a row may leave the document at any time.
import { decodedMark, redraw, znodeName } from './dom.js';
import { byID, bytes, element, number, say, treeHash } from './page.js';
import { decodeName, isWithin, lineage, nameOf, parentOf } from './paths.js';

/** @import { Summary } from './tree_api.js' */
/** @import { Row, TreeModel } from './tree_model.js' */

/**
 * @typedef {object} Listener
 * @property {(path: string) => void} onSelect
 * @property {() => void} onNeedsData is called when other rows have come into sight
 * @property {(path: string) => string} badgeOf returns the word for a znode's badge, or ''
 */

const overscan = 10; // rows that are drawn above and below those in sight
const scrollPause = 60; // milliseconds after scrolling until the new rows are described

/** @param {Omit<Summary, 'name'>} summary */
export function summaryText(summary) {
  if (!summary.kind) return say('unreadable');
  const kind = summary.kind === 'persistent' ? '' : say(`znode ${summary.kind}`);
  const size = summary.data_length ? bytes(summary.data_length) : '';
  return [kind, summary.num_children ? `(${number(summary.num_children)})` : size].filter(Boolean).join(' ');
}

export class TreeView {
  /** @type {Row[]} */
  rows = [];

  /** @type {Map<string, HTMLElement>} */
  drawn = new Map();

  cursor = 0; // the row that the keyboard is on
  top = 0; // the scroll position, in rows; a hidden element forgets its own
  viewport = byID('znodes');
  canvas = byID('tree-rows');

  /**
   * @param {TreeModel} model
   * @param {Listener} listener
   */
  constructor(model, listener) {
    this.model = model;
    this.listener = listener;
    let timer = 0;
    this.viewport.addEventListener('scroll', () => {
      if (this.viewport.clientHeight) this.top = this.viewport.scrollTop / this.rowHeight();
      this.draw();
      clearTimeout(timer);
      timer = setTimeout(listener.onNeedsData, scrollPause);
    });
    this.viewport.addEventListener('keydown', (event) => this.onKey(event));
    this.viewport.addEventListener('click', (event) => this.onClick(event));
    this.canvas.addEventListener('focusin', () => this.viewport.focus({ preventScroll: true }));
    new ResizeObserver(() => this.scrollTo(this.top)).observe(this.viewport);
  }

  rowHeight() {
    return parseFloat(getComputedStyle(this.viewport).lineHeight);
  }

  pageRows() {
    return this.viewport.clientHeight / this.rowHeight();
  }

  firstDrawn() {
    return Math.max(Math.floor(this.top) - overscan, 0);
  }

  visibleRows() {
    return this.rows.slice(this.firstDrawn(), Math.ceil(this.top + this.pageRows()) + overscan);
  }

  /** @param {string} path */
  indexOf(path) {
    return this.rows.findIndex((row) => row.path === path);
  }

  /** rebuild takes new rows from the model. What is in sight stays in place, even if rows above it have come or gone. */
  rebuild() {
    const first = Math.floor(this.top);
    const inSight = new Map(this.rows.slice(first, first + this.pageRows() + 1).map((row, i) => [row.path, first + i]));
    const cursorPath = this.rows[this.cursor]?.path;
    this.rows = this.model.rows();
    const kept = this.indexOf(cursorPath);
    this.cursor = kept < 0 ? Math.min(this.cursor, this.rows.length - 1) : kept;
    const anchor = this.rows.findIndex((row) => inSight.has(row.path));
    const shift = anchor - (inSight.get(this.rows[anchor]?.path) ?? anchor);
    this.canvas.style.setProperty('--rows', String(this.rows.length));
    this.scrollTo(this.top + shift);
  }

  /** @param {number} top */
  scrollTo(top) {
    this.top = Math.max(Math.min(top, this.rows.length - this.pageRows()), 0);
    const pixels = this.top * this.rowHeight();
    if (Math.abs(this.viewport.scrollTop - pixels) >= 1) this.viewport.scrollTop = pixels; // setting it ends a smooth scroll
    this.draw();
  }

  /**
   * reveal moves the cursor to a znode or, if it has no row, to its nearest ancestor.
   * @param {string} path
   */
  reveal(path) {
    this.cursor = Math.max(...lineage(path).map((p) => this.indexOf(p)));
    const isInSight = this.cursor + 1 > this.top && this.cursor < this.top + this.pageRows();
    this.scrollTo(isInSight ? this.top : this.cursor - Math.floor(this.pageRows() / 3));
  }

  /**
   * revealChildren scrolls if the znode at the cursor has just been opened at the lower edge, where its children cannot be seen.
   * @param {string[]} opened
   */
  revealChildren(opened) {
    const parent = this.rows[this.cursor];
    const rowsBelow = this.top + this.pageRows() - this.cursor - 1;
    if (!opened.includes(parent.path) || rowsBelow < -1 || rowsBelow > this.pageRows() / 4) return;
    const wanted = this.rows.slice(this.cursor + 1, this.cursor + this.pageRows() - 2).filter((row) => isWithin(row.path, parent.path));
    this.scrollTo(this.top + Math.max(wanted.length - rowsBelow, 0));
  }

  /** @param {number} index */
  moveCursor(index) {
    this.cursor = Math.max(Math.min(index, this.rows.length - 1), 0);
    this.scrollTo(Math.min(Math.max(this.top, this.cursor + 1 - this.pageRows()), this.cursor));
  }

  /** draw keeps the elements of the rows that stay, so that an update does not swallow a click. */
  draw() {
    const visible = this.visibleRows();
    const before = this.drawn;
    this.drawn = new Map();
    const paths = new Set(visible.map((row) => row.path));
    for (const [path, e] of before) {
      if (!paths.has(path)) e.remove();
    }
    visible.forEach((row, i) => {
      const e = before.get(row.path) ?? element('a', { role: 'treeitem', tabindex: '-1', ...(row.note ? {} : { href: treeHash(row.path), 'data-path': row.path }) });
      this.drawn.set(row.path, e);
      this.drawRow(e, row, this.firstDrawn() + i);
      if (this.canvas.children[i] !== e) this.canvas.insertBefore(e, this.canvas.children[i] ?? null);
    });
    this.viewport.setAttribute('aria-activedescendant', this.drawn.get(this.rows[this.cursor]?.path)?.id ?? '');
  }

  /** @type {(e: HTMLElement, row: Row, index: number) => void} */
  drawRow(e, { path, depth, position, siblings, note }, index) {
    e.id = `tree-row-${index}`;
    e.style.setProperty('--index', String(index));
    e.style.setProperty('--depth', String(depth));
    e.classList.toggle('cursor', index === this.cursor);
    e.ariaLevel = String(depth + 1);
    e.ariaPosInSet = String(position);
    e.ariaSetSize = String(siblings);
    e.ariaSelected = String(path === this.model.selected);
    e.ariaExpanded = this.model.hasChildren(path) ? String(this.model.branches.has(path)) : null;
    const name = note ? say(note.word, number(note.count)) : decodeName(nameOf(path)) || '/';
    const badge = this.listener.badgeOf(path);
    const facts = this.factsOf(path);
    e.title = name;
    redraw(e, [name, badge, facts], () => [
      element('span', { class: 'twisty', 'aria-hidden': 'true' }),
      ...decodedMark(nameOf(path)),
      znodeName(name),
      ...(badge ? [element('span', { class: `badge ${badge}` }, say(badge))] : []),
      element('span', { class: 'details' }, facts),
    ]);
  }

  /** @param {string} path */
  factsOf(path) {
    const branch = this.model.branches.get(path);
    const summary = this.model.summaries.get(path);
    if (branch?.state === 'unreadable') return say('unreadable');
    if (branch?.stamp && this.model.filterOf(path)) return say('matchingCount', number(branch.matching));
    return summary ? summaryText(summary) : '';
  }

  /** @param {string} path */
  toggle(path) {
    if (this.model.branches.has(path)) this.model.collapse(path);
    else this.model.expand(path);
    this.rebuild();
    this.listener.onNeedsData();
  }

  /** @param {MouseEvent} event */
  onClick(event) {
    const target = /** @type {HTMLElement} */ (event.target);
    const path = target.closest('a')?.dataset.path;
    if (!path || event.ctrlKey || event.metaKey || event.shiftKey) return; // the browser opens the link elsewhere
    event.preventDefault();
    this.cursor = this.indexOf(path);
    if (target.matches('.twisty') && this.model.hasChildren(path)) this.toggle(path);
    else this.listener.onSelect(path);
  }

  /** @param {KeyboardEvent} event */
  onKey(event) {
    const row = this.rows[this.cursor];
    if (!row || event.altKey || event.ctrlKey || event.metaKey) return;
    const { path } = row;
    const hasVisibleChildren = this.rows[this.cursor + 1]?.depth > row.depth;
    const page = Math.floor(this.pageRows()) - 1;
    const select = () => row.note || this.listener.onSelect(path);
    /** @type {Record<string, () => unknown>} */
    const actions = {
      ArrowDown: () => this.moveCursor(this.cursor + 1),
      ArrowUp: () => this.moveCursor(this.cursor - 1),
      PageDown: () => this.moveCursor(this.cursor + page),
      PageUp: () => this.moveCursor(this.cursor - page),
      Home: () => this.moveCursor(0),
      End: () => this.moveCursor(this.rows.length - 1),
      ArrowRight: () => {
        if (hasVisibleChildren) this.moveCursor(this.cursor + 1);
        else if (!row.note && !this.model.branches.has(path)) this.toggle(path);
      },
      ArrowLeft: () => {
        if (this.model.hasChildren(path) && this.model.branches.has(path)) this.toggle(path);
        else this.moveCursor(this.indexOf(parentOf(path)));
      },
      Enter: select,
      ' ': select,
    };
    if (!Object.hasOwn(actions, event.key)) return;
    event.preventDefault();
    actions[event.key]();
  }
}
