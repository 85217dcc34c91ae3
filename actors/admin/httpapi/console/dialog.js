// The modal dialog.
import { button } from './dom.js';
import { byID, element, say, stored } from './page.js';
import { explain } from './requests.js';

const dialog = /** @type {HTMLDialogElement} */ (byID('dialog'));

/**
 * @typedef {object} Dialog
 * @property {string} title
 * @property {string} [about] a path or a session
 * @property {string[]} [notes]
 * @property {HTMLElement[]} [fields]
 * @property {string} action the text of the button that confirms
 * @property {boolean} [dangerous]
 * @property {boolean} [wide]
 * @property {() => boolean} [hasDraft] reports whether Escape would discard what the user has entered, and so must ask
 * @property {() => Promise<boolean | void>} act returns false to keep the dialog open
 * @property {() => void} [onDone] is called after the dialog has closed, if act has succeeded
 */

/**
 * openDialog opens a dialog. It closes when act has succeeded, and shows the error otherwise.
 * @param {Dialog} options
 */
export function openDialog({ title, about, notes = [], fields = [], action, dangerous = false, wide = false, hasDraft, act, onDone }) {
  const failure = element('p', { class: 'bad', role: 'alert' });
  const confirm = element('button', { class: dangerous ? 'danger' : 'main' }, action);
  const cancel = button('cancel', () => dialog.close());
  const keep = button('keepEditing', () => {
    question.hidden = true;
    focusFirst();
  });
  const question = element('p', { id: 'dialog-discard', class: 'caution', role: 'alert', hidden: '' },
    say('sureDiscard'), keep, button('discard', () => dialog.close(), { class: 'danger' }));
  const form = element('form', null,
    element('h2', { id: 'dialog-title' }, title),
    element('p', null, ...(about ? [stored(about)] : [])),
    ...notes.filter(Boolean).map((text) => element('p', null, text)),
    ...fields,
    element('div', { class: 'footer' }, hasDraft ? question : '', failure, element('div', { class: 'choice' }, cancel, confirm)));
  function focusFirst() {
    const firstField = /** @type {HTMLElement | null} */ (form.querySelector('select, input, textarea'));
    (firstField ?? (dangerous ? cancel : confirm)).focus();
  }
  function askBeforeDiscarding() {
    question.hidden = false;
    keep.focus();
  }
  form.addEventListener('submit', async (event) => {
    event.preventDefault();
    if (confirm.ariaDisabled) return;
    confirm.ariaDisabled = 'true'; // a disabled button would lose the focus
    failure.textContent = '';
    try {
      if (await act() !== false) {
        if (form.isConnected) dialog.close();
        onDone?.();
      }
    } catch (e) {
      failure.textContent = explain(e);
    }
    confirm.ariaDisabled = null;
  });
  showDialog(form, { wide, isBusy: hasDraft, onEscape: askBeforeDiscarding });
  focusFirst();
}

/** closeDialog closes the dialog without asking, and empties it at once: a hidden tab gets the event "close" late. */
export function closeDialog() {
  dialog.close();
  dialog.replaceChildren();
}

/**
 * showDialog shows a form in the dialog. While it is busy, Escape calls onEscape, and leaves the dialog open.
 * @param {HTMLFormElement} form
 * @param {{wide?: boolean, isBusy?: () => boolean, onEscape?: () => void, onClose?: () => void}} options
 */
export function showDialog(form, { wide = false, isBusy, onEscape, onClose }) {
  /** @param {Event} event */
  function stayIfBusy(event) {
    if (!isBusy?.()) return;
    event.preventDefault();
    onEscape?.();
  }
  dialog.oncancel = stayIfBusy;
  dialog.onkeydown = (event) => { // the browser does not let "cancel" be prevented twice
    if (event.key === 'Escape' && !event.isComposing) stayIfBusy(event);
  };
  dialog.onclose = () => {
    if (dialog.open) return; // the next dialog has opened already
    onClose?.();
    dialog.replaceChildren(); // the form may hold a password
    if (document.activeElement === document.body) byID('main').focus({ preventScroll: true }); // the button that opened it is gone
  };
  dialog.classList.toggle('wide', wide);
  if (!form.isConnected) dialog.replaceChildren(form);
  dialog.showModal();
}
