// The right pane of the Tree page: the selected znode, or its editor.
import { openACLForm } from './acl_form.js';
import { button, decodedMark, redraw, setText, znodeName } from './dom.js';
import { Editor, editors } from './editor.js';
import { currentLogin } from './login.js';
import { openCreator } from './new_child.js';
import { byID, bytes, chooseLanguage, definitions, element, moment, number, say, sessionName, stored, treeHash } from './page.js';
import { childOf, decodeName, isWithin, lineage, nameOf } from './paths.js';
import { openSubtreeRemover } from './subtree_dialog.js';
import { summaryText } from './tree_view.js';
import { decodeValue, firstLines, formatJSON, hexDump, isEditable, isJSON } from './value.js';
import { download, openRemover } from './znode_actions.js';

/** @import { Holder, Znode } from './tree_api.js' */
/** @import { Value } from './value.js' */
/** @typedef {{znode: Znode, value: Value}} Content */

const maxDrawnCharacters = 256 << 10; // laying out more would block the page at each change
const maxDrawnLines = 20000;
const maxDrawnBytes = 64 << 10; // of a hex dump

let path = '';
let chosenFormat = ''; // '' chooses by the data

/** @type {Content | null} */
let shown = null;

/**
 * withValue adds the decoded data to a znode.
 * @param {Znode} znode
 * @returns {Promise<Content>}
 */
export async function withValue(znode) {
  return { znode, value: shown?.znode.data === znode.data ? shown.value : await decodeValue(znode.data) };
}

/** @param {string} child */
export const holdsShownLock = (child) => Boolean(shown?.znode.holders?.some((holder) => childOf(path, holder.name) === child));

/**
 * drawZnode updates the parts of the pane that have changed.
 * @param {string} selected
 * @param {Content | null} content null if the znode cannot be read
 */
export function drawZnode(selected, content) {
  const isAnother = selected !== path;
  path = selected;
  shown = content;
  if (isAnother || !content) {
    chosenFormat = '';
    byID('tool-failure').textContent = '';
  }
  redraw(byID('crumbs'), path, crumbs);
  setText(byID('decoded-name'), decodeName(nameOf(path)) === nameOf(path) ? '' : decodeName(nameOf(path)));
  const editor = editors.get(path);
  if (isAnother) document.querySelector('.editor')?.remove();
  if (editor && !editor.element.isConnected) {
    byID('znode').append(editor.element);
    chooseLanguage(document.documentElement.lang); // it may have changed while the editor was out of the page
  }
  byID('znode-view').hidden = Boolean(editor);
  byID('znode-view').classList.toggle('absent', !content);
  const z = content?.znode;
  if (z) editor?.observe(z);
  const { user, missing_schemes: schemes } = currentLogin();
  setText(byID('log-in-hint'), schemes ? say('schemeToEdit', schemes.join(', ')) : say('logInToEdit'));
  byID('log-in-hint').hidden = Boolean(user && !schemes);
  redraw(byID('znode-tools'), [path, z?.kind, z?.may, Boolean(z?.stat.num_children)], () => (z ? tools(z) : []));
  redraw(byID('metadata'), [z?.kind, z?.stat, z?.holders], () => (z ? [metadata(z)] : []));
  redraw(byID('acl'), z?.acl, () => (z?.acl ?? []).map((a) => element('li', null, stored(`${a.scheme}:${a.id}:${a.perms}`))));
  const showsChildren = Boolean(z?.children.length && !z.stat.data_length && !z.data);
  byID('value').hidden = showsChildren;
  byID('children').hidden = !showsChildren;
  redraw(byID('children-list'), showsChildren && [path, z?.children, z?.child_details, z?.stat.num_children], () => (z && showsChildren ? childItems(z) : []));
  drawData();
  if (isAnother) ['data', 'children-list'].forEach((id) => byID(id).scrollTo(0, 0));
}

function crumbs() {
  const links = lineage(path).map((p) => element('a', { href: treeHash(p), title: nameOf(p) }, znodeName(nameOf(p) || '/')));
  links.at(-1)?.setAttribute('aria-current', 'page');
  return links;
}

/** @param {Znode} znode */
function childItems({ children, child_details: details, stat }) {
  const items = children.map((name, i) => element('li', null,
    element('a', { href: treeHash(childOf(path, name)), title: decodeName(name) },
      ...decodedMark(name), znodeName(decodeName(name)), element('span', { class: 'note' }, summaryText(details[i])))));
  const more = stat.num_children - children.length;
  return more > 0 ? [...items, element('li', { class: 'note' }, say('moreInTree', number(more)))] : items;
}

/**
 * tools returns buttons for what the user may do. They act on the latest version of the znode.
 * @param {Znode} znode
 */
