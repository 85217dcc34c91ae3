// Who is logged in. The login itself is in a cookie that no script can read, and that all tabs share.
import { closeDialog, openDialog, showDialog } from './dialog.js';
import { verbatim } from './dom.js';
import { keepDraft, resumeDrafts } from './drafts.js';
import { byID, element, say } from './page.js';
import { bindRequests, loginIsKnown, sendUnbound } from './requests.js';

/**
 * @typedef {object} Login What GET /console/login says.
 * @property {string} id changes with each login
 * @property {string | null} user of the login, or else of the browser's certificate
 * @property {string} [identity] is the same for all logins of one user, also after a restart
 * @property {number} [expires_in_ms] only after a login
 * @property {string} [certificate] its rights add to those of the login
 * @property {boolean} [required] clients must authenticate
 * @property {string[]} [missing_schemes] the user needs one of them to search or edit
 * @property {boolean} [super_users_only]
 * @property {boolean} [browsing_off]
 * @property {boolean} [unknown_host]
 * @property {boolean} [tickets] the server accepts Kerberos
 * @property {string} [first_user_command] creates a user, if the server's configuration has none
 */

const checkInterval = 5000; // milliseconds; a hidden tab makes no other request

/** @type {Login} */
let login = { id: '', user: null };
let expiresAt = Infinity;
let lastAsked = 0;
let lastAnswered = 0;

const otherTabs = new BroadcastChannel('troupe-login');

/** logins emits "change" when the login has ended or changed. Whoever keeps something that was read must then drop it. */
export const logins = new EventTarget();

export const currentLogin = () => login;

export async function currentUser() {
  await loginIsKnown;
  return login.user;
}

/**
 * forLogin returns the variant of a word that does not ask a user who is logged in to log in.
 * @param {string} word
 */
export const forLogin = (word) => (login.expires_in_ms === undefined ? word : `${word} loggedIn`);

/** @param {Login} next */
function setLogin(next) {
  const before = login;
  login = next;
  expiresAt = Date.now() + (next.expires_in_ms ?? Infinity);
  const isLoggedIn = next.expires_in_ms !== undefined;
  byID('user-name').textContent = next.user;
  byID('user-certificate').textContent = next.certificate ? `+ ${next.certificate}` : '';
  byID('log-in').hidden = isLoggedIn;
  byID('log-out').hidden = !isLoggedIn;
  byID('unknown-host').hidden = !next.unknown_host;
  if (next.id === before.id && next.identity === before.identity) return;
  bindRequests(next.id, checkLogin);
  if (!before.id) return; // the page has just been loaded
  const draft = closeDialog();
  if (draft) keepDraft(before.identity, () => showDialog(draft));
  logins.dispatchEvent(new Event('change'));
  resumeDrafts(next.identity);
}

async function checkLogin() {
  const mine = ++lastAsked;
  const answer = await sendUnbound('login').catch(() => null); // the header says that the server does not answer
  if (!answer || mine < lastAnswered) return;
  lastAnswered = mine;
  setLogin(answer);
}

/** followLogin notices a login that has expired, or has ended with the server's restart. */
export async function followLogin() {
  await checkLogin();
  if (Date.now() > expiresAt) setLogin({ id: 'none', user: null, required: login.required }); // also while the server is gone
  setTimeout(followLogin, login.id ? checkInterval : 1000);
}

/** @type {(route: 'login' | 'logout', body: object) => Promise<void>} */
async function changeLogin(route, body) {
  await sendUnbound(route, body);
  otherTabs.postMessage('changed');
  await checkLogin();
}

otherTabs.addEventListener('message', checkLogin);

/**
 * logIn logs the user in with a Kerberos ticket, if the browser has one for this server, or asks for a password.
 * @param {string} path a znode whose ACL may name the user
 */
export async function logIn(path) {
  if (login.tickets) {
    try {
      await changeLogin('login', { ticket: true });
      return;
    } catch { /* users of ACLs have passwords */ }
  }
  const name = element('input', { ...verbatim, id: 'user', autocomplete: 'username', required: '' });
  const password = element('input', { id: 'password', type: 'password', autocomplete: 'current-password' });
  const command = login.first_user_command ? [element('pre', { id: 'first-user', class: 'stored' }, login.first_user_command)] : [];
  openDialog({
    title: say('logIn'),
    action: say('logIn'),
    notes: [say('whoMay'), command.length ? say('firstUser') : ''],
    fields: [...command, element('label', { for: 'user' }, say('user')), name, element('label', { for: 'password' }, say('password')), password],
    async act() {
      const secret = password.value;
      password.value = '';
      await changeLogin('login', { user: name.value, password: secret, path });
    },
    onDone: () => byID('log-out').focus(),
  });
}

export const logOut = () => changeLogin('logout', {});
