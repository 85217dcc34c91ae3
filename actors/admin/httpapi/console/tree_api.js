// The requests of the Tree page. Each is made for the user who has logged in, or else for the browser's address.
import { currentUser, setUser } from './login.js';
import { ask, element, Refused, request, say, send } from './page.js';
import { nameOf } from './paths.js';

/**
 * @typedef {{scheme: string, id: string, perms: string, password?: string}} ACLEntry
 * @typedef {{name: string, session: string, host?: string, label?: string, pid?: number}} Holder
 * @typedef {{czxid: string, mzxid: string, ctime: number, mtime: number, version: number, aversion: number,
 *   ephemeral_owner: string | number, data_length: number, num_children: number}} Stat
 * @typedef {{path: string, kind: string, data: string | null, stat: Stat, acl: ACLEntry[], holders?: Holder[], may?: string[],
 *   children: string[], child_details: Omit<Summary, 'name'>[]}} Znode It has only its first children.
 * @typedef {{name: string, kind?: string, data_length: number, num_children: number}} Summary It has no kind if the znode is unreadable.
 * @typedef {{path: string, filter: string, stamp: string, summarize: string[]}} ListingRequest
 * @typedef {{state: 'listed' | 'unchanged' | 'missing' | 'unreadable', stamp: string, names?: string[], matching: number,
 *   summaries?: Summary[]}} Listing
 * @typedef {{path: string, excerpt?: string}} Match
 * @typedef {{searched: number, matches: number, unreadable: number}} Totals
 * @typedef {{match?: Match, totals?: Totals, end?: string, error?: string}} SearchEvent
 * @typedef {{do: 'delete' | 'acl', path: string, czxid: string, acl?: ACLEntry[], aversion?: number, preview?: boolean,
 *   scope?: 'unchanged' | 'everything', fingerprint?: string}} SubtreeEdit
 * @typedef {{found: number, ephemeral: number, pending: number, changed: number, vanished: number, unknown: number,
 *   kept: Record<string, number> | null, listed?: {path: string, reason: string}[]}} SubtreeTotals
 * @typedef {{count: number, example: string}} Sample
 * @typedef {{replaced: (Sample & {acl: ACLEntry[], widened: boolean})[], unlisted: number, gains: (Sample & ACLEntry)[]}} ACLChanges
 * @typedef {{run?: string, phase?: string, totals?: SubtreeTotals, end?: string, error?: string, reason?: string,
 *   fingerprint?: string, acls?: ACLChanges}} SubtreeEvent
 */

const byAddress = { Authorization: 'ip' };
const maxPaneChildren = 50;
const maxRequestBytes = 120000; // for listings; the server's limit is a little higher

/**
 * asUser makes a request, and repeats it without a user if the login has ended.
 * @template T
 * @param {(loggedIn: boolean) => Promise<T>} attempt
 */
async function asUser(attempt) {
  if (await currentUser()) {
    try {
      return await attempt(true);
    } catch (e) {
      if (!(e instanceof Refused) || e.reason !== 'login') throw e;
      setUser(null);
    }
  }
  return attempt(false);
}

/** @type {(status: number, text: string) => Refused} */
function refusal(status, text) {
  const { error, reason } = text.startsWith('{') ? JSON.parse(text) : { error: text.trim(), reason: '' };
  return new Refused(status, error, reason);
}

/** @type {(route: string, body: object, signal: AbortSignal) => Promise<Response>} */
const query = (route, body, signal) => asUser(async (loggedIn) => {
  const headers = { 'Content-Type': 'application/json', ...(loggedIn ? {} : byAddress) };
  const response = await fetch(route, { method: 'POST', headers, body: JSON.stringify(body), signal }).catch(() => null);
  if (!response) throw new Error(say('gone'));
  if (!response.ok) throw refusal(response.status, await response.text());
  return response;
});

/** @type {(path: string) => Promise<Znode>} */
export function readZnode(path) {
  const route = `znode?path=${encodeURIComponent(path)}&limit=${maxPaneChildren}`;
  return asUser((loggedIn) => (loggedIn ? send(route) : ask(route, byAddress)));
}

/**
 * fitting returns as many of the first items as fit in a number of bytes of JSON.
 * @type {<T>(items: T[], bytes: number) => T[]}
 */
function fitting(items, bytes) {
  let size = 0;
  return items.filter((item) => {
    size += new TextEncoder().encode(JSON.stringify(item)).length + 1;
    return size <= bytes;
  });
}

/**
 * listChildren returns a listing for each parent. That takes several requests if one, or its response, would be too large.
 * @param {ListingRequest[]} wanted
 */
export async function listChildren(wanted) {
  const all = wanted.map((parent) => ({ ...parent, summarize: fitting(parent.summarize, maxRequestBytes * 0.9) }));
  /** @type {Listing[]} */
  const listings = [];
  while (listings.length < all.length) {
    const rest = all.slice(listings.length);
    const parents = rest.slice(0, Math.max(fitting(rest, maxRequestBytes).length, 1));
    const response = await query('children', { parents }, AbortSignal.timeout(30000));
    listings.push(...(await response.json()).listings);
  }
  return listings;
}

/**
 * stream yields the lines of a response as they arrive.
 * @param {string} route
 * @param {object} wanted
 * @param {AbortSignal} signal
 */
async function* stream(route, wanted, signal) {
  const { body } = await query(route, wanted, signal);
  if (!body) return;
  const reader = body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = '';
  for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
    const lines = (rest + chunk.value).split('\n');
    rest = lines.pop() ?? '';
    yield* lines.map((line) => JSON.parse(line));
  }
}

/** @type {(wanted: {path: string, text: string, by: string}, signal: AbortSignal) => AsyncGenerator<SearchEvent>} */
export const search = (wanted, signal) => stream('search', wanted, signal);

/** @type {(edit: SubtreeEdit, signal: AbortSignal) => AsyncGenerator<SubtreeEvent>} */
export const editSubtree = (edit, signal) => stream('subtree', edit, signal);

/** @param {string} run from the first event of the edit */
export const stopSubtreeEdit = (run) => send('subtree_stop', { run });

/** @param {string} path */
const exportSubtree = (path) => asUser(async (loggedIn) => {
  const route = `export_subtree?path=${encodeURIComponent(path)}`;
  const { status, text } = await (loggedIn ? request(route) : request(`${document.documentElement.dataset.commands}/${route}`, { headers: byAddress }));
  if (status === 413) throw new Error(say('exportTooLarge'));
  if (!text.startsWith('#')) throw refusal(status, text);
  return text;
});

/**
 * downloadSubtree saves a subtree in the format that 'troupe import' reads, and returns the file's name.
 * @param {string} path
 */
export async function downloadSubtree(path) {
  const file = new Blob([await exportSubtree(path)], { type: 'application/yaml' });
  const link = element('a', { href: URL.createObjectURL(file), download: `${nameOf(path) || 'root'}.yaml` });
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60000);
  return link.download;
}

/** @type {(acl: ACLEntry[]) => Promise<{acl: ACLEntry[], keeps_admin: boolean, keeps_read: boolean}>} */
export const previewACL = (acl) => send('acl_preview', { acl });

/** edits emits "saved" after each change that the user has made. */
export const edits = new EventTarget();

/**
 * @param {{do: 'create' | 'set' | 'acl' | 'delete', path: string, data?: string, acl?: ACLEntry[], version?: number,
 *   czxid?: string, aversion?: number}} edit
 */
export async function saveEdit(edit) {
  await send('znode', edit);
  edits.dispatchEvent(new Event('saved'));
}