function tools({ may, kind, stat }) {
  const isSystem = isWithin(path, '/zookeeper');
  const all = [
    { word: 'edit', id: 'edit', allowed: may?.includes('write'), act: openEditor },
    { word: 'editACL', id: 'edit-acl', allowed: may?.includes('admin'), act: openACLForm },
    { word: 'newChild', id: 'create', allowed: may?.includes('create') && kind !== 'ephemeral', act: openCreator },
    { word: 'delete', id: 'delete', allowed: may?.includes('delete') && !stat.num_children, act: openRemover },
    { word: 'deleteSubtree', id: 'delete-subtree', allowed: may?.includes('delete') && stat.num_children > 0 && !isSystem, act: openSubtreeRemover },
    { word: 'exportSubtree', id: 'export', allowed: !isSystem, act: download },
  ];
  return all.filter((tool) => tool.allowed).map(({ word, id, act }) => button(word, () => shown && act(shown.znode), { id }));
}

function openEditor() {
  if (!shown) return;
  if (!isEditable(shown.value)) {
    setText(byID('tool-failure'), say('tooManyLines'));
    return;
  }
  const editor = new Editor(shown.znode, shown.value, () => {
    drawZnode(path, shown);
    document.getElementById('edit')?.focus();
  });
  editors.set(path, editor);
  drawZnode(path, shown);
  editor.area.focus();
}

/** @param {Znode} znode */
function metadata({ kind, stat, holders }) {
  /** @type {(time: number, zxid: string) => (Node | string)[]} */
  const when = (time, zxid) => [moment(time), element('div', { class: 'note' }, `zxid ${zxid}`)];
  const owner = sessionName(stat.ephemeral_owner);
  return definitions([
    [say('znodeKind'), say(`znode ${kind}`)],
    ...(kind === 'ephemeral' ? [[say('znodeOwner'), element('a', { href: `#sessions/${owner}` }, owner)]] : []),
    ...(holders ? [[say('holder'), ...holders.map(holderLink)]] : []),
    [say('length'), number(stat.data_length)],
    [say('children'), number(stat.num_children)],
    [say('version'), number(stat.version)],
    ['cversion', number(stat.cversion)],
    ['aclVersion', number(stat.aversion)],
    ['pZxid', stat.pzxid],
    [say('changed'), ...when(stat.mtime, stat.mzxid)],
    [say('created'), ...when(stat.ctime, stat.czxid)],
  ]);
}

/**
 * holderLink names a lock's holder as 'troupe locks' does, and leads to its session.
 * @type {(holder: Holder, i: number) => HTMLElement}
 */
function holderLink({ session: id, host, label, pid }, i) {
  const session = sessionName(id);
  const parts = [host && stored(host), label && stored(label), pid && say('process', pid)].flatMap((part) => (part ? [part, ' · '] : []));
  return element('a', { ...(i ? {} : { id: 'holder' }), href: `#sessions/${session}` }, ...parts, say('holderSession', session));
}

function drawData() {
  redraw(byID('data-formats'), [shown?.znode.data, chosenFormat], () => {
    const value = shown?.value;
    byID('data').replaceChildren(); // whatever happens below, the previous value must not stay under the new name
    byID('data-note').replaceChildren();
    if (!value) return [];
    const text = value.text ?? '';
    const possible = [isJSON(text) ? 'json' : '', value.text === null ? '' : 'text', 'hex'].filter(Boolean);
    const format = possible.includes(chosenFormat) ? chosenFormat : possible[0];
    drawValue(value, format);
    return value.content.length ? possible.map((name) => formatButton(name, name === format)) : [];
  });
}

/** @type {(format: string, isPressed: boolean) => HTMLElement} */
const formatButton = (format, isPressed) => button(format, () => {
  chosenFormat = format;
  drawData();
}, { 'aria-pressed': String(isPressed) });

/** @type {(value: Value, format: string) => void} */
function drawValue({ content, packing, text }, format) {
  const area = byID('data');
  const notes = packing === 'none' ? [] : [say(packing, bytes(content.length))];
  area.classList.toggle('hex', format === 'hex');
  area.classList.toggle('empty', !content.length);
  if (format === 'hex' || text === null) {
    setText(area, hexDump(content.subarray(0, maxDrawnBytes)));
    if (content.length > maxDrawnBytes) notes.push(say('cut', number(maxDrawnBytes), number(content.length)));
  } else {
    const start = format === 'json' ? formatJSON(text, maxDrawnCharacters) : text;
    const drawn = firstLines(start.slice(0, maxDrawnCharacters), maxDrawnLines);
    setText(area, drawn || say('noData'));
    if (drawn.length < start.length) notes.push(say(format === 'json' ? 'cutJSON' : 'cutText', number(drawn.length), number(text.length)));
  }
  setText(byID('data-note'), notes.join(' '));
}
