// The dialog that creates a znode. The znode gets the ACL that the dialog shows.
import { aclText } from './acl_changes.js';
import { ACLForm } from './acl_form.js';
import { openDialog } from './dialog.js';
import { button, setText, verbatim } from './dom.js';
import { element, say, treeHash } from './page.js';
import { childOf, parentOf } from './paths.js';
import { isDenied, Refused } from './requests.js';
import { EditSaver, readZnode } from './tree_api.js';
import { encodeValue } from './value.js';

/** @import { ACLEntry, Znode } from './tree_api.js' */
/** @typedef {Pick<Znode, 'path' | 'acl' | 'child_acl'> & Partial<Znode>} Parent It has no stat if the user may not read it. */

// ZooKeeper's error codes.
const noNode = '-101';
const badVersion = '-103';

/**
 * withoutHiddenHash leaves only the name of a masked digest user, so that the form asks for the password.
 * @param {ACLEntry} entry
 */
const withoutHiddenHash = (entry) => (entry.scheme === 'digest' ? { ...entry, id: entry.id.replace(/:x$/, '') } : entry);

/** ChildACL shows the ACL that a child of a znode gets, until the user changes it. */
class ChildACL {
  /** @type {ACLForm | undefined} */
  form;

  note = element('p', { id: 'new-acl-note' });
  content = element('div');
  element = element('div', { id: 'new-acl', role: 'group', 'aria-labelledby': 'new-acl-note' }, this.note, this.content);

  /** @param {Parent} parent */
  constructor(parent) {
    this.parent = parent;
    this.draw();
  }

  draw() {
    const { path, acl, child_acl: inherited } = this.parent;
    setText(this.note, say(inherited ? 'childACL' : 'childACLUnknown', path));
    this.note.className = inherited ? '' : 'caution';
    if (!inherited) {
      this.edit(acl.map(withoutHiddenHash));
      return;
    }
    this.form = undefined;
    const change = button('editACL', () => {
      setText(this.note, say('acl'));
      this.edit(inherited);
      this.content.querySelector('select')?.focus();
    }, { id: 'new-acl-edit' });
    this.content.replaceChildren(element('pre', { class: 'stored' }, aclText(inherited)), change);
  }

  /** @param {ACLEntry[]} acl */
  edit(acl) {
    this.form = new ACLForm(acl);
    this.content.replaceChildren(...this.form.fields, this.form.lockout);
  }

  /**
   * follow reads the parent, and reports whether another ACL is shown now. One that the user has entered stays.
   * @param {string} path
   */
  async follow(path) {
    const before = this.parent.child_acl;
    this.parent = await readZnode(path).catch((e) => {
      if (isDenied(e)) return { path, acl: [] };
      throw e instanceof Refused && e.status === 404 ? new Error(say('noParent', path)) : e;
    });
    if (this.form?.isModified) return false;
    this.draw();
    return JSON.stringify(before) !== JSON.stringify(this.parent.child_acl);
  }
}

/** @param {Znode} znode */
export function openCreator(znode) {
  const name = element('input', { ...verbatim, id: 'new-name', required: '' });
  const area = element('textarea', { ...verbatim, id: 'new-data', rows: '8' });
  const shown = new ChildACL(znode);
  const saver = new EditSaver();
  openDialog({
    title: say('newChild'),
    about: znode.path,
    action: say('create'),
    wide: true,
    fields: [element('label', { for: 'new-name' }, say('name')), name, element('label', { for: 'new-data' }, say('data')), area, shown.element],
    hasDraft: () => Boolean(name.value || area.value || shown.form?.isModified),
    async act() {
      const path = childOf(znode.path, name.value);
      const seen = parentOf(path); // the name may have a slash
      if (seen !== shown.parent.path && await shown.follow(seen)) throw new Error(say('checkChildACL'));
      const { stat, child_acl: inherited } = shown.parent;
      const acl = shown.form ? await shown.form.resolve() : inherited;
      if (!acl) return false;
      const data = await encodeValue(new TextEncoder().encode(area.value), 'none');
      await saver.save({ do: 'create', path, data, acl, seen, czxid: stat?.czxid, aversion: stat?.aversion }).catch(async (e) => {
        const reason = e instanceof Refused ? e.reason : '';
        if (reason === noNode) throw new Error(say('noParent', seen));
        if (reason !== badVersion) throw e;
        await shown.follow(seen);
        throw new Error(say('parentChanged'));
      });
      location.hash = treeHash(path);
      return true;
    },
  });
}
