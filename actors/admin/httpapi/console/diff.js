// The difference between two texts, line by line.
import { element, number, say } from './page.js';

/** @typedef {{sign: ' ' | '-' | '+', text: string}} Line */

const maxEdits = 2000; // beyond this, all lines count as replaced; the search takes memory in the square of the edits
const contextLines = 3;
const contextCharacters = 120; // of the unchanged parts of a long line
const maxDrawnLines = 5000;

/** @type {(sign: Line['sign'], texts: string[]) => Line[]} */
const signed = (sign, texts) => texts.map((text) => ({ sign, text }));

/**
 * diffLines returns a shortest edit script, by Myers's algorithm.
 * @param {string} before
 * @param {string} after
 */
export function diffLines(before, after) {
  const a = before ? before.split('\n') : [];
  const b = after ? after.split('\n') : [];
  // reach[d][i] is how many lines of a can be consumed with d edits, of which i are deletions.
  /** @type {number[][]} */
  const reach = [];
  for (let d = 0; d <= maxEdits; d++) {
    reach.push([]);
    for (let i = 0; i <= d; i++) {
      let x = d ? lastEdit(reach, d, i).x : 0;
      const shift = d - 2 * i; // line x of a faces line x + shift of b
      while (x < a.length && a[x] === b[x + shift]) x++;
      reach[d].push(x);
      if (x === a.length && x + shift === b.length) return backtrack(a, b, reach, i);
    }
  }
  return [...signed('-', a), ...signed('+', b)];
}

/**
 * lastEdit returns the better of the two edits that lead to reach[d][i], and the position in a after it.
 * @type {(reach: number[][], d: number, i: number) => {isDeletion: boolean, x: number}}
 */
function lastEdit(reach, d, i) {
  const afterDeletion = i > 0 ? reach[d - 1][i - 1] + 1 : -1;
  const afterInsertion = i < d ? reach[d - 1][i] : -1;
  return { isDeletion: afterDeletion > afterInsertion, x: Math.max(afterDeletion, afterInsertion) };
}

/** @type {(a: string[], b: string[], reach: number[][], deletions: number) => Line[]} */
function backtrack(a, b, reach, deletions) {
  const runs = [];
  for (let d = reach.length - 1, i = deletions; d > 0; d--) {
    const { isDeletion, x } = lastEdit(reach, d, i);
    runs.push(signed(' ', a.slice(x, reach[d][i])));
    runs.push(isDeletion ? signed('-', [a[x - 1]]) : signed('+', [b[x + d - 2 * i - 1]]));
    if (isDeletion) i--;
  }
  runs.push(signed(' ', a.slice(0, reach[0][0])));
  return runs.reverse().flat();
}

/** @param {string} text */
const head = (text) => (text.length > contextCharacters ? `${text.slice(0, contextCharacters)}…` : text);

/** @param {string} text */
const tail = (text) => (text.length > contextCharacters ? `…${text.slice(-contextCharacters)}` : text);

/**
 * markChange returns a line in which the part that differs from another line is marked.
 * @type {(text: string, other: string) => (Node | string)[]}
 */
function markChange(text, other) {
  const own = [...text];
  const others = [...other];
  const shorter = Math.min(own.length, others.length);
  let prefix = 0;
  while (prefix < shorter && own[prefix] === others[prefix]) prefix++;
  let suffix = 0;
  while (prefix + suffix < shorter && own.at(-1 - suffix) === others.at(-1 - suffix)) suffix++;
  const end = own.length - suffix;
  return [tail(own.slice(0, prefix).join('')), element('mark', null, own.slice(prefix, end).join('')), head(own.slice(end).join(''))];
}

/** @type {(lines: Line[], i: number) => HTMLElement} */
function drawLine(lines, i) {
  const { sign, text } = lines[i];
  if (sign === ' ') return element('span', null, head(text));
  const first = sign === '-' ? i : i - 1;
  const replacesOneLine = [-1, 0, 1, 2].map((n) => lines[first + n]?.sign ?? ' ').join('') === ' -+ ';
  const content = replacesOneLine ? markChange(text, lines[sign === '-' ? i + 1 : i - 1].text) : [text];
  return element(sign === '-' ? 'del' : 'ins', null, ...content);
}

/**
 * drawDiff returns the changed lines with their context.
 * @param {Line[]} lines
 */
export function drawDiff(lines) {
  const view = element('pre', { id: 'diff', class: 'stored', tabindex: '0', role: 'region', 'aria-label': say('changes') });
  const relevant = [...lines.keys()].filter((i) => lines.slice(Math.max(i - contextLines, 0), i + contextLines + 1).some((l) => l.sign !== ' '));
  const gap = (text = '⋯') => element('span', { class: 'note' }, text);
  let next = 0;
  for (const i of relevant.slice(0, maxDrawnLines)) {
    if (i > next) view.append(gap());
    view.append(drawLine(lines, i));
    next = i + 1;
  }
  if (relevant.length > maxDrawnLines) view.append(gap(say('moreLines', number(relevant.length - maxDrawnLines))));
  else if (next < lines.length) view.append(gap());
  return view;
}
