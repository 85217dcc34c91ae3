// The user of the console. The login itself is in a cookie that no script can read.
import { openDialog } from './dialog.js';
import { verbatim } from './dom.js';
import { byID, element, say, send } from './page.js';

/** @type {string | null | undefined} */
let user; // null without a login; undefined until the server was asked
let hasKerberos = false;
let firstUserCommand = ''; // creates a user, if the server's configuration has none

/** logins emits "change" when somebody has logged in, and when the login has ended. */
export const logins = new EventTarget();

export async function currentUser() {
  if (user === undefined) {
    const known = await send('login');
    hasKerberos = known.tickets === true;
    firstUserCommand = known.first_user_command ?? '';
    setUser(known.user);
  }
  return user;
}

/**
 * forLogin returns the variant of a word that does not ask a user who is logged in to log in. Call currentUser first.
 * @param {string} word
 */
export const forLogin = (word) => (user ? `${word} loggedIn` : word);

/** @param {string | null} name */
export function setUser(name) {
  const changed = user !== undefined && user !== name;
  user = name;
  byID('user-name').textContent = name;
  byID('log-in-hint').hidden = name !== null;
  byID('log-in').hidden = name !== null;
  byID('log-out').hidden = name === null;
  if (changed) logins.dispatchEvent(new Event('change'));
}

/**
 * logIn logs the user in with a Kerberos ticket, if the browser has one for this server, or asks for a password.
 * @param {string} path a znode whose ACL may name the user
 */
export async function logIn(path) {
  if (hasKerberos) {
    try {
      setUser((await send('login', { ticket: true })).user);
      return;
    } catch { /* users of ACLs have passwords */ }
  }
  const name = element('input', { ...verbatim, id: 'user', autocomplete: 'username', required: '' });
  const password = element('input', { id: 'password', type: 'password', autocomplete: 'current-password' });
  const command = firstUserCommand ? [element('pre', { id: 'first-user', class: 'stored' }, firstUserCommand)] : [];
  openDialog({
    title: say('logIn'),
    action: say('logIn'),
    notes: [say('whoMay'), firstUserCommand && say('firstUser')],
    fields: [...command, element('label', { for: 'user' }, say('user')), name, element('label', { for: 'password' }, say('password')), password],
    async act() {
      const secret = password.value;
      password.value = '';
      setUser((await send('login', { user: name.value, password: secret, path })).user);
    },
    onDone: () => byID('log-out').focus(),
  });
}

export async function logOut() {
  await send('logout', {});
  setUser(null);
}
