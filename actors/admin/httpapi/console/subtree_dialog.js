// The dialog that deletes a subtree, or applies an ACL to one. It counts first, asks, shows the progress, and says what was done.
// If the subtree has changed since the count, it counts and asks again.
import { aclChangeParts, aclText } from './acl_changes.js';
import { showDialog } from './dialog.js';
import { button, redraw, setText, verbatim } from './dom.js';
import { currentLogin } from './login.js';
import { definitions, element, number, say, stored, treeHash } from './page.js';
import { decodeName, nameOf, parentOf } from './paths.js';
import { explain, isOutcomeUnknown, loginSignal, noteActivity, Refused } from './requests.js';
import { downloadSubtree, edits, editSubtree, stopSubtreeEdit } from './tree_api.js';

/** @import { View } from './dialog.js' */
/** @import { ACLEntry, SubtreeEdit, SubtreeEvent, SubtreeTotals, Znode } from './tree_api.js' */

/** @param {SubtreeTotals} totals */
const keptCount = (totals) => Object.values(totals.kept ?? {}).reduce((a, b) => a + b, 0);

class SubtreeDialog {
  /** @type {'previewing' | 'asking' | 'running' | 'ended'} */
  step = 'previewing';

  /** @type {SubtreeEvent} */
  latest = {}; // the server's events so far, merged

  /** @type {number | undefined} */
  outdatedCount; // what the user had confirmed when the subtree turned out to have changed

  changedEarlier = 0; // by the runs that have ended for that reason
  isStopWanted = false;
  isExporting = false; // the edit must wait, or the export would lack what it destroys
  request = new AbortController();
  login = loginSignal();

  /**
   * @param {SubtreeEdit} edit
   * @param {boolean} [hadAuth] the scheme auth in the form has been replaced by the user's identities
   * @param {View} [origin] the form, to which the user returns unless its ACL has been applied
   */
  constructor(edit, hadAuth = false, origin = undefined) {
    this.origin = origin;
    this.edit = edit;
    this.hadAuth = hadAuth;
    this.state = element('p', { id: 'subtree-state', 'aria-live': 'polite' });
    this.bar = element('progress', { id: 'subtree-progress', 'aria-labelledby': 'subtree-state' });
    this.counts = element('div', { id: 'subtree-counts' });
    this.kept = element('div', { id: 'subtree-kept' });
    this.failure = element('p', { id: 'subtree-failure', class: 'bad', role: 'alert' });
    this.name = element('input', { ...verbatim, id: 'subtree-name' });
    this.exportState = element('span', { id: 'subtree-exported', class: 'note', role: 'status' });
    this.outdated = element('p', { id: 'subtree-outdated', class: 'caution', role: 'alert' });
    this.aclChanges = element('div');
    this.everything = element('input', { id: 'subtree-everything', type: 'checkbox' });
    this.inheritance = element('p', { id: 'subtree-inheritance' }, say('inheritsNothing'));
    this.question = element('div', null,
      ...(this.deletes() ? [] : this.aclFields()),
      element('p', { class: 'caution' }, say(`subtree undo ${edit.do}`), button('exportFirst', () => this.exportFirst(), { id: 'subtree-export' }), this.exportState),
      element('label', { id: 'subtree-everything-label' }, this.everything, say(`subtree everything ${edit.do}`)),
      ...(this.deletes() ? this.deletionFields() : []));
    this.confirm = element('button', { id: 'subtree-confirm', class: 'danger' });
    this.stopButton = button('stop', () => this.stop(), { id: 'subtree-stop' });
    this.closeButton = button('cancel', () => this.form.closest('dialog')?.close(), { id: 'subtree-close' });
    this.form = element('form', { id: 'subtree' },
      element('h2', { id: 'dialog-title' }, say(`subtree title ${edit.do}`)),
      element('p', null, stored(edit.path)),
      this.outdated, this.state, this.bar, this.counts, this.kept, this.inheritance, this.question,
      element('div', { class: 'footer' }, this.failure, element('div', { class: 'choice' }, this.closeButton, this.stopButton, this.confirm)));
    this.name.addEventListener('input', () => this.draw());
    this.everything.addEventListener('change', () => this.draw());
    this.form.addEventListener('submit', (event) => {
      event.preventDefault();
      if (this.step === 'asking' && this.isConfirmed() && !this.isExporting) this.run();
    });
  }

  deletes() {
    return this.edit.do === 'delete';
  }

  deletionFields() {
    return [
      element('label', { for: 'subtree-name' }, say('typeName'), ' ', element('b', null, stored(nameOf(this.edit.path)))),
      this.name,
    ];
  }

