// @ts-nocheck
import { byID, element, say } from './page.js';

// table draws a header and rows; the first column has texts, and the others have numbers.
export function table(id, names, rows) {
  const focused = byID(id).contains(document.activeElement) && document.activeElement.hash;
  const title = (byID(id).closest('[role=region]') ?? byID(id)).previousElementSibling;
  if (title.matches('h2')) title.hidden = !rows.length;
  if (byID(id).closest('[role=region]')) byID(id).parentElement.hidden = !rows.length;
  const head = element('tr', null, ...names.map((name) => element('th', { scope: 'col' }, say(name))));
  byID(id).replaceChildren(...(rows.length ? [element('thead', null, head),
    element('tbody', null, ...rows.map((row) => element('tr', null, ...row.map((cell) => element('td', null, cell)))))] : []));
  if (focused) [...byID(id).querySelectorAll('a')].find((a) => a.hash === focused)?.focus();
}
