// The form for an ACL. The server hashes passwords, because it knows the algorithm, and because a page that is served
// by plain HTTP has no crypto.subtle.
import { openDialog } from './dialog.js';
import { button, verbatim } from './dom.js';
import { currentLogin } from './login.js';
import { element, say } from './page.js';
import { isWithin } from './paths.js';
import { openSubtreeACL } from './subtree_dialog.js';
import { EditSaver, previewACL } from './tree_api.js';

/** @import { ACLEntry, Znode } from './tree_api.js' */

const schemes = ['digest', 'world', 'sasl', 'x509', 'ip', 'auth'];

/** @type {Record<string, string>} */
const examples = { x509: 'CN=app', ip: '10.0.0.0/8' };

/** hashedID matches a digest user with a hash of 20 or 32 bytes. */
const hashedID = /^[^:]*:(?:[A-Za-z0-9+/]{27}|[A-Za-z0-9+/]{43})=$/;

/** @type {(word: string, control: HTMLElement) => HTMLElement} */
const labelled = (word, control) => element('label', null, element('span', null, say(word)), control);

/** EntryForm has the fields of one entry. */
class EntryForm {
  /** @param {ACLEntry} entry */
  constructor(entry) {
    this.original = entry;
    this.originalName = entry.scheme === 'digest' ? entry.id.split(':')[0] : entry.id;
    this.scheme = element('select', { name: 'scheme' }, ...[...new Set([...schemes, entry.scheme])].map((name) => element('option', null, name)));
    this.scheme.value = entry.scheme;
    this.id = element('input', { ...verbatim, name: 'identity', value: this.originalName });
    this.password = element('input', { name: 'password', type: 'password', autocomplete: 'new-password' });
    this.passwordLabel = labelled('password', this.password);
    this.boxes = [...'cdrwa'].map((letter) => element('input', { type: 'checkbox', value: letter, ...(entry.perms.includes(letter) ? { checked: '' } : {}) }));
    const remove = button('remove', () => {
      this.element.dispatchEvent(new Event('input', { bubbles: true }));
      this.element.remove();
      document.getElementById('acl-add')?.focus();
    });
    this.element = element('div', { class: 'acl-entry', role: 'group', 'aria-label': say('aclEntry') },
      labelled('scheme', this.scheme),
      labelled('aclID', this.id),
      this.passwordLabel,
      element('div', { class: 'choice' }, ...this.boxes.map((box) => element('label', null, box, say(`permission ${box.value}`))), remove));
    this.scheme.addEventListener('change', () => {
      this.id.value = this.scheme.value === 'world' ? 'anyone' : '';
      this.adaptFields();
    });
    this.id.addEventListener('input', () => this.adaptFields());
    this.adaptFields();
  }

  hasOriginalID() {
    const isComplete = this.original.scheme === 'digest' ? this.original.id.includes(':') : this.original.id !== '';
    return isComplete && this.scheme.value === this.original.scheme && this.id.value === this.originalName;
  }

  adaptFields() {
    const scheme = this.scheme.value;
    this.id.disabled = scheme === 'world' || scheme === 'auth';
    this.id.placeholder = scheme === 'auth' ? say('yourself', currentLogin().user) : examples[scheme] ?? '';
    this.passwordLabel.hidden = scheme !== 'digest';
    this.password.placeholder = this.hasOriginalID() ? say('keptPassword') : '';
  }

  /** @returns {ACLEntry} */
  read() {
    const scheme = this.scheme.value;
    const id = this.id.value.trim();
    const perms = this.boxes.filter((box) => box.checked).map((box) => box.value).join('');
    const password = scheme === 'digest' ? this.password.value : '';
    if (!perms) throw new Error(say('noPermission'));
    if (!password && this.hasOriginalID()) return { ...this.original, perms };
    if (!id && scheme !== 'auth') throw new Error(say('noID', scheme));
    if (scheme !== 'digest') return { scheme, id, perms };
    if (!password && hashedID.test(id)) return { scheme, id, perms };
    if (id.includes(':')) throw new Error(say('passwordInID'));
    if (!password) throw new Error(say('noPassword', id));
    return { scheme, id, perms, password };
  }
}

/** ACLForm has the entries of an ACL, and asks before the user gives up access. */
export class ACLForm {
  isModified = false;

  /** @param {ACLEntry[]} acl */
  constructor(acl) {
    this.entries = acl.map((entry) => new EntryForm(entry));
    this.list = element('div', { id: 'acl-entries' }, ...this.entries.map((entry) => entry.element));
    const add = button('addEntry', () => {
      const entry = new EntryForm({ scheme: 'digest', id: '', perms: 'r' });
      this.entries.push(entry);
      this.list.append(entry.element);
      entry.scheme.focus();
    }, { id: 'acl-add' });
    this.fields = [this.list, element('p', { class: 'choice' }, add, element('span', { class: 'note' }, say('passwordIsHashed')))];
    this.consequence = element('strong', { role: 'alert' });
    this.consent = element('input', { id: 'acl-consent', type: 'checkbox' });
    this.lockout = element('div', { id: 'acl-lockout', class: 'caution', hidden: '' },
      this.consequence, element('label', null, this.consent, say('acceptLockout')));
    this.list.addEventListener('input', () => {
      this.isModified = true;
      this.consent.checked = false; // it was for another ACL
      this.lockout.hidden = true;
    });
  }

  read() {
    return this.entries.filter((entry) => this.list.contains(entry.element)).map((entry) => entry.read());
  }

  /** resolve returns the ACL that the server would store, or null if the user has to consent first. */
  async resolve() {
    const wanted = this.read();
    if (!wanted.length) throw new Error(say('emptyACL'));
    const preview = await previewACL(wanted);
    const isReversible = preview.keeps_admin && preview.keeps_read;
    if (isReversible || this.consent.checked) return preview.acl;
    this.lockout.hidden = false;
    this.consequence.textContent = say(preview.keeps_admin ? 'losesRead' : 'losesAdmin');
    this.consent.focus();
    return null;
  }
}

/** @param {Znode} znode */
export function openACLForm(znode) {
  const { path, stat } = znode;
  const form = new ACLForm(znode.acl);
  const saver = new EditSaver();
  const descendants = element('input', { id: 'acl-descendants', type: 'checkbox' });
  const scope = element('label', { id: 'acl-descendants-label' }, descendants, say('alsoDescendants'));
  scope.hidden = !stat.num_children || isWithin(path, '/zookeeper');
  const view = openDialog({
    title: say('editACL'),
    about: path,
    fields: [...form.fields, scope, form.lockout],
    action: say('save'),
    wide: true,
    hasDraft: () => form.isModified,
    async act() {
      const hasAuth = form.read().some((entry) => entry.scheme === 'auth');
      const isForSubtree = descendants.checked;
      const acl = await form.resolve();
      if (!acl) return false;
      if (isForSubtree) openSubtreeACL(znode, acl, hasAuth, view);
      else await saver.save({ do: 'acl', path, acl, version: stat.aversion, czxid: stat.czxid });
      return true;
    },
  });
}
