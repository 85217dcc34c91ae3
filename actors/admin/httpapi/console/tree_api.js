// The requests of the Tree page. Each is made for the user who has logged in, or else for the browser's address.
import { currentUser } from './login.js';
import { element, say } from './page.js';
import { nameOf } from './paths.js';
import { ask, commandURL, exchange, isOutcomeUnknown, NoAnswer, posting, readJSON, Refused, request, send } from './requests.js';

/**
 * @typedef {{scheme: string, id: string, perms: string, password?: string}} ACLEntry
 * @typedef {{name: string, session: string, host?: string, label?: string, pid?: number}} Holder
 * @typedef {{czxid: string, mzxid: string, pzxid: string, ctime: number, mtime: number, version: number, cversion: number, aversion: number,
 *   ephemeral_owner: string | number, data_length: number, num_children: number}} Stat
 * @typedef {{path: string, kind: string, data: string | null, stat: Stat, acl: ACLEntry[], holders?: Holder[], may?: string[],
 *   children: string[], child_details: Omit<Summary, 'name'>[], child_acl?: ACLEntry[]}} Znode It has only its first children. It has
 *   no child_acl if its ACL cannot be copied.
 * @typedef {{name: string, kind?: string, data_length: number, num_children: number}} Summary It has no kind if the znode is unreadable.
 * @typedef {{path: string, filter: string, stamp: string, summarize: string[], omit_names?: boolean}} ListingRequest
 * @typedef {{state: 'listed' | 'unchanged' | 'missing' | 'unreadable', stamp: string, names?: string[], matching: number,
 *   summaries?: Summary[]}} Listing
 * @typedef {{path: string, excerpt?: string}} Match
 * @typedef {{searched: number, matches: number, unreadable: number}} Totals
 * @typedef {{match?: Match, totals?: Totals, end?: string}} SearchEvent
 * @typedef {{do: 'delete' | 'acl', path: string, czxid: string, acl?: ACLEntry[], aversion?: number, preview?: boolean,
 *   scope?: 'unchanged' | 'everything', fingerprint?: string}} SubtreeEdit
 * @typedef {{found: number, ephemeral: number, pending: number, changed: number, vanished: number, already?: number, unknown: number,
 *   kept: Record<string, number> | null, listed?: {path: string, reason: string}[]}} SubtreeTotals
 * @typedef {{count: number, example: string}} Sample
 * @typedef {{replaced: (Sample & {acl: ACLEntry[], widened: boolean})[], unlisted: number, gains: (Sample & ACLEntry)[]}} ACLChanges
 * @typedef {{run?: string, phase?: string, totals?: SubtreeTotals, end?: string, error?: string, reason?: string,
 *   fingerprint?: string, acls?: ACLChanges}} SubtreeEvent
 * @typedef {{do: 'create' | 'set' | 'acl' | 'delete', path: string, data?: string, acl?: ACLEntry[], version?: number,
 *   seen?: string, czxid?: string, aversion?: number}} Edit Its czxid and aversion are those of the znode seen, by default of path.
 */

const maxPaneChildren = 50;
const maxRequestBytes = 120000; // for listings; the server's limit is a little higher

/** @returns {Promise<Record<string, string>>} */
const authorization = async () => (await currentUser() ? {} : { Authorization: 'ip' });

