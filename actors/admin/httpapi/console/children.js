import { byID, bytes, element, number, say, treeLink } from './page.js';

const pageSize = 100;
const typingPause = 200; // milliseconds after the last key until the filter is applied

let offset = 0;
let matching = 0;
let changed = () => {};
let typing = 0;

// onPageChange sets the function to call when the user wants other children.
export function onPageChange(f) {
  changed = f;
}

// resetPage shows the first page of all children, as for a znode that was just opened.
export function resetPage() {
  offset = 0;
  byID('children-filter').value = '';
}

// pageQuery returns the URL parameters that select the page.
export const pageQuery = () => `filter=${encodeURIComponent(byID('children-filter').value)}&offset=${offset}&limit=${pageSize}`;

export const childLinks = () => [...document.querySelectorAll('#children a')];

// rove makes a child the only one that the Tab key reaches. The arrow keys reach the others.
export function rove(to) {
  for (const a of childLinks()) a.tabIndex = a === to ? 0 : -1;
}

// drawChildren draws the page of children in a server's answer about a znode.
export function drawChildren(z) {
  ({ offset, matching } = z);
  const names = z.children;
  const filtered = byID('children-filter').value !== '';
  byID('children-title').textContent = `${say('children')} (${number(z.stat.num_children)})`;
  byID('children-form').hidden = z.stat.num_children < 10 && !filtered;
  byID('children').replaceChildren(...names.map((name, i) => row(z.path, name, z.child_details[i], i)));
  byID('children-range').textContent = !names.length ? say(filtered ? 'noMatch' : 'noChildren')
    : names.length < z.stat.num_children ? say('childRange', number(offset + 1), number(offset + names.length), number(matching)) : '';
  byID('children-pages').hidden = matching <= pageSize;
  for (const b of byID('children-pages').children) b.setAttribute('aria-disabled', String(targetOf(b) === offset)); // a disabled button would lose the focus
  byID('children-keys').hidden = !names.length;
}

function row(parent, name, details, i) {
  const a = treeLink((parent === '/' ? '' : parent) + '/' + name, name);
  a.role = 'treeitem';
  a.tabIndex = i ? -1 : 0;
  a.setAttribute('aria-describedby', `child-${i}`);
  if (details.holds) a.dataset.note = say('holds');
  const facts = details.kind ? [say(`znode ${details.kind}`), bytes(details.data_length), details.num_children ? say('childCount', number(details.num_children)) : ''] : [say('unreadable'), '', ''];
  return element('div', { role: 'none' }, a, element('span', { id: `child-${i}`, class: 'details' }, ...facts.map((text) => element('span', null, text))));
}

// targetOf returns the offset to which a paging button leads.
function targetOf(button) {
  const last = Math.floor(Math.max(matching - 1, 0) / pageSize) * pageSize;
  return { firstPage: 0, previousPage: Math.max(offset - pageSize, 0), nextPage: Math.min(offset + pageSize, last), lastPage: last }[button.dataset.word];
}

byID('children-pages').addEventListener('click', (event) => {
  if (!event.target.matches('button')) return;
  offset = targetOf(event.target);
  changed();
});
byID('children-filter').addEventListener('input', () => {
  offset = 0;
  clearTimeout(typing);
  typing = setTimeout(changed, typingPause);
});
byID('children-form').addEventListener('submit', (event) => event.preventDefault());
