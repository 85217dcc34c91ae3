// Creating, deleting and exporting znodes.
import { openDialog } from './dialog.js';
import { verbatim } from './dom.js';
import { byID, element, say, treeHash } from './page.js';
import { childOf, parentOf } from './paths.js';
import { explain, Refused } from './requests.js';
import { downloadSubtree, saveEdit } from './tree_api.js';
import { encodeValue } from './value.js';

/** @import { Znode } from './tree_api.js' */

const noNode = '-101'; // ZooKeeper's error code

/** @param {Znode} parent */
export function openCreator({ path, stat }) {
  const name = element('input', { ...verbatim, id: 'new-name', required: '' });
  const area = element('textarea', { ...verbatim, id: 'new-data', rows: '8' });
  openDialog({
    title: say('newChild'),
    about: path,
    action: say('create'),
    notes: [say('parentACL')],
    fields: [element('label', { for: 'new-name' }, say('name')), name, element('label', { for: 'new-data' }, say('data')), area],
    hasDraft: () => Boolean(name.value || area.value),
    async act() {
      const child = childOf(path, name.value);
      const data = await encodeValue(new TextEncoder().encode(area.value), 'none');
      await saveEdit({ do: 'create', path: child, data, seen: path, czxid: stat.czxid, aversion: stat.aversion }).catch((e) => {
        throw e instanceof Refused && e.reason === noNode ? new Error(say('noParent', parentOf(child))) : e;
      });
      location.hash = treeHash(child);
    },
  });
}

/** @param {Znode} znode */
export function openRemover({ path, stat }) {
  openDialog({
    title: say('sureDelete'),
    about: path,
    action: say('delete'),
    dangerous: true,
    notes: [say('noWayBack')],
    async act() {
      await saveEdit({ do: 'delete', path, version: stat.version, czxid: stat.czxid, aversion: stat.aversion });
      location.hash = treeHash(parentOf(path));
    },
    onDone: () => byID('znodes').focus(),
  });
}

/** @param {Znode} znode */
export async function download({ path }) {
  byID('tool-failure').textContent = '';
  try {
    await downloadSubtree(path);
  } catch (e) {
    byID('tool-failure').textContent = explain(e);
  }
}