/** @type {(path: string) => Promise<Znode>} */
export async function readZnode(path) {
  const route = `znode?path=${encodeURIComponent(path)}&limit=${maxPaneChildren}`;
  return await currentUser() ? send(route) : ask(route, await authorization());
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
 * askedNames returns those of a parent's children that listChildren asks about.
 * @param {string[]} names
 */
export const askedNames = (names) => fitting(names, maxRequestBytes * 0.9);

/**
 * listChildren returns a listing for each parent. That takes several requests if one, or its response, would be too large.
 * @param {ListingRequest[]} wanted
 */
export async function listChildren(wanted) {
  const all = wanted.map((parent) => ({ ...parent, summarize: askedNames(parent.summarize) }));
  /** @type {Listing[]} */
  const listings = [];
  while (listings.length < all.length) {
    const rest = all.slice(listings.length);
    const parents = rest.slice(0, Math.max(fitting(rest, maxRequestBytes).length, 1));
    const answer = await request('children', { ...posting({ parents }, await authorization()), signal: AbortSignal.timeout(30000) });
    listings.push(...answer.listings);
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
  const options = { ...posting(wanted, await authorization()), signal };
  /** @type {Response} */
  const { body } = await exchange(route, options, async (response) => (response.ok ? response : readJSON(response)));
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

/** newEditID lets the server recognize an edit that the page, the browser or a proxy sends again. */
const newEditID = () => crypto.getRandomValues(new Uint32Array(4)).join('-');

/** @type {(edit: SubtreeEdit, signal: AbortSignal) => AsyncGenerator<SubtreeEvent>} */
export const editSubtree = (edit, signal) => stream('subtree', { ...edit, id: newEditID() }, signal);

/** @param {string} run from the first event of the edit */
export const stopSubtreeEdit = (run) => send('subtree_stop', { run });

/** @param {string} path */
async function exportSubtree(path) {
  const route = `export_subtree?path=${encodeURIComponent(path)}`;
  /** @param {Response} response */
  const read = (response) => (response.ok && !response.headers.get('Content-Type')?.includes('json') ? response.text() : readJSON(response));
  return exchange(await currentUser() ? route : commandURL(route), { headers: await authorization() }, read).catch((e) => {
    if (e instanceof Refused && e.path) throw new Error(say('exportUnreadable', e.path));
    throw e instanceof Refused && e.status === 413 ? new Error(say('exportTooLarge')) : e;
  });
}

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

/** conflicts has the codes that an edit gets if it has been applied before: BadVersion, NodeExists and NoNode. */
const conflicts = ['-103', '-110', '-101'];

/** An EditSaver belongs to one dialog or editor. Only there is the same edit a repetition, and not a new request. */
export class EditSaver {
  unresolved = { text: '', id: '' }; // the last edit whose outcome is unknown

  /**
   * save returns only if the edit is applied, and reports a refusal only if it is not. Otherwise its error has the reason
   * "outcome".
   * @param {Edit} edit
   */
  async save(edit) {
    const text = JSON.stringify(edit);
    let mayBeApplied = text === this.unresolved.text;
    const id = mayBeApplied ? this.unresolved.id : newEditID();
    const attempt = () => send('znode', { ...edit, id });
    try {
      await attempt().catch((e) => {
        if (!(e instanceof NoAnswer) || e.isTimeout) throw e;
        mayBeApplied = true;
        return attempt(); // the server remembers the outcome
      });
    } catch (e) {
      const isRefusal = e instanceof Refused && !isOutcomeUnknown(e);
      const answersForAll = isRefusal && [403, 409].includes(e.status) && !conflicts.includes(e.reason);
      if (isRefusal && (!mayBeApplied || answersForAll)) throw e;
      this.unresolved = { text, id };
      if ((e instanceof NoAnswer && e.isTimeout) || !await isApplied(edit)) throw new Refused(503, 'outcome');
    }
    this.unresolved = { text: '', id: '' };
    edits.dispatchEvent(new Event('saved'));
  }
}

/**
 * isApplied reports whether the znode proves that an edit has had its effect. A new znode proves nothing: it may have been there.
 * @param {Edit} edit
 */
async function isApplied({ do: action, path, data, acl, version = 0, czxid }) {
  try {
    const { stat, ...now } = await readZnode(path);
    if (stat.czxid !== czxid) return false;
    if (action === 'set') return stat.version === version + 1 && (now.data ?? '') === data;
    return action === 'acl' && stat.aversion === version + 1 && JSON.stringify(now.acl) === JSON.stringify(acl);
  } catch (e) {
    return action === 'delete' && e instanceof Refused && e.status === 404;
  }
}
