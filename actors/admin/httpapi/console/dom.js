// Typed helpers for building and updating the page.
import { byID, element, say, stored } from './page.js';
import { decodeName } from './paths.js';

/** @param {string} id */
export const inputByID = (id) => /** @type {HTMLInputElement} */ (byID(id));

/** verbatim has the attributes of a field whose text the browser must neither complete nor correct. */
export const verbatim = { autocomplete: 'off', spellcheck: 'false', autocapitalize: 'off' };

/**
 * button returns a button whose text follows the chosen language.
 * @param {string} word
 * @param {() => unknown} onClick
 * @param {Record<string, string>} [attributes]
 */
export function button(word, onClick, attributes) {
  const b = element('button', { type: 'button', 'data-word': word, ...attributes }, say(word));
  b.addEventListener('click', onClick);
  return b;
}

/**
 * setText leaves an unchanged text alone, which keeps the user's selection, and keeps a screen reader from repeating it.
 * @param {HTMLElement} e
 * @param {string} text
 */
export function setText(e, text) {
  if (e.textContent !== text) e.textContent = text;
}

/**
 * shortened shows a stored text on one line. If it is too long, the ellipsis comes before the part that begins at tail.
 * @type {(text: string, tail: number) => HTMLElement}
 */
export const shortened = (text, tail) => element('span', { class: 'stored shortened' }, element('span', null, text.slice(0, tail)), element('span', null, text.slice(tail)));

/**
 * znodeName shows a name that keeps its sequence number in sight, which is what tells the contenders of a lock apart.
 * @param {string} name
 */
export const znodeName = (name) => (/.\d{10}$/.test(name) ? shortened(name, name.length - 10) : stored(name));

/**
 * decodedMark precedes a name that is shown decoded, or else a%2Fb would look like a znode and its child.
 * @param {string} name
 */
export const decodedMark = (name) => (decodeName(name) === name ? [] : [element('abbr', { class: 'badge', title: say('isDecoded') }, '%')]);

/** @type {WeakMap<HTMLElement, string>} */
const drawn = new WeakMap();

/**
 * redraw replaces an element's content if the state that it shows has changed. The focus stays on the same control.
 * @param {HTMLElement} container
 * @param {unknown} state
 * @param {() => (Node | string)[]} build
 */
export function redraw(container, state, build) {
  const key = JSON.stringify([document.documentElement.lang, state]);
  if (drawn.get(container) === key) return;
  const controls = () => /** @type {HTMLElement[]} */ ([...container.querySelectorAll('a, button')]);
  const focused = controls().find((e) => e === document.activeElement);
  container.replaceChildren(...build());
  drawn.set(container, key);
  if (focused) controls().find((e) => e.textContent === focused.textContent)?.focus({ preventScroll: true });
}

/**
 * patch gives an element new children, and keeps those that have not changed, so that an update neither ends a selection of
 * text nor swallows a click. A control that is kept has its old listeners.
 * @param {Element} parent
 * @param {Node[]} children
 */
export function patch(parent, children) {
  const old = [...parent.childNodes];
  children.forEach((child, i) => {
    const before = old[i];
    if (!before) parent.append(child);
    else if (before.isEqualNode(child)) return;
    else if (before instanceof Element && before.cloneNode().isEqualNode(child.cloneNode())) patch(before, [...child.childNodes]);
    else before.replaceWith(child);
  });
  old.slice(children.length).forEach((child) => child.remove());
}
