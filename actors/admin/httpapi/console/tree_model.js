// What the Tree page knows of the tree: the children of the expanded znodes. It touches neither the page nor the network.
import { childOf, isWithin, lineage, nameOf, parentOf } from './paths.js';

/** @import { Listing, ListingRequest, Summary } from './tree_api.js' */

/**
 * @typedef {object} Branch An expanded znode.
 * @property {Listing['state'] | 'loading'} state
 * @property {string} stamp identifies the list of names; '' if it has to be fetched
 * @property {string[]} names
 * @property {number} matching the number of children that pass the filter; more than the names if the list is cut
 */

/**
 * @typedef {object} Row A znode, or a note about the children of its parent.
 * @property {string} path that of a note is its parent's, with '/.' appended
 * @property {number} depth
 * @property {number} position among its siblings, from 1
 * @property {number} siblings
 * @property {{word: string, count: number}} [note]
 */

/** @typedef {{parent: string, text: string}} Filter */

const maxSummaries = 10000;

export class TreeModel {
  /** @type {Map<string, Branch>} */
  branches = new Map();

  /** @type {Map<string, Summary>} */
  summaries = new Map();

  /** @type {Filter} */
  filter = { parent: '/', text: '' };

  selected = '/';

  /** @param {string} path */
  select(path) {
    this.selected = path;
    lineage(path).forEach((p) => this.expand(p));
  }

  /** @param {string} path */
  expand(path) {
    if (!this.branches.has(path)) this.branches.set(path, { state: 'loading', stamp: '', names: [], matching: 0 });
  }

  /** @param {string} path */
  collapse(path) {
    for (const p of this.branches.keys()) {
      if (isWithin(p, path)) this.branches.delete(p);
    }
  }

  /** forget drops all that was read, as when the user changes. The same znodes stay expanded. */
  forget() {
    const expanded = [...this.branches.keys()];
    this.branches.clear();
    this.summaries.clear();
    expanded.forEach((path) => this.expand(path));
  }

  /** @param {Filter} filter */
  setFilter(filter) {
    if (filter.text === this.filter.text && filter.parent === this.filter.parent) return;
    for (const { parent, text } of [this.filter, filter]) {
      const branch = this.branches.get(parent);
      if (branch && text) branch.stamp = '';
    }
    this.filter = filter;
  }

  /** @param {string} path */
  filterOf(path) {
    return path === this.filter.parent ? this.filter.text : '';
  }

  /** @param {string} path */
  hasChildren(path) {
    return Boolean(this.summaries.get(path)?.num_children || this.branches.get(path)?.names.length) || path === '/';
  }

  /** stale returns the expanded znodes whose children have to be fetched. */
  stale() {
    return [...this.branches].filter(([, branch]) => !branch.stamp).map(([path]) => path);
  }

  /**
   * requests returns what to ask so that the visible rows are current. Its cost does not depend on what is out of sight.
   * @param {Row[]} visible
   * @returns {ListingRequest[]}
   */
  requests(visible) {
    const znodes = visible.filter((row) => !row.note && row.depth > 0);
    const parents = new Set([...this.stale(), ...visible.flatMap((row) => lineage(row.path).reverse())]);
    return [...parents].filter((path) => this.branches.has(path)).map((path) => ({
      path,
      filter: this.filterOf(path),
      stamp: this.branches.get(path)?.stamp ?? '',
      summarize: znodes.filter((row) => parentOf(row.path) === path).map((row) => nameOf(row.path)),
    }));
  }

  /**
   * apply stores a listing, and reports whether the rows have changed.
   * @param {ListingRequest} request
   * @param {Listing} listing
   */
  apply({ path, filter }, { state, stamp, names = [], matching, summaries = [] }) {
    const branch = this.branches.get(path);
    if (!branch || filter !== this.filterOf(path)) return false;
    if (this.summaries.size > maxSummaries) this.summaries.clear();
    for (const summary of summaries) this.summaries.set(childOf(path, summary.name), summary);
    if (state === 'unchanged' || branch.stamp === state) return false;
    this.branches.set(path, { state, stamp: stamp || state, names, matching });
    return true;
  }

  /** rows returns the tree as a flat list. */
  rows() {
    /** @type {Row[]} */
    const rows = [{ path: '/', depth: 0, position: 1, siblings: 1 }];
    this.appendChildren(rows, '/', 1);
    return rows;
  }

  /** @type {(rows: Row[], parent: string, depth: number) => void} */
  appendChildren(rows, parent, depth) {
    const branch = this.branches.get(parent);
    if (!branch) return;
    const names = [...branch.names, ...this.unlistedSelection(parent, branch)];
    names.forEach((name, i) => {
      const path = childOf(parent, name);
      rows.push({ path, depth, position: i + 1, siblings: names.length });
      this.appendChildren(rows, path, depth + 1);
    });
    const count = branch.matching - names.length;
    const nothingMatches = branch.state === 'listed' && !names.length && this.filterOf(parent);
    if (count > 0 || nothingMatches) {
      rows.push({ path: childOf(parent, '.'), depth, position: 1, siblings: 1, note: { word: count > 0 ? 'moreChildren' : 'noMatch', count } });
    }
  }

  /**
   * unlistedSelection returns the child that leads to the selected znode, if the parent's list is unreadable or cut before it.
   * @type {(parent: string, branch: Branch) => string[]}
   */
  unlistedSelection(parent, branch) {
    const isComplete = branch.state !== 'unreadable' && branch.names.length === branch.matching;
    if (isComplete) return [];
    const child = lineage(this.selected).find((path) => path !== parent && parentOf(path) === parent);
    if (!child || this.branches.get(child)?.state === 'missing' || branch.names.includes(nameOf(child))) return [];
    return [nameOf(child)];
  }
}
