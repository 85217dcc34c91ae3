// The search box. Its results take the place of the tree until they are closed.
import { decodedMark, inputByID, setText } from './dom.js';
import { Feed } from './feed.js';
import { currentLogin, logins } from './login.js';
import { byID, element, moment, number, say, stored, treeHash } from './page.js';
import { childOf, decodeName, isWithin, lineage, nameOf, parentOf, typedPath } from './paths.js';
import { explain, Refused } from './requests.js';
import { askedNames, edits, listChildren, search } from './tree_api.js';

/** @import { Match, Totals } from './tree_api.js' */
/** @typedef {{controller: AbortController, root: string, at: number, found: number, totals: Totals, end: string, error: string}} Search */

/** @type {Search | null} */
let current = null;
let suggestedRoot = '';
let hasSearched = false;

const results = byID('search-results');

/** @typedef {'readable' | 'unreadable' | 'gone'} Access A znode is gone if it is deleted, or not even its name may be seen. */

/** @type {(path: string, summarize?: string[]) => import('./tree_api.js').ListingRequest} */
const withoutNames = (path, summarize = []) => ({ path, filter: '', stamp: '', omit_names: true, summarize });

/** checkAccess returns what the user can still see of each result. */
async function checkAccess() {
  const links = [...results.querySelectorAll('a')];
  const paths = links.map((link) => link.dataset.path ?? '');
  const children = paths.filter((path) => path !== '/');
  const parents = [...new Set(children.map(parentOf))].map((parent) => withoutNames(parent, children.filter((path) => parentOf(path) === parent).map(nameOf)));
  /** @type {Map<string, Access>} */
  const access = new Map();
  const unlistable = new Set();
  (await listChildren(parents)).forEach(({ state, summaries = [] }, i) => {
    const { path, summarize } = parents[i];
    if (state === 'unreadable') unlistable.add(path);
    else askedNames(summarize).forEach((name) => access.set(childOf(path, name), 'gone'));
    for (const { name, kind } of summaries) access.set(childOf(path, name), kind ? 'readable' : 'unreadable');
  });
  const others = paths.filter((path) => !access.has(path)); // a znode may be readable below a parent that is not
  (await listChildren(others.map((path) => withoutNames(path)))).forEach(({ state }, i) => {
    const isGone = state === 'missing' || (state === 'unreadable' && unlistable.has(parentOf(others[i])));
    if (isGone) access.set(others[i], 'gone');
    else access.set(others[i], state === 'unreadable' ? state : 'readable');
  });
  return links.map((link, i) => ({ link, access: access.get(paths[i]) }));
}

/** @param {{link: HTMLElement, access?: Access}} result */
function applyAccess({ link, access }) {
  const mark = link.querySelector('.unreadable');
  if (access === 'gone') {
    link.parentElement?.remove();
  } else if (access === 'readable') {
    mark?.remove();
  } else if (!mark) {
    link.querySelector('small')?.remove();
    link.append(element('small', { class: 'unreadable', 'data-word': 'unreadable' }, say('unreadable')));
  }
}

const pruning = new Feed({
  ask: checkAccess,
  draw(all) {
    all.forEach(applyAccess);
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
  const { totals, end, error, root, at, found } = current;
  if (end && document.activeElement === byID('search-stop')) byID('search-close').focus();
  byID('search-stop').hidden = Boolean(end);
  byID('search-state').className = !end || end === 'complete' ? '' : 'warn';
  setText(byID('search-state'), say(`search ${end || 'running'}`, end === 'match_limit' ? number(totals.matches) : error || root));
  const removed = found > results.childElementCount ? ` ${say('searchRemoved', number(found - results.childElementCount))}` : '';
  setText(byID('search-totals'), say('searchTotals', number(found), number(totals.searched), moment(at)) + removed);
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
  const names = path.split('/').slice(1).flatMap((name) => [stored('/'), ...decodedMark(name), highlight(decodeName(name), wanted)]);
  const link = element('a', { href: treeHash(path), title: path, 'data-path': path, tabindex: results.firstChild ? '-1' : '0' }, ...names);
  if (excerpt) link.append(element('small', null, highlight(excerpt, wanted)));
  return element('li', null, link);
}

async function startSearch() {
  closeSearch();
  const wanted = { path: typedPath(inputByID('search-root').value), text: inputByID('search-text').value, by: inputByID('search-by').value };
  /** @type {Search} */
  const mine = { controller: new AbortController(), root: wanted.path, at: Date.now(), found: 0, totals: { searched: 0, matches: 0, unreadable: 0 }, end: '', error: '' };
  current = mine;
  hasSearched = true;
  pruning.start();
  drawStatus();
  try {
    for await (const event of search(wanted, mine.controller.signal)) {
      if (mine.end) return;
      if (event.match) {
        results.append(drawMatch(event.match, wanted.text));
        mine.found++;
      }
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
