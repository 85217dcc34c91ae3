// The paths that one client requests most, on the Sessions page. Each server knows only the requests that it gets.
import { Feed } from './feed.js';
import { Card, pathColumns, pathNotes } from './load_card.js';
import { askMembers, listMembers } from './members.js';
import { byID, say } from './page.js';
import { explain, isDenied } from './requests.js';
import { filteredClient } from './session_filter.js';

/** @import { PathUsage } from './load_card.js' */
/** @typedef {{id?: number, answer?: {paths: PathUsage[], paths_of?: string}, failure?: string}} Reply */

let client = '';

/** @type {Reply[]} */
let replies = [];

const card = new Card(byID('client-load'), 'client-paths', 'clientPaths', pathColumns.filter(({ word }) => word !== 'watchPaths'), draw);

/** @returns {Promise<Reply[]>} */
async function askPaths() {
  const command = `top?scope=server&paths_of=${encodeURIComponent(client)}`;
  return askMembers(await listMembers(), command, (ask) => ask(command)).catch((e) => {
    if (isDenied(e)) return [{ failure: explain(e) }];
    throw e;
  });
}

/** @param {Reply[]} latest */
function show(latest) {
  replies = latest;
  draw();
}

export const clientPathsFeed = new Feed({ ask: askPaths, draw: show, clear: () => show([]), regions: ['client-paths'], pause: 2000, needsLeader: true });

/** followFilteredClient shows the paths of the client that the filter names, if it names one. */
export function followFilteredClient() {
  if (client !== filteredClient()) clientPathsFeed.forget();
  client = filteredClient();
  byID('client-load').hidden = !client;
  draw();
  if (client) clientPathsFeed.start();
  else clientPathsFeed.stop();
}

/** sum adds up the members' rows for each path. */
function sum() {
  /** @type {Map<string, PathUsage>} */
  const rows = new Map();
  for (const u of replies.flatMap(({ answer }) => (answer?.paths_of ? answer.paths : []))) {
    const key = `${u.subtree} ${u.path}`;
    const row = rows.get(key) ?? { ...u, requests_per_second: 0, bytes_per_second: 0, wait_seconds_per_second: 0 };
    row.requests_per_second += u.requests_per_second;
    row.bytes_per_second += u.bytes_per_second;
    row.wait_seconds_per_second += u.wait_seconds_per_second;
    rows.set(key, row);
  }
  return [...rows.values()].sort((a, b) => b.requests_per_second - a.requests_per_second);
}

function draw() {
  const missing = replies.flatMap(({ id, answer, failure }) => failure ?? (answer?.paths_of ? [] : say('noClientPaths', id)));
  card.draw(sum(), (shown) => [...missing, replies.length > 0 && !missing.length && !shown.length && say('noPaths'), ...pathNotes(shown)]);
}
