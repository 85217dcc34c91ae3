// Deleting and exporting znodes.
import { openDialog } from './dialog.js';
import { byID, say, treeHash } from './page.js';
import { parentOf } from './paths.js';
import { explain } from './requests.js';
import { downloadSubtree, EditSaver } from './tree_api.js';

/** @import { Znode } from './tree_api.js' */

/** @param {Znode} znode */
export function openRemover({ path, stat }) {
  const saver = new EditSaver();
  openDialog({
    title: say('sureDelete'),
    about: path,
    action: say('delete'),
    dangerous: true,
    notes: [say('noWayBack')],
    async act() {
      await saver.save({ do: 'delete', path, version: stat.version, czxid: stat.czxid, aversion: stat.aversion });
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
