// A feed keeps a part of a page up to date. Whatever a page shows of the server comes through one, so two rules hold on all
// pages: what is not current is dimmed and dated, and what was read for one login goes with it.
import { setText } from './dom.js';
import { logins } from './login.js';
import { byID, moment, number, say } from './page.js';
import { explain, isDenied } from './requests.js';

const maxAge = 10000; // milliseconds for which an answer counts as current; one that waits for a hung member takes 3 s
const maxPause = 10000;
const reviewInterval = 500;

/** @type {Set<Feed<any>>} */
const feeds = new Set();

let server = { isSilent: false, hasLeader: true };

/**
 * @template Answer
 * @typedef {object} Source
 * @property {() => Promise<Answer>} ask
 * @property {(answer: Answer) => void} draw
 * @property {() => void} clear removes all that draw has shown
 * @property {string[]} regions the ids of the elements to dim
 * @property {number} pause milliseconds between an answer and the next question
 * @property {boolean} [isCostly] the pause grows if the server is slow
 * @property {(answer: Answer) => number} [answeredAt] when the servers had done their work, if the feed then waits for a hung one
 * @property {boolean} [needsLeader] without a leader, the answer may be out of date
 * @property {(age: number) => void} [drawOutdated] is called repeatedly while the last answer is not current
 */

/** @template Answer */
export class Feed {
  isRunning = false;
  hasAnswer = false;
  currentAt = 0; // when the answer that is shown was last known to be current; 0 if never
  backoff = 0; // milliseconds by which the feed has delayed its next question, to spare a slow server
  failure = '';
  timer = 0;
  generation = 0;

  /** @param {Source<Answer>} source */
  constructor(source) {
    this.source = source;
    feeds.add(this);
  }

  /** start asks at once, and then repeatedly. The answer to an earlier question is dropped. */
  start() {
    if (!this.isRunning && server.hasLeader && !server.isSilent) this.failure = ''; // it is from an earlier visit
    this.stop();
    this.isRunning = true;
    return this.poll(this.generation);
  }

  stop() {
    clearTimeout(this.timer);
    this.generation++;
    this.isRunning = false;
  }

  forget() {
    this.hasAnswer = false;
    this.currentAt = 0;
    this.source.clear();
  }

  /** @param {number} generation */
  async poll(generation) {
    const { ask, draw, pause, isCostly, answeredAt, needsLeader } = this.source;
    const began = Date.now();
    let idle = 0;
    try {
      const answer = await ask();
      if (generation !== this.generation) return;
      this.failure = '';
      this.hasAnswer = true;
      if (server.hasLeader || !needsLeader) this.currentAt = began;
      if (answeredAt) idle = Date.now() - answeredAt(answer);
      draw(answer);
    } catch (e) {
      if (generation !== this.generation) return;
      this.failure = explain(e);
      if (isDenied(e)) this.forget();
    }
    review();
    if (generation !== this.generation) return;
    const next = () => document.hidden || this.poll(generation); // a tab that is shown again restarts its feeds
    this.backoff = isCostly ? Math.max(Math.min(5 * (Date.now() - began - idle), maxPause) - pause, 0) : 0;
    this.timer = setTimeout(next, pause + this.backoff);
  }

  isOutdated() {
    const lacksLeader = Boolean(this.source.needsLeader) && !server.hasLeader;
    const isOld = Date.now() - this.currentAt > maxAge + this.backoff;
    return this.hasAnswer && (Boolean(this.failure) || server.isSilent || lacksLeader || isOld);
  }
}

/** @param {(feed: Feed<unknown>) => boolean} isSelected */
function restartAll(isSelected = () => true) {
  for (const feed of feeds) {
    if (feed.isRunning && isSelected(feed)) feed.start();
  }
}

/**
 * setServerState tells all feeds what the health report says, which they would otherwise learn only at a timeout.
 * @param {Partial<typeof server>} state
 */
export function setServerState(state) {
  const before = server;
  server = { ...server, ...state };
  const hasRecovered = (before.isSilent && !server.isSilent) || (!before.hasLeader && server.hasLeader);
  const failed = hasRecovered ? [...feeds].filter((feed) => feed.isRunning && feed.failure) : [];
  for (const feed of failed) feed.failure = ''; // it would contradict the header
  restartAll((feed) => failed.includes(feed) || (server.hasLeader !== before.hasLeader && Boolean(feed.source.needsLeader)));
  review();
}

/** review shows why the feeds of the present page fail, and how old their answers are. */
export function review() {
  const running = [...feeds].filter((feed) => feed.isRunning);
  const failure = running.find((feed) => feed.failure)?.failure ?? '';
  setText(byID('trouble'), failure);
  byID('trouble').hidden = !failure;
  byID('main').classList.toggle('failed', Boolean(failure)); // during an outage, its explanation then replaces the page
  const outdated = running.filter((feed) => feed.isOutdated() && feed.source.regions.some((id) => byID(id).checkVisibility()));
  for (const feed of running) {
    for (const id of feed.source.regions) byID(id).classList.toggle('outdated', outdated.includes(feed));
  }
  for (const feed of outdated) feed.source.drawOutdated?.(Date.now() - feed.currentAt);
  const oldest = Math.min(...outdated.map((feed) => feed.currentAt));
  byID('age').hidden = !outdated.length;
  if (!outdated.length) setText(byID('age'), '');
  else setText(byID('age'), oldest ? say('outdated', moment(oldest), number((Date.now() - oldest) / 1000)) : say('undated'));
}

setInterval(review, reviewInterval);
document.addEventListener('visibilitychange', () => {
  if (document.hidden) return;
  review();
  restartAll();
});
logins.addEventListener('change', () => {
  for (const feed of feeds) {
    feed.failure = '';
    feed.forget();
  }
  restartAll();
  review();
});
