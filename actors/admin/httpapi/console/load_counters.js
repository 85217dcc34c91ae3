// The counters of all members that the Load page shows: failures, and requests by top-level znode.

/**
 * @typedef {import('./members.js').Reply<Record<string, number>>} Sample A reply to the command "monitor".
 * @typedef {{name: string, total: number, rate: number | null}} Counter Its rate is null until there are two samples.
 */

const maxSampleDistance = 15000; // milliseconds; a rate over the time for which the tab was hidden is not a current one

export class Counters {
  /** @type {{isThis: boolean, latest: Sample, before?: Sample}[]} */
  sources = [];

  /**
   * @param {Sample[]} samples
   * @param {number | undefined} ownID
   */
  update(samples, ownID) {
    const earlier = this.sources.map((source) => source.latest);
    this.sources = samples.map((latest) => ({
      isThis: latest.id === ownID,
      latest,
      before: earlier.find((s) => s.id === latest.id && s.at < latest.at && latest.at - s.at < maxSampleDistance),
    }));
  }

  failures() {
    return this.sources.map((source) => source.latest).filter((sample) => sample.failure);
  }

  hasAnswer() {
    return this.sources.length > 0;
  }

  /**
   * sum adds up the metrics whose names match a pattern, by the pattern's first group.
   * @param {RegExp} pattern
   * @param {'each server counts its own' | 'each server counts all'} scope
   */
  sum(pattern, scope) {
    /** @type {Map<string, Counter>} */
    const sums = new Map();
    for (const { latest, before } of this.sources.filter((source) => source.isThis || scope === 'each server counts its own')) {
      for (const [metric, count] of Object.entries(latest.answer ?? {})) {
        const name = pattern.exec(metric)?.[1];
        if (name === undefined || !count) continue;
        const sum = sums.get(name) ?? { name, total: 0, rate: null };
        sums.set(name, sum);
        sum.total += count;
        if (before?.answer) sum.rate = (sum.rate ?? 0) + Math.max(count - (before.answer[metric] ?? 0), 0) / ((latest.at - before.at) / 1000);
      }
    }
    return sums;
  }
}
