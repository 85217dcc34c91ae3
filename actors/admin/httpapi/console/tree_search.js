// The search box. Its results take the place of the tree until they are closed.
import { inputByID, setText } from './dom.js';
import { Feed } from './feed.js';
import { currentLogin, logins } from './login.js';
import { byID, element, moment, number, say, stored, treeHash } from './page.js';
import { childOf, decodeName, isWithin, lineage, nameOf, parentOf, typedPath } from './paths.js';
import { explain, Refused } from './requests.js';
import { askedNames, edits, listChildren, search } from './tree_api.js';

/** @import { Match, Totals } from './tree_api.js' */
/** @typedef {{controller: AbortController, root: string, at: number, totals: Totals, end: string, error: string}} Search */

/** @type {Search | null} */
let current = null;
let suggestedRoot = '';
let hasSearched = false;

const results = byID('search-results');

/** vanished returns the results that have been deleted since the search, or that the user may no longer read. */
async function vanished() {
  const links = [...results.querySelectorAll('a')].filter((link) => link.dataset.path !== '/');
  const paths = links.map((link) => link.dataset.path ?? '');
  const requests = [...new Set(paths.map(parentOf))].map((parent) => (
    { path: parent, filter: '', stamp: '', omit_names: true, summarize: paths.filter((path) => parentOf(path) === parent).map(nameOf) }));
  const listings = await listChildren(requests);
  const gone = new Set(requests.flatMap(({ path, summarize }, i) => {
    const { state, summaries = [] } = listings[i];
    const readable = new Set(summaries.filter((summary) => summary.kind).map((summary) => summary.name));
    return state === 'unreadable' ? [] : askedNames(summarize).filter((name) => !readable.has(name)).map((name) => childOf(path, name));
  }));
  return links.filter((_, i) => gone.has(paths[i]));
}

const pruning = new Feed({
  ask: vanished,
  draw(links) {
    for (const link of links) link.parentElement?.remove();
    const first = results.querySelector('a');
    if (first && !results.querySelector('[tabindex="0"]')) first.tabIndex = 0;
    drawStatus();
  },
  clear: closeSearch,
  regions: ['search-results'],
  pause: 2000,
  isCostly: true,
  needsLeader: true,
});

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
  if (current && !pruning.isRunning) pruning.start();
}

export function leaveSearch() {
  stopSearch();
  pruning.stop();
}

function stopSearch() {
  if (!current || current.end) return;
  current.end = 'stopped';
  current.controller.abort();
  drawStatus();
}

export function closeSearch() {
  leaveSearch();
  current = null;
  results.replaceChildren();
  for (const id of ['search-state', 'search-totals', 'search-unreadable']) byID(id).replaceChildren();
  drawStatus();
}

function drawStatus() {
  byID('search').hidden = !current;
  byID('browser').hidden = Boolean(current);
  if (!current) return;
  const { totals, end, error, root, at } = current;
  if (end && document.activeElement === byID('search-stop')) byID('search-close').focus();
  byID('search-stop').hidden = Boolean(end);
  byID('search-state').className = !end || end === 'complete' ? '' : 'warn';
  setText(byID('search-state'), say(`search ${end || 'running'}`, end === 'match_limit' ? number(totals.matches) : error || root));
  setText(byID('search-totals'), say('searchTotals', number(results.childElementCount), number(totals.searched), moment(at)));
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
  const mine = { controller: new AbortController(), root: wanted.path, at: Date.now(), totals: { searched: 0, matches: 0, unreadable: 0 }, end: '', error: '' };
  current = mine;
  hasSearched = true;
  pruning.start();
  drawStatus();
  try {
    for await (const event of search(wanted, mine.controller.signal)) {
      if (mine.end) return;
      if (event.match) results.append(drawMatch(event.match, wanted.text));
      mine.totals = event.totals ?? mine.totals;
      mine.end = event.end ?? '';
      mine.error = mine.end === 'failed' ? say(currentLogin().missing_schemes ? 'why scheme' : 'why away') : '';
      drawStatus();
    }
    if (!mine.end) throw new Error(say('gone'));
  } catch (e) {
    if (mine.end) return; // the user has stopped it
    mine.end = 'failed';
    mine.error = e instanceof Refused ? explain(e) : say('gone');
    drawStatus();
  }
}

byID('search-form').addEventListener('submit', (event) => {
  event.preventDefault();
  startSearch();
});
byID('search-stop').addEventListener('click', stopSearch);
edits.addEventListener('saved', () => pruning.isRunning && pruning.start());
logins.addEventListener('change', () => {
  inputByID('search-text').value = '';
  inputByID('search-root').value = '/';
  hasSearched = false;
});
results.addEventListener('keydown', (event) => {
  const links = [...results.querySelectorAll('a')];
  const at = links.findIndex((link) => link === event.target);
  const next = links[{ ArrowDown: at + 1, ArrowUp: at - 1, Home: 0, End: links.length - 1 }[event.key] ?? -1];
  if (!next) return;
  event.preventDefault();
  for (const link of links) link.tabIndex = link === next ? 0 : -1;
  next.focus();
});
