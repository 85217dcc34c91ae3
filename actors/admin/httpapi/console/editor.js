// The editor of a znode's data.
import { openDialog } from './dialog.js';
import { diffLines, drawDiff } from './diff.js';
import { button, setText, verbatim } from './dom.js';
import { keepDraft } from './drafts.js';
import { currentLogin, logins } from './login.js';
import { bytes, element, say } from './page.js';
import { explain } from './requests.js';
import { EditSaver, readZnode } from './tree_api.js';
import { compactJSON, decodeValue, editable, encodeValue, formatJSON, hasTooManyLines, isJSON, jsonError } from './value.js';

/** @import { Znode } from './tree_api.js' */
/** @import { Value } from './value.js' */

const maxFormattedLength = 4 << 20; // characters

/**
 * formatWhole returns formatted JSON, or null if that would be too long.
 * @param {string} text
 */
function formatWhole(text) {
  const formatted = formatJSON(text, maxFormattedLength);
  return formatted.length > maxFormattedLength ? null : formatted;
}

/**
 * editors has the open editors by path. An editor stays open while the user looks at other znodes or pages.
 * @type {Map<string, Editor>}
 */
export const editors = new Map();

export const hasUnsavedEdits = () => [...editors.values()].some((editor) => editor.isModified());

logins.addEventListener('change', () => {
  for (const [path, editor] of editors) {
    editor.element.remove();
    if (editor.isModified()) keepDraft(editor.author, () => editors.set(path, editor));
  }
  editors.clear();
});
addEventListener('beforeunload', (event) => {
  if (hasUnsavedEdits()) event.preventDefault();
});

export class Editor {
  author = currentLogin().identity;
  saver = new EditSaver();

  /** @type {string | undefined} */
  sent; // the data of the last attempt to save, whose reply may have been lost

  /**
   * @param {Znode} znode
   * @param {Value} value
   * @param {() => void} onClose
   */
  constructor(znode, value, onClose) {
    this.base = { znode, value, form: editable(value) }; // what a save replaces
    this.form = this.base.form; // how the text area's content becomes bytes
    this.onClose = onClose;
    this.area = element('textarea', { ...verbatim, id: 'edit-data', 'data-label': 'data', 'aria-label': say('data') });
    this.area.value = this.form.text;
    this.area.setSelectionRange(0, 0);
    this.failure = element('p', { class: 'bad', role: 'alert' });
    this.conflictText = element('span');
    this.conflict = element('p', { id: 'edit-conflict', class: 'caution', role: 'status', hidden: '' },
      this.conflictText, button('compareWithCurrent', () => this.attempt(this.reviewAgainstCurrent)));
    const layouts = this.form.isHex ? [] : [button('formatJSON', () => this.layOut(formatWhole)), button('compactJSON', () => this.layOut(compactJSON))];
    const whyHex = hasTooManyLines(value.text ?? '') ? 'manyLinesAsHex' : 'asHex';
    const notes = [this.form.isHex ? whyHex : '', value.packing === 'gzip' ? 'staysGzip' : ''].filter(Boolean);
    this.element = element('div', { class: 'editor' },
      this.conflict,
      this.area,
      this.failure,
      element('div', { class: 'choice' },
        button('review', () => this.attempt(this.review), { class: 'main' }),
        button('cancel', () => this.cancel()),
        ...layouts,
        ...notes.map((word) => element('span', { class: 'note', 'data-word': word }, say(word)))));
    this.area.addEventListener('input', () => this.failure.replaceChildren());
    this.area.addEventListener('keydown', (event) => {
      if (event.key !== 'Enter' || !(event.ctrlKey || event.metaKey)) return;
      event.preventDefault();
      this.attempt(this.review);
    });
  }

  isModified() {
    return this.area.value !== this.form.text;
  }

  /**
   * observe warns as soon as somebody else has changed the znode.
   * @param {Znode} current
   */
  observe(current) {
    this.conflict.hidden = current.stat.mzxid === this.base.znode.stat.mzxid;
    const isOwnChange = (current.data ?? '') === this.sent && current.stat.czxid === this.base.znode.stat.czxid;
    setText(this.conflictText, say(isOwnChange ? 'savedAfterAll' : 'changedMeanwhile'));
  }

