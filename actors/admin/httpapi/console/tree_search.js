// The search box. Its results take the place of the tree until they are closed.
import { explain } from './dialog.js';
import { inputByID, setText } from './dom.js';
import { byID, element, number, say, stored, treeHash } from './page.js';
import { decodeName, isWithin, lineage, typedPath } from './paths.js';
import { search } from './tree_api.js';

/** @import { Match, Totals } from './tree_api.js' */
/** @typedef {{controller: AbortController, root: string, totals: Totals, end: string, error: string}} Search */

/** @type {Search | null} */
let current = null;
let suggestedRoot = '';
let hasSearched = false;

const results = byID('search-results');

/**
 * suggestRoot makes the first search begin at a znode. Afterwards it only widens the search to include the znode: browsing,
 * or looking at a result, must not make a second search cover less than the first.
 * @param {string} path
 */
export function suggestRoot(path) {
  const field = inputByID('search-root');
  if (current || path === suggestedRoot || field === document.activeElement) return;
  suggestedRoot = path;
  field.value = hasSearched ? lineage(typedPath(field.value)).findLast((root) => isWithin(path, root)) ?? '/' : path;
}

/** @param {string} selected */
export function markResult(selected) {
  for (const link of results.querySelectorAll('a')) link.ariaCurrent = link.dataset.path === selected ? 'true' : null;
  drawStatus();
}

export function stopSearch() {
  if (!current || current.end) return;
  current.end = 'stopped';
  current.controller.abort();
  drawStatus();
}

export function closeSearch() {
  stopSearch();
  current = null;
  results.replaceChildren();
  drawStatus();
}

function drawStatus() {
  byID('search').hidden = !current;
  byID('browser').hidden = Boolean(current);
  if (!current) return;
  const { totals, end, error, root } = current;
  if (end && document.activeElement === byID('search-stop')) byID('search-close').focus();
  byID('search-stop').hidden = Boolean(end);
  byID('search-state').className = !end || end === 'complete' ? '' : 'warn';
  setText(byID('search-state'), say(`search ${end || 'running'}`, end === 'match_limit' ? number(totals.matches) : error || root));
  setText(byID('search-totals'), say('searchTotals', number(results.childElementCount), number(totals.searched)));
  setText(byID('search-unreadable'), totals.unreadable ? say('searchUnreadable', number(totals.unreadable)) : '');
}

/** @type {(text: string, wanted: string) => HTMLElement} */
function highlight(text, wanted) {
  const parts = text.split(new RegExp(`(${wanted.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&')})`, 'i'));
  const e = stored('');
  e.append(...parts.map((part, i) => (i % 2 ? element('mark', null, part) : part)));
  return e;
}

/** @type {(match: Match, wanted: string) => HTMLElement} */
function drawMatch({ path, excerpt }, wanted) {
  const link = element('a', { href: treeHash(path), 'data-path': path, tabindex: results.firstChild ? '-1' : '0' },
    highlight(path.split('/').map(decodeName).join('/'), wanted));
  if (excerpt) link.append(element('small', null, highlight(excerpt, wanted)));
  return element('li', null, link);
}

async function startSearch() {
  closeSearch();
  const wanted = { path: typedPath(inputByID('search-root').value), text: inputByID('search-text').value, by: inputByID('search-by').value };
  /** @type {Search} */
  const mine = { controller: new AbortController(), root: wanted.path, totals: { searched: 0, matches: 0, unreadable: 0 }, end: '', error: '' };
  current = mine;
  hasSearched = true;
  drawStatus();
  try {
    for await (const event of search(wanted, mine.controller.signal)) {
      if (mine.end) return;
      if (event.match) results.append(drawMatch(event.match, wanted.text));
      mine.totals = event.totals ?? mine.totals;
      mine.end = event.end ?? '';
      mine.error = event.error ?? '';
      drawStatus();
    }
    if (!mine.end) throw new Error(say('gone'));
  } catch (e) {
    if (mine.end) return; // the user has stopped it
    mine.end = 'failed';
    mine.error = explain(e);
    drawStatus();
  }
}

byID('search-form').addEventListener('submit', (event) => {
  event.preventDefault();
  startSearch();
});
byID('search-stop').addEventListener('click', stopSearch);
results.addEventListener('keydown', (event) => {
  const links = [...results.querySelectorAll('a')];
  const at = links.findIndex((link) => link === event.target);
  const next = links[{ ArrowDown: at + 1, ArrowUp: at - 1, Home: 0, End: links.length - 1 }[event.key] ?? -1];
  if (!next) return;
  event.preventDefault();
  for (const link of links) link.tabIndex = link === next ? 0 : -1;
  next.focus();
});
