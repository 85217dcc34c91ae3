// The modal dialog, and the sentences for refused requests.
import { button } from './dom.js';
import { byID, element, Refused, say, stored } from './page.js';

const dialog = /** @type {HTMLDialogElement} */ (byID('dialog'));

/**
 * explain returns the reason of a failure, in the chosen language.
 * @param {unknown} e
 */
export function explain(e) {
  if (!(e instanceof Refused)) return e instanceof Error ? e.message : String(e);
  const word = `why ${e.reason}`;
  if (say(word) !== word) return say(word);
  return /^-\d+$/.test(e.reason) ? say('refused', e.message, e.reason) : e.message;
}

/**
 * @typedef {object} Dialog
 * @property {string} title
 * @property {string} [about] a path or a session
 * @property {string[]} [notes]
 * @property {HTMLElement[]} [fields]
 * @property {string} action the text of the button that confirms
 * @property {boolean} [dangerous]
 * @property {boolean} [wide]
 * @property {() => Promise<boolean | void>} act returns false to keep the dialog open
 * @property {() => void} [onDone] is called after the dialog has closed, if act has succeeded
 */

/**
 * openDialog opens a dialog. It closes when act has succeeded, and shows the error otherwise.
 * @param {Dialog} options
 */
export function openDialog({ title, about, notes = [], fields = [], action, dangerous = false, wide = false, act, onDone }) {
  const failure = element('p', { class: 'bad', role: 'alert' });
  const confirm = element('button', { class: dangerous ? 'danger' : 'main' }, action);
  const cancel = button('cancel', () => dialog.close());
  const form = element('form', null,
    element('h2', { id: 'dialog-title' }, title),
    element('p', null, ...(about ? [stored(about)] : [])),
    ...notes.filter(Boolean).map((text) => element('p', null, text)),
    ...fields,
    failure,
    element('div', { class: 'choice' }, cancel, confirm));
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
  showDialog(form, { wide });
  const firstField = /** @type {HTMLElement | null} */ (form.querySelector('select, input, textarea'));
  (firstField ?? (dangerous ? cancel : confirm)).focus();
}

/**
 * showDialog shows a form in the dialog. While it is busy, Escape calls onClose, and leaves the dialog open.
 * @param {HTMLFormElement} form
 * @param {{wide?: boolean, isBusy?: () => boolean, onClose?: () => void}} options
 */
export function showDialog(form, { wide = false, isBusy, onClose }) {
  dialog.oncancel = (event) => {
    if (!isBusy?.()) return;
    event.preventDefault();
    onClose?.();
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
