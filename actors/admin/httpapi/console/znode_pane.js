// The right pane of the Tree page: the selected znode, or its editor.
import { openACLForm } from './acl_form.js';
import { button, redraw, setText } from './dom.js';
import { Editor, editors } from './editor.js';
import { byID, bytes, chooseLanguage, definitions, element, moment, number, say, sessionName, stored, treeLink } from './page.js';
import { childOf, decodeName, isWithin, lineage, nameOf } from './paths.js';
import { decodeValue, formatJSON, hexDump, isJSON } from './value.js';
import { download, openCreator, openRemover } from './znode_actions.js';

/** @import { Holder, Znode } from './tree_api.js' */
/** @import { Value } from './value.js' */
/** @typedef {{znode: Znode, value: Value}} Content */

const maxDrawnCharacters = 256 << 10; // laying out more would block the page at each change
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
  if (isAnother) {
    chosenFormat = '';
    byID('export-failure').textContent = '';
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
  redraw(byID('znode-tools'), [path, z?.kind, z?.may], () => (z ? tools(z) : []));
  redraw(byID('metadata'), [z?.kind, z?.stat, z?.holders], () => (z ? [metadata(z)] : []));
  redraw(byID('acl'), z?.acl, () => (z?.acl ?? []).map((a) => element('li', null, stored(`${a.scheme}:${a.id}:${a.perms}`))));
  drawData();
  if (isAnother) byID('data').scrollTo(0, 0);
}

function crumbs() {
  const links = lineage(path).map((p) => treeLink(p, nameOf(p) || '/'));
  links.at(-1)?.setAttribute('aria-current', 'page');
  return links;
}

/**
 * tools returns buttons for what the user may do. They act on the latest version of the znode.
 * @param {Znode} znode
 */
function tools({ may, kind }) {
  const all = [
    { word: 'edit', id: 'edit', allowed: may?.includes('write'), act: openEditor },
    { word: 'editACL', id: 'edit-acl', allowed: may?.includes('admin'), act: openACLForm },
    { word: 'newChild', id: 'create', allowed: may?.includes('create') && kind !== 'ephemeral', act: openCreator },
    { word: 'delete', id: 'delete', allowed: may?.includes('delete'), act: openRemover },
    { word: 'exportSubtree', id: 'export', allowed: !isWithin(path, '/zookeeper'), act: download },
  ];
  return all.filter((tool) => tool.allowed).map(({ word, id, act }) => button(word, () => shown && act(shown.znode), { id }));
}

function openEditor() {
  if (!shown) return;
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
    if (!value) {
      byID('data').replaceChildren();
      return [];
    }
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
    const whole = format === 'json' ? formatJSON(text) : text;
    setText(area, whole.slice(0, maxDrawnCharacters) || say('noData'));
    if (whole.length > maxDrawnCharacters) notes.push(say('cutText', number(maxDrawnCharacters), number(whole.length)));
  }
  setText(byID('data-note'), notes.join(' '));
}
