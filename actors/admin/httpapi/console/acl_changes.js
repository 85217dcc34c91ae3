// The part of a subtree's preview that says which ACLs are replaced, and who gains access.
import { element, number, say, stored } from './page.js';

/** @import { ACLChanges, ACLEntry } from './tree_api.js' */

/** @param {ACLEntry[]} acl */
export const aclText = (acl) => acl.map((a) => `${a.scheme}:${a.id}:${a.perms}`).join('\n');

/** @param {ACLChanges['gains'][number]} gain */
function gainItem({ scheme, id, perms, count, example }) {
  const who = scheme === 'world' ? say('everybody') : stored(`${scheme}:${scheme === 'digest' ? id.split(':')[0] : id}`);
  const what = [...perms].map((letter) => say(`permission ${letter}`)).join(', ');
  return element('li', null, element('b', null, who), `: ${what}. ${say('gainedOn', number(count))} `, stored(example));
}

/** @param {ACLChanges['replaced'][number]} replaced */
function replacedRow({ acl, count, example, widened }) {
  const badge = widened ? [' ', element('span', { class: 'badge widened' }, say('widened'))] : [];
  return element('tr', null, element('td', null, stored(aclText(acl)), ...badge), element('td', null, number(count)), element('td', null, stored(example)));
}

/** @param {ACLChanges} changes */
export function aclChangeParts({ replaced, unlisted, gains }) {
  const verdict = gains.length
    ? element('div', { id: 'subtree-gains', class: 'caution', role: 'alert' }, element('strong', null, say('gainsAccess')), element('ul', null, ...gains.map(gainItem)))
    : element('p', { class: 'note' }, say('nobodyGains'));
  const head = element('tr', null, ...['presentACL', 'znodes', 'example'].map((word) => element('th', { scope: 'col' }, say(word))));
  const table = element('table', null, element('thead', null, head), element('tbody', null, ...replaced.map(replacedRow)));
  const notes = unlisted ? [element('p', { class: 'note' }, say('unlistedACLs', number(unlisted)))] : [];
  return [verdict, element('div', { id: 'subtree-replaced' }, table), ...notes];
}