  aclFields() {
    const notes = this.edit.path === '/' ? [element('p', { class: 'note' }, say('sparesSystem'))] : [];
    const { user, certificate } = currentLogin();
    const auth = this.hadAuth ? [element('p', { id: 'subtree-auth' }, stored(say('authStandsFor', [user, certificate].filter(Boolean).join(', '))))] : [];
    return [element('p', null, say('replacesACLs')), element('pre', { class: 'stored' }, aclText(this.edit.acl ?? [])), ...auth, this.aclChanges, ...notes];
  }

  isConfirmed() {
    const name = nameOf(this.edit.path);
    return !this.deletes() || [name, decodeName(name)].includes(this.name.value);
  }

  async exportFirst() {
    if (this.isExporting) return;
    this.isExporting = true;
    this.draw();
    this.failure.textContent = '';
    this.exportState.textContent = say('exporting');
    try {
      this.exportState.textContent = say('exported', await downloadSubtree(this.edit.path));
    } catch (e) {
      this.exportState.textContent = '';
      this.failure.textContent = explain(e);
    }
    this.isExporting = false;
    this.draw();
  }

  show() {
    if (this.login.aborted) return;
    this.draw();
    showDialog({
      form: this.form,
      wide: !this.deletes(),
      isBusy: () => this.step === 'running',
      onEscape: () => this.stop(),
      onClose: () => (this.step === 'running' ? this.stop() : this.request.abort()),
      returnsTo: () => (this.step === 'ended' && this.latest.end === 'complete' ? undefined : this.origin),
    });
    this.closeButton.focus();
  }

  async preview() {
    this.show();
    await this.follow({ preview: true, scope: 'unchanged' });
    this.step = this.latest.end === 'complete' ? 'asking' : 'ended';
    this.draw();
    if (this.deletes()) this.name.focus();
  }

  async run() {
    const { fingerprint, totals: confirmed } = this.latest;
    this.step = 'running';
    this.outdatedCount = undefined;
    this.latest = {};
    this.failure.textContent = '';
    this.draw();
    this.stopButton.focus();
    await this.follow(this.everything.checked ? { scope: 'everything' } : { scope: 'unchanged', fingerprint });
    if (this.latest.end === 'changed' && this.isStopWanted) this.latest.end = 'stopped';
    const { end, totals } = this.latest;
    if (end === 'changed') {
      await this.askAgain(confirmed?.pending ?? 0);
      return;
    }
    this.step = 'ended';
    if (this.deletes() && end === 'complete' && totals && !keptCount(totals)) location.hash = treeHash(parentOf(this.edit.path));
    edits.dispatchEvent(new Event('saved'));
    this.show();
  }

  /**
   * askAgain begins anew. Neither the typed name nor the export holds for the new state.
   * @param {number} outdatedCount
   */
  askAgain(outdatedCount) {
    this.outdatedCount = outdatedCount;
    this.changedEarlier += this.latest.totals?.changed ?? 0;
    this.step = 'previewing';
    this.latest = {};
    this.name.value = '';
    if (this.exportState.textContent) this.exportState.textContent = say('exportOutdated');
    edits.dispatchEvent(new Event('saved'));
    return this.preview();
  }

  /** @param {Pick<SubtreeEdit, 'preview' | 'scope' | 'fingerprint'>} how */
  async follow(how) {
    try {
      for await (const event of editSubtree({ ...this.edit, ...how }, this.request.signal)) {
        noteActivity(); // the end of the login would stop the edit
        this.latest = { ...this.latest, ...event };
        if (event.run && this.isStopWanted) this.stop();
        this.draw();
      }
      if (!this.latest.end) throw new Error(say('gone'));
      if (this.latest.error) this.failure.textContent = explain(new Refused(0, this.latest.reason));
    } catch (e) {
      this.latest.end = how.preview || (e instanceof Refused && !isOutcomeUnknown(e)) ? 'failed' : 'lost';
      this.failure.textContent = e instanceof Refused ? explain(e) : say('gone');
    }
  }

  stop() {
    this.isStopWanted = true;
    this.draw();
    const { run } = this.latest;
    if (run) stopSubtreeEdit(run).catch(() => this.request.abort()); // which stops it too, but without the result
  }

  outdatedText() {
    if (this.outdatedCount === undefined || this.step === 'ended') return '';
    const doneSoFar = this.changedEarlier ? say(`subtree begun ${this.edit.do}`, number(this.changedEarlier)) : say(`subtree spared ${this.edit.do}`);
    return [say('subtree changed', number(this.outdatedCount)), doneSoFar, say('confirmAgain')].join(' ');
  }

