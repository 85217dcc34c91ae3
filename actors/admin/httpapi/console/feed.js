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
 * @property {(answer: Answer) => boolean | void} draw returns false if the answer is final
 * @property {() => void} clear removes all that draw has shown
 * @property {string[]} regions the ids of the elements to dim
 * @property {number} pause milliseconds between an answer and the next question
 * @property {boolean} [isCostly] the pause grows if the server is slow
 * @property {boolean} [needsLeader] without a leader, the answer may be out of date
 * @property {(age: number) => void} [drawOutdated] is called repeatedly while the last answer is not current
 */

/** @template Answer */
export class Feed {
  isRunning = false;
  hasAnswer = false;
  currentAt = 0; // when the answer that is shown was last known to be current; 0 if never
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
    const { ask, draw, pause, isCostly, needsLeader } = this.source;
    const began = Date.now();
    let isFinal = false;
    try {
      const answer = await ask();
      if (generation !== this.generation) return;
      this.failure = '';
      this.hasAnswer = true;
      if (server.hasLeader || !needsLeader) this.currentAt = began;
      isFinal = draw(answer) === false;
    } catch (e) {
      if (generation !== this.generation) return;
      this.failure = explain(e);
      if (isDenied(e)) this.forget();
    }
    review();
    if (isFinal || generation !== this.generation) return;
    const next = () => document.hidden || this.poll(generation); // a tab that is shown again restarts its feeds
    this.timer = setTimeout(next, isCostly ? Math.min(Math.max(pause, 5 * (Date.now() - began)), maxPause) : pause);
  }

  isOutdated() {
    const lacksLeader = Boolean(this.source.needsLeader) && !server.hasLeader;
    const isOld = Date.now() - this.currentAt > maxAge;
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
  const hadLeader = server.hasLeader;
  server = { ...server, ...state };
  if (server.hasLeader !== hadLeader) restartAll((feed) => Boolean(feed.source.needsLeader));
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
