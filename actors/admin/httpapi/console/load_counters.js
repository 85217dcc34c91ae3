// The counters of all members that the Load page shows: failures, and requests by top-level znode.
import { explain } from './dialog.js';
import { say } from './page.js';
import { askOf } from './watches.js';

/** @import { Member } from './watches.js' */

/**
 * @typedef {{at: number, counts: Record<string, number>}} Sample A reply of the command "monitor".
 * @typedef {{isThis: boolean, askedAt?: number, latest?: Sample, before?: Sample, error?: string}} Source
 * @typedef {{name: string, total: number, rate: number | null}} Counter Its rate is null until there are two samples.
 */

const overdueAfter = 5000; // milliseconds without an answer after which a member is left out

export class Counters {
  /** @type {Map<number | undefined, Source>} */
  sources = new Map();

  /**
   * update asks each member that is not being asked already. A hung member must neither delay the others, nor take all of the
   * browser's connections.
   * @param {Member[]} members
   * @param {() => void} onAnswer
   */
  update(members, onAnswer) {
    this.sources = new Map(members.map((m) => [m.id, this.sources.get(m.id) ?? { isThis: Boolean(m.this) }]));
    for (const member of members) {
      const source = this.sources.get(member.id);
      if (source) sample(member, source).then(onAnswer);
    }
  }

  missing() {
    return [...this.sources].flatMap(([id, { error }]) => (error ? [{ id, error }] : []));
  }

  hasAnswer() {
    return [...this.sources.values()].some((source) => source.latest);
  }

  /**
   * sum adds up the metrics whose names match a pattern, by the pattern's first group.
   * @param {RegExp} pattern
   * @param {'each server counts its own' | 'each server counts all'} scope
   */
  sum(pattern, scope) {
    /** @type {Map<string, Counter>} */
    const sums = new Map();
    const sources = [...this.sources.values()].filter((source) => source.isThis || scope === 'each server counts its own');
    for (const { latest, before } of sources) {
      for (const [metric, count] of Object.entries(latest?.counts ?? {})) {
        const name = pattern.exec(metric)?.[1];
        if (name === undefined || !count) continue;
        const sum = sums.get(name) ?? { name, total: 0, rate: null };
        sums.set(name, sum);
        sum.total += count;
        if (latest && before) sum.rate = (sum.rate ?? 0) + Math.max(count - (before.counts[metric] ?? 0), 0) / ((latest.at - before.at) / 1000);
      }
    }
    return sums;
  }
}

/** @type {(member: Member, source: Source) => Promise<void>} */
async function sample(member, source) {
  /** @param {string} error */
  const fail = (error) => Object.assign(source, { error, latest: undefined, before: undefined });
  if (source.askedAt !== undefined) {
    if (performance.now() - source.askedAt > overdueAfter) fail(say('gone'));
    return;
  }
  source.askedAt = performance.now();
  try {
    const counts = await askOf(member, 'monitor');
    Object.assign(source, { error: '', before: source.latest, latest: { at: performance.now(), counts } });
  } catch (e) {
    fail(explain(e));
  }
  source.askedAt = undefined;
}
