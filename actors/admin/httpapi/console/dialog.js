// The modal dialog.
import { button, setText } from './dom.js';
import { byID, element, say, stored } from './page.js';
import { explain, isOutcomeUnknown } from './requests.js';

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
 * @property {() => boolean} [hasDraft] reports whether the user has entered something, which must not be lost without a question
 * @property {() => Promise<boolean | void>} act returns false to keep the dialog open
 * @property {() => void} [onDone] is called after the dialog has closed, if act has succeeded
 */

/**
 * @typedef {object} View A form in the dialog.
 * @property {HTMLFormElement} form
 * @property {boolean} [wide]
 * @property {() => boolean} [isBusy] a request is in flight, which closing would not take back
 * @property {() => boolean} [hasDraft]
 * @property {() => void} [onEscape] is called instead of closing, while the view is busy or has a draft
 * @property {() => void} [onClose]
 * @property {() => View | undefined} [returnsTo] the view that is shown again when this one closes
 */

/** @type {View | undefined} */
let shown;

/**
 * openDialog opens a dialog. It closes when act has succeeded, and shows the error otherwise. In between it cannot be closed.
 * @param {Dialog} options
 * @returns {View}
 */
export function openDialog({ title, about, notes = [], fields = [], action, dangerous = false, wide = false, hasDraft, act, onDone }) {
  const waiting = element('p', { id: 'dialog-waiting', role: 'status' });
  const failure = element('p', { class: 'bad', role: 'alert' });
  const confirm = element('button', { class: dangerous ? 'danger' : 'main' }, action);
  const cancel = button('cancel', () => isBusy() || dialog.close());
  const isBusy = () => Boolean(confirm.ariaDisabled);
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
    element('div', { class: 'footer' }, hasDraft ? question : '', waiting, failure, element('div', { class: 'choice' }, cancel, confirm)));
  function focusFirst() {
    const firstField = /** @type {HTMLElement | null} */ (form.querySelector('select, input, textarea'));
    (firstField ?? (dangerous ? cancel : confirm)).focus();
  }
  function askBeforeDiscarding() {
    if (isBusy()) return;
    question.hidden = false;
    keep.focus();
  }
  /** @param {boolean} is */
  function setBusy(is) {
    for (const b of [confirm, cancel]) b.ariaDisabled = is ? 'true' : null; // a disabled button would lose the focus
    for (const field of form.querySelectorAll('input, textarea')) field.toggleAttribute('readonly', is); // the request lacks later input
    setText(waiting, is ? say('waitingForReply') : '');
  }
  const view = { form, wide, isBusy, hasDraft, onEscape: askBeforeDiscarding };
  form.addEventListener('submit', async (event) => {
    event.preventDefault();
    if (isBusy()) return;
    setBusy(true);
    question.hidden = true;
    failure.textContent = '';
    try {
      if (await act() !== false) {
        setBusy(false);
        if (form.isConnected) dialog.close();
        onDone?.();
      }
    } catch (e) {
      failure.textContent = form.isConnected || isOutcomeUnknown(e) ? explain(e) : ''; // a draft comes back after a new login
      if (isOutcomeUnknown(e)) setText(cancel, say('close')); // nothing can be cancelled any more
    }
    setBusy(false);
  });
  showDialog(view);
  focusFirst();
  return view;
}

/** shownDraft returns the view with a draft that the dialog shows, or would return to. */
const shownDraft = () => (dialog.open ? [shown, shown?.returnsTo?.()].find((view) => view?.hasDraft?.()) : undefined);

/**
 * closeDialog closes the dialog without asking, and empties it at once: a hidden tab gets the event "close" late. It returns
 * the view with the user's draft, if there is one.
 */
export function closeDialog() {
  const draft = shownDraft();
  shown = undefined;
  dialog.close();
  dialog.replaceChildren();
  return draft;
}

/** @param {View} view */
export function showDialog(view) {
  const { form, wide = false, isBusy, hasDraft, onEscape, onClose, returnsTo } = view;
  /** @param {Event} event */
  function stayIfNeeded(event) {
    if (!isBusy?.() && !hasDraft?.()) return;
    event.preventDefault();
    onEscape?.();
  }
  shown = view;
  dialog.oncancel = stayIfNeeded;
  dialog.onkeydown = (event) => { // the browser does not let "cancel" be prevented twice
    if (event.key === 'Escape' && !event.isComposing) stayIfNeeded(event);
  };
  dialog.onclose = () => {
    if (dialog.open) return; // the next dialog has opened already
    onClose?.();
    const next = shown === view && (isBusy?.() ? view : returnsTo?.()); // a browser may close even a busy dialog
    if (next) {
      showDialog(next);
      return;
    }
    shown = undefined;
    dialog.replaceChildren(); // the form may hold a password
    if (document.activeElement === document.body) byID('main').focus({ preventScroll: true }); // the button that opened it is gone
  };
  dialog.classList.toggle('wide', wide);
  if (!form.isConnected) dialog.replaceChildren(form);
  dialog.showModal();
}

addEventListener('beforeunload', (event) => {
  if (shown?.isBusy?.() || shownDraft()) event.preventDefault();
});
