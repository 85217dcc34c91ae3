// The Tree page. Its address is #tree/PATH?filter=TEXT&in=PARENT: PATH is selected, and the children of PARENT, which is PATH by
// default, are filtered.
import { explain, openDialog } from './dialog.js';
import { inputByID, poller, setText } from './dom.js';
import { editors, hasUnsavedEdits } from './editor.js';
import { forLogin, logIn, logins, logOut } from './login.js';
import { byID, place, Refused, say, treeHash, trouble } from './page.js';
import { decodeName, isWithin, nameOf, parentOf, typedPath } from './paths.js';
import { edits, listChildren, readZnode } from './tree_api.js';
import { TreeModel } from './tree_model.js';
import { closeSearch, markResult, stopSearch, suggestRoot } from './tree_search.js';
import { TreeView } from './tree_view.js';
import { followWatchers, stopWatchers } from './watches.js';
import { drawZnode, holdsShownLock, withValue } from './znode_pane.js';

/** @import { Filter } from './tree_model.js' */

const pollPause = 1000; // milliseconds
const typingPause = 150; // milliseconds after the last key until the filter is applied

const filterField = inputByID('children-filter');
const model = new TreeModel();
const view = new TreeView(model, { onSelect: select, onNeedsData: refreshTree, badgeOf });

let isShown = false;
let toReveal = ''; // the znode to scroll to once its ancestors are listed
let isCurrentInPane = false; // the right pane shows the selected znode, as the current user may see it
let typingTimer = 0;

/** @param {unknown} e */
const isDenied = (e) => e instanceof Refused && (e.status === 401 || e.status === 403);

const treePolling = poller(pollPause, async (isCurrent) => {
  const requests = model.requests(view.visibleRows());
  try {
    const listings = await listChildren(requests);
    if (!isCurrent()) return false;
    trouble();
    const changes = listings.filter((listing, i) => model.apply(requests[i], listing));
    drawTree(changes.length > 0);
    view.revealChildren(requests.filter((request) => !request.stamp).map((request) => request.path));
    return true;
  } catch (e) {
    if (!isCurrent()) return false;
    trouble(isDenied(e) ? '' : explain(e)); // the other pane says what to do about a denial
    if (!isDenied(e)) return true;
    model.forget();
    view.rebuild();
    return false;
  }
});

const znodePolling = poller(pollPause, async (isCurrent) => {
  let content = null;
  let failure;
  try {
    content = await withValue(await readZnode(model.selected));
  } catch (e) {
    failure = e;
  }
  if (!isCurrent()) return false;
  setText(byID('znode-failure'), failure ? explain(failure) : '');
  setText(byID('may-not'), say(forLogin('mayNot')));
  byID('may-not').hidden = !isDenied(failure);
  byID('watchers-section').hidden = isDenied(failure);
  const isTransient = failure && !(failure instanceof Refused && failure.status >= 400 && failure.status < 500);
  if (!isTransient || !isCurrentInPane) drawZnode(model.selected, content); // otherwise the value keeps its scroll position
  setCurrentInPane(true);
  view.draw();
  return true;
});

/** @param {boolean} is */
function setCurrentInPane(is) {
  isCurrentInPane = is;
  byID('znode').classList.toggle('stale', !is);
  byID('znode-tools').inert = !is; // Delete must not act on the znode that was selected before
}

/** @param {boolean} rowsHaveChanged */
function drawTree(rowsHaveChanged) {
  if (rowsHaveChanged) view.rebuild();
  if (toReveal) view.reveal(toReveal);
  toReveal = '';
  view.draw();
  drawScope();
}

function drawScope() {
  filterField.placeholder = say('filterChildrenOf', decodeName(nameOf(filteredParent())) || '/');
  suggestRoot(selectedBranch());
}

/** selectedBranch returns the selected znode or, for a leaf, its parent. */
const selectedBranch = () => (model.hasChildren(model.selected) ? model.selected : parentOf(model.selected));

const filteredParent = () => (model.filter.text ? model.filter.parent : selectedBranch());

/** @param {string} path */
function badgeOf(path) {
  if (editors.get(path)?.isModified()) return 'unsaved';
  return holdsShownLock(path) ? 'holds' : '';
}

function refreshTree() {
  if (isShown) treePolling.restart();
}

function refresh() {
  if (!isShown) return;
  treePolling.restart();
  znodePolling.restart();
  followWatchers(model.selected);
}

/** @type {(path: string, filter: Filter) => string} */
function addressOf(path, { parent, text }) {
  if (!text || !isWithin(path, parent)) return treeHash(path);
  return `${treeHash(path)}?${new URLSearchParams({ filter: text, ...(parent === path ? {} : { in: parent }) })}`;
}

/** @param {string} address */
function navigate(address) {
  if (address !== location.hash) history.pushState(null, '', address);
  enter();
}

/** @param {string} path */
function select(path) {
  navigate(addressOf(path, model.filter));
}

export function enter() {
  const { path, parameters } = place();
  const filter = { parent: parameters.get('in') ?? path, text: parameters.get('filter') ?? '' };
  // A new language, or the end of an outage, must not move the tree.
  if (!isShown || path !== model.selected) toReveal = path;
  if (path !== model.selected) setCurrentInPane(false);
  isShown = true;
  model.select(path);
  model.setFilter(filter);
  inputByID('path').value = path;
  filterField.value = filter.text;
  view.rebuild();
  if (view.indexOf(toReveal) >= 0 && model.stale().every((p) => p === path)) drawTree(false);
  markResult(path);
  refresh();
}

export function leave() {
  isShown = false;
  treePolling.stop();
  znodePolling.stop();
  stopWatchers();
  stopSearch();
}

async function discardEditsAndLogOut() {
  await logOut();
  for (const editor of editors.values()) editor.close();
}

byID('path-form').addEventListener('submit', (event) => {
  event.preventDefault();
  closeSearch();
  toReveal = typedPath(inputByID('path').value);
  navigate(treeHash(toReveal));
});
filterField.addEventListener('input', () => {
  model.setFilter({ parent: filteredParent(), text: filterField.value });
  model.select(model.selected); // expands the parent, if the user has collapsed it
  toReveal = filterField.value ? model.filter.parent : model.selected;
  history.replaceState(null, '', addressOf(model.selected, model.filter));
  treePolling.stop();
  clearTimeout(typingTimer);
  typingTimer = setTimeout(refreshTree, typingPause);
});
byID('search-close').addEventListener('click', () => {
  closeSearch();
  view.reveal(model.selected);
  byID('znodes').focus();
});
byID('log-in').addEventListener('click', () => logIn(model.selected));
byID('log-out').addEventListener('click', () => {
  if (hasUnsavedEdits()) openDialog({ title: say('sureDiscard'), action: say('logOut'), dangerous: true, act: discardEditsAndLogOut });
  else discardEditsAndLogOut().then(() => byID('log-in').focus(), (e) => trouble(explain(e)));
});
edits.addEventListener('saved', refresh);
logins.addEventListener('change', () => {
  setCurrentInPane(false);
  closeSearch();
  model.forget();
  refresh();
});