  close() {
    editors.delete(this.base.znode.path);
    this.element.remove();
    this.onClose();
  }

  cancel() {
    if (!this.isModified()) {
      this.close();
      return;
    }
    openDialog({ title: say('sureDiscard'), about: this.base.znode.path, action: say('discard'), dangerous: true, act: async () => {}, onDone: () => this.close() });
  }

  /** @param {(json: string) => string | null} layout */
  layOut(layout) {
    const text = this.area.value;
    const error = jsonError(text);
    this.failure.textContent = error && say('notJSON', error);
    if (error) return;
    const laidOut = layout(text);
    if (laidOut === null) {
      this.failure.textContent = say('tooLargeToFormat');
      return;
    }
    this.area.value = laidOut + (text.endsWith('\n') ? '\n' : '');
    this.area.setSelectionRange(0, 0);
    this.area.focus();
  }

  /** @param {() => Promise<void>} step a method */
  async attempt(step) {
    this.failure.textContent = '';
    try {
      await step.call(this);
    } catch (e) {
      this.failure.textContent = explain(e);
    }
  }

  /** reviewAgainstCurrent lets the user replace a concurrent change, after seeing what would be lost. */
  async reviewAgainstCurrent() {
    const znode = await readZnode(this.base.znode.path);
    const value = await decodeValue(znode.data);
    await this.review({ znode, value, form: editable(value) });
  }

  /** review shows what will change, and saves if the user confirms. */
  async review(base = this.base) {
    const { path, stat } = base.znode;
    const edited = this.area.value;
    if (edited === base.form.text) throw new Error(say('unchanged'));
    const content = this.form.toBytes(edited);
    const data = await encodeValue(content, base.value.packing);
    if (!this.element.isConnected) return; // the login has ended meanwhile
    const broken = isJSON(base.value.text ?? '') ? jsonError(new TextDecoder().decode(content)) : '';
    const overwrites = base !== this.base;
    const { lines, note } = compare(base.form.text, edited);
    const cautions = [broken && say('noLongerJSON', broken), overwrites ? say('overwrites') : ''].filter(Boolean);
    const size = say(base.value.packing === 'gzip' ? 'gzipSizeChange' : 'sizeChange', bytes(stat.data_length), bytes(atob(data).length));
    openDialog({
      title: say('sureSave'),
      about: path,
      fields: [...cautions.map((text) => element('p', { class: 'caution' }, text)), drawDiff(lines), element('p', { class: 'note' }, `${size} ${note}`)],
      action: say(cautions.length ? 'saveAnyway' : 'save'),
      dangerous: cautions.length > 0,
      wide: true,
      act: () => {
        this.sent = data;
        return this.saver.save({ do: 'set', path, data, version: stat.version, czxid: stat.czxid });
      },
      onDone: () => this.close(),
    });
  }
}

/**
 * compare returns the lines that differ. JSON is compared in its formatted form, or else one changed field would be lost in a
 * long line, or among lines that have only been indented.
 * @param {string} before
 * @param {string} after
 */
function compare(before, after) {
  const formatted = isJSON(before) ? formatWhole(before) : null;
  if (formatted === null) return { lines: diffLines(before, after), note: '' };
  const isOneLine = (text = '') => !text.trim().includes('\n');
  if (!isJSON(after)) {
    const wasFormatted = isOneLine(before) && !isOneLine(after);
    return { lines: diffLines(wasFormatted ? formatted : before, after), note: wasFormatted ? say('comparedFormatted') : '' };
  }
  const formattedAfter = formatWhole(after);
  if (formattedAfter === null) return { lines: diffLines(before, after), note: '' };
  if (formatted === formattedAfter) return { lines: diffLines(before, after), note: say('onlyWhiteSpace') };
  return { lines: diffLines(formatted, formattedAfter), note: say('comparedFormatted') };
}