  stateText() {
    const { end, phase, totals } = this.latest;
    if (this.step === 'asking') return totals?.pending ? '' : say(totals?.already && !keptCount(totals) ? 'subtree already' : 'subtree nothing');
    if (end === 'complete') return say(totals && keptCount(totals) ? 'subtree partial' : `subtree complete ${this.edit.do}`);
    if (end === 'lost') return say('subtree lost');
    if (end) return `${say(`subtree ${end}`)} ${totals?.changed || totals?.unknown || this.changedEarlier ? '' : say('nothingChanged')}`;
    if (this.isStopWanted) return say('subtree stopping');
    return say(phase === 'changing' ? `subtree running ${this.edit.do}` : 'subtree counting');
  }

  /**
   * countRows returns words with their numbers.
   * @param {SubtreeTotals} totals
   * @returns {[string, number][]}
   */
  countRows(totals) {
    const { do: action } = this.edit;
    const kept = keptCount(totals);
    /** @type {[string, number][]} */
    const already = totals.already ? [['already', totals.already]] : [];
    if (this.step === 'asking') {
      return [['found', totals.found], [`planned ${action}`, totals.pending], ['ephemeral', totals.ephemeral], ...already, [`may not ${action}`, kept]];
    }
    if (this.latest.phase !== 'changing') return this.latest.end ? [] : [['so far', totals.found]];
    /** @type {[string, number][]} */
    const others = [['pending', totals.pending], [`kept ${action}`, kept], ['vanished', totals.vanished], ['unknown', totals.unknown]];
    return [['found', totals.found], [`changed ${action}`, totals.changed], ...already, ...others.filter(([, count]) => count > 0)];
  }

  /** @param {SubtreeTotals} totals */
  keptParts({ kept, listed = [] }) {
    const reasons = Object.entries(kept ?? {}).map(([reason, count]) => element('p', { class: 'note' }, say(`kept because ${reason}`, number(count))));
    const items = listed.map(({ path, reason }) => element('li', null, stored(path), ' ', element('span', { class: 'badge' }, say(`kept ${reason}`))));
    const notes = listed.length < (kept?.unreadable ?? 0) + (kept?.denied ?? 0) ? [element('li', { class: 'note' }, say('firstOnly', number(listed.length)))] : [];
    return [...reasons, ...(items.length ? [element('ul', { tabindex: '0' }, ...items, ...notes)] : [])];
  }

  draw() {
    const { step } = this;
    const { end, phase, totals, acls } = this.latest;
    setText(this.outdated, this.outdatedText());
    setText(this.state, this.stateText());
    redraw(this.aclChanges, acls, () => (acls ? aclChangeParts(acls) : []));
    this.inheritance.hidden = this.deletes() || step !== 'ended' || !(totals?.changed || this.changedEarlier);
    const isAllDone = end === 'complete' && totals && !keptCount(totals);
    this.state.className = step === 'ended' ? (isAllDone ? 'good' : 'warn') : '';
    this.bar.hidden = step !== 'previewing' && step !== 'running';
    if (totals && phase === 'changing') this.bar.value = 1 - totals.pending / totals.found;
    const rows = totals ? this.countRows(totals) : [];
    if (this.changedEarlier) rows.push([`earlier ${this.edit.do}`, this.changedEarlier]);
    redraw(this.counts, rows, () => (rows.length ? [definitions(rows.map(([word, count]) => [say(`count ${word}`), number(count)]))] : []));
    const final = end ? totals : undefined;
    redraw(this.kept, [final?.kept, final?.listed], () => (final ? this.keptParts(final) : []));
    const isAsking = step === 'asking' && Boolean(totals?.pending);
    this.question.hidden = !isAsking;
    this.confirm.hidden = !isAsking;
    this.confirm.disabled = !isAsking || !this.isConfirmed() || this.isExporting;
    setText(this.confirm, say(`subtree confirm ${this.everything.checked ? 'all ' : ''}${this.edit.do}`, number(totals?.pending ?? 0)));
    this.stopButton.hidden = step !== 'running';
    this.closeButton.hidden = step === 'running';
    setText(this.closeButton, say(step === 'ended' ? 'close' : 'cancel'));
  }
}

/** @param {Znode} znode */
export function openSubtreeRemover({ path, stat }) {
  new SubtreeDialog({ do: 'delete', path, czxid: stat.czxid }).preview();
}

/** @type {(znode: Znode, acl: ACLEntry[], hadAuth: boolean, origin: View) => void} */
export function openSubtreeACL({ path, stat }, acl, hadAuth, origin) {
  new SubtreeDialog({ do: 'acl', path, acl, czxid: stat.czxid, aversion: stat.aversion }, hadAuth, origin).preview();
}
