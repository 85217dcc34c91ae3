// The Tree page. Its address is #tree/PATH?filter=TEXT&in=PARENT: PATH is selected, and the children of PARENT, which is PATH by
// default, are filtered.
import { inputByID, setText } from './dom.js';
import { editors } from './editor.js';
import { Feed } from './feed.js';
import { currentLogin, forLogin, logins } from './login.js';
import { byID, place, say, treeHash } from './page.js';
import { decodeName, isWithin, nameOf, parentOf, typedPath } from './paths.js';
import { explain, isDenied, loginIsKnown, Refused } from './requests.js';
import { edits, listChildren, readZnode } from './tree_api.js';
import { TreeModel } from './tree_model.js';
import { closeSearch, leaveSearch, markResult, suggestRoot } from './tree_search.js';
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
let typingTimer = 0;

function forgetTree() {
  model.forget();
  view.rebuild();
}

const treeFeed = new Feed({
  async ask() {
    const requests = model.requests(view.visibleRows());
    const listings = await listChildren(requests).catch((e) => {
      if (isDenied(e)) return null; // the other pane says what to do about it
      throw e;
    });
    return { requests, listings };
  },
  draw({ requests, listings }) {
    if (!listings) {
      forgetTree();
      return;
    }
    const changes = listings.filter((listing, i) => model.apply(requests[i], listing));
    drawTree(changes.length > 0);
    view.revealChildren(requests.filter((request) => !request.stamp).map((request) => request.path));
  },
  clear: forgetTree,
  regions: ['znodes'],
  pause: pollPause,
  isCostly: true,
  needsLeader: true,
});

/** @param {Refused} refusal */
function refusalText(refusal) {
  if (isDenied(refusal)) return ''; // a calmer sentence says what to do
  if (refusal.status === 404) return say('noZnode', model.selected);
  return refusal.status === 400 ? say('why path') : explain(refusal);
}

/** @typedef {{content?: import('./znode_pane.js').Content, refusal?: Refused}} PaneAnswer */

/** @param {PaneAnswer} answer */
function drawPane({ content, refusal }) {
  setText(byID('znode-failure'), refusal ? refusalText(refusal) : '');
  setText(byID('may-not'), say(forLogin('mayNot')));
  byID('may-not').hidden = !isDenied(refusal);
  byID('watchers-section').hidden = isDenied(refusal);
  drawZnode(model.selected, content ?? null);
  setCurrentInPane(true);
  view.draw();
}

/** @returns {Promise<PaneAnswer>} */
async function askPane() {
  try {
    return { content: await withValue(await readZnode(model.selected)) };
  } catch (e) {
    if (e instanceof Refused && e.status >= 400 && e.status < 500) return { refusal: e };
    if (byID('znode').classList.contains('stale')) znodeFeed.forget(); // it shows another znode than the selected one
    throw e;
  }
}

const znodeFeed = new Feed({
  ask: askPane,
  draw: drawPane,
  clear: () => drawPane({}),
  regions: ['znode-body'],
  pause: pollPause,
  isCostly: true,
  needsLeader: true,
});

/** @param {boolean} is */
function setCurrentInPane(is) {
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
  if (isShown && znodeFeed.isRunning) treeFeed.start();
}

/** refresh reads the tree again or, if the server would refuse that, shows why instead of the panes. */
async function refresh() {
  await loginIsKnown;
  if (!isShown) return;
  const { user, required, browsing_off: isOff } = currentLogin();
  const isClosed = Boolean(isOff || (required && !user));
  byID('tree-closed').hidden = !isClosed;
  byID('log-in-first').hidden = Boolean(isOff);
  setText(byID('tree-closed-why'), say(isOff ? 'why off' : 'logInFirst'));
  for (const id of ['tree-bar', 'panes']) byID(id).hidden = isClosed;
  if (isClosed) {
    stopFeeds();
    return;
  }
  treeFeed.start();
  znodeFeed.start();
  followWatchers(model.selected);
}

function stopFeeds() {
  treeFeed.stop();
  znodeFeed.stop();
  stopWatchers();
  leaveSearch();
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
  // A new language must not move the tree.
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
  stopFeeds();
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
  treeFeed.stop();
  clearTimeout(typingTimer);
  typingTimer = setTimeout(refreshTree, typingPause);
});
byID('search-close').addEventListener('click', () => {
  closeSearch();
  view.reveal(model.selected);
  byID('znodes').focus();
});
edits.addEventListener('saved', refresh);
logins.addEventListener('change', () => {
  toReveal = model.selected;
  refresh();
});
