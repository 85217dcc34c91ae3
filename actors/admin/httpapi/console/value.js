// The formats of a znode's data: gzip, text, JSON and hexadecimal digits.
import { say } from './page.js';

/** @typedef {Uint8Array<ArrayBuffer>} Bytes */

/**
 * @typedef {object} Value
 * @property {Bytes} content the data, unpacked if packing is 'gzip'
 * @property {'none' | 'gzip' | 'gzipTooLarge' | 'gzipDamaged'} packing
 * @property {string | null} text the content, unless it is binary
 */

const maxUnpackedBytes = 8 << 20;
const maxIndent = 32; // levels; without a limit, deep nesting would make the formatted text quadratic
// JSON with more levels, or more objects and arrays, is treated as text, because parsing it would block the page.
const maxDepth = 1000;
const maxContainers = 200000;
const maxEditedLines = 200000; // a text area with more blocks the page
const bom = '\ufeff';

/**
 * @param {string | null} base64
 * @returns {Promise<Value>}
 */
export async function decodeValue(base64) {
  const { content, packing } = await unpack(Uint8Array.from(atob(base64 ?? ''), (c) => c.charCodeAt(0)));
  return { content, packing, text: asText(content) };
}

/**
 * encodeValue returns data in base64.
 * @param {Bytes} content
 * @param {Value['packing']} packing
 */
export async function encodeValue(content, packing) {
  const data = packing === 'gzip' ? await bytesOf(new Blob([content]).stream().pipeThrough(new CompressionStream('gzip'))) : content;
  let text = '';
  for (let i = 0; i < data.length; i += 4096) text += String.fromCharCode(...data.subarray(i, i + 4096));
  return btoa(text);
}

/** @param {BodyInit} source */
const bytesOf = async (source) => new Uint8Array(await new Response(source).arrayBuffer());

/**
 * @param {Bytes} data
 * @returns {Promise<Omit<Value, 'text'>>}
 */
async function unpack(data) {
  if (data[0] !== 0x1f || data[1] !== 0x8b) return { content: data, packing: 'none' };
  const reader = inSlices(data).pipeThrough(new DecompressionStream('gzip')).getReader();
  const chunks = [];
  let size = 0;
  try {
    for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
      size += chunk.value.length;
      if (size > maxUnpackedBytes) {
        await reader.cancel();
        return { content: data, packing: 'gzipTooLarge' };
      }
      chunks.push(chunk.value);
    }
  } catch {
    return { content: data, packing: 'gzipDamaged' };
  }
  return { content: await bytesOf(new Blob(chunks)), packing: 'gzip' };
}

/**
 * inSlices streams data in small slices. A browser unpacks a whole slice at once, and a megabyte can unpack to a gigabyte.
 * @param {Bytes} data
 */
function inSlices(data) {
  const size = 4096;
  return new ReadableStream({
    start(controller) {
      for (let at = 0; at < data.length; at += size) controller.enqueue(data.subarray(at, at + size));
      controller.close();
    },
  });
}

/**
 * asText returns data as text, or null if they are not UTF-8 or have control characters.
 * @param {Bytes} data
 */
function asText(data) {
  try {
    const text = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(data);
    // eslint-disable-next-line no-control-regex
    return /[\x00-\x08\x0e-\x1a\x1c-\x1f\x7f]/.test(text) ? null : text;
  } catch {
    return null;
  }
}

/** @param {string} text */
const withoutBOM = (text) => (text.startsWith(bom) ? text.slice(1) : text);

/**
 * afterString returns the position after the JSON string that begins at a position. A regular expression would run out of stack
 * on a million escapes.
 * @type {(text: string, quote: number) => number}
 */
function afterString(text, quote) {
  let at = quote + 1;
  while (at < text.length && text[at] !== '"') at += text[at] === '\\' ? 2 : 1;
  return at + 1;
}

/** @param {string} text */
function isTooComplex(text) {
  let depth = 0;
  let containers = 0;
  for (let at = 0; at < text.length; at = text[at] === '"' ? afterString(text, at) : at + 1) {
    if (text[at] === ']' || text[at] === '}') depth--;
    if (text[at] !== '[' && text[at] !== '{') continue;
    depth++;
    containers++;
    if (depth > maxDepth || containers > maxContainers) return true;
  }
  return false;
}

/**
 * jsonError returns why a text is not JSON, or ''.
 * @param {string} text
 */
export function jsonError(text) {
  if (isTooComplex(text)) return say('tooComplex');
  try {
    JSON.parse(withoutBOM(text));
    return '';
  } catch (e) {
    return /** @type {SyntaxError} */ (e).message;
  }
}

/**
 * isJSON reports whether a text is a JSON object or array. A bare number is more likely plain text.
 * @param {string} text
 */
export const isJSON = (text) => /^\s*[[{]/.test(text) && !jsonError(text);

/**
 * tokens yields the tokens of JSON. It parses no value, and so rounds no number. An empty object or array is one token.
 * @param {string} text
 */
function* tokens(text) {
  const next = /\s*(?:(")|(\[\s*\]|\{\s*\})|([[\]{},:]|[^\s[\]{},:"]+))/y;
  for (let found = next.exec(text); found; found = next.exec(text)) {
    const [, quote, empty, other] = found;
    if (quote) {
      const start = next.lastIndex - 1;
      next.lastIndex = afterString(text, start);
      yield text.slice(start, next.lastIndex);
    } else {
      yield other ?? empty[0] + empty.slice(-1);
    }
  }
}

/**
 * compactJSON removes the white space between tokens.
 * @param {string} text
 */
export const compactJSON = (text) => [...tokens(text)].join('');

/**
 * formatJSON indents JSON. Indentation can make a text 60 times as long, so it stops once the result is longer than maxLength.
 * @param {string} text
 * @param {number} maxLength
 */
export function formatJSON(text, maxLength) {
  let depth = 0;
  let formatted = '';
  const newLine = () => `\n${'  '.repeat(Math.min(depth, maxIndent))}`;
  for (const token of tokens(text)) {
    if (token === '[' || token === '{') depth++;
    if (token === ']' || token === '}') {
      depth--;
      formatted += newLine();
    }
    formatted += token === ':' ? ': ' : token;
    if (token === '[' || token === '{' || token === ',') formatted += newLine();
    if (formatted.length > maxLength) break;
  }
  return formatted;
}

/**
 * firstLines returns the beginning of a text. A browser lays out lines much more slowly than characters.
 * @type {(text: string, maxLines: number) => string}
 */
export const firstLines = (text, maxLines) => text.split('\n', maxLines).join('\n');

/** @param {string} text */
export const hasTooManyLines = (text) => firstLines(text, maxEditedLines).length < text.length;

/**
 * isEditable reports whether a value fits the editor, as text or else in hexadecimal. A few kilobytes of gzip can unpack to
 * millions of lines.
 * @param {Value} value
 */
export const isEditable = ({ content, text }) => !hasTooManyLines(text ?? '') || content.length / 16 < maxEditedLines;

/** @param {Bytes} data */
const inRows = (data) => Array.from({ length: Math.ceil(data.length / 16) }, (_, row) => [...data.subarray(16 * row, 16 * row + 16)]);

/** @param {number[]} row */
const hexDigits = (row) => row.map((b) => b.toString(16).padStart(2, '0')).join(' ');

/**
 * hexDump returns lines of sixteen bytes: their position, their values, and the ASCII characters among them.
 * @param {Bytes} data
 */
export function hexDump(data) {
  return inRows(data).map((row, i) => {
    const letters = row.map((b) => (b > 0x1f && b < 0x7f ? String.fromCharCode(b) : '.')).join('');
    return `${(16 * i).toString(16).padStart(6, '0')}  ${hexDigits(row).padEnd(47)}  ${letters}`;
  }).join('\n');
}

/** @param {string} text */
function fromHex(text) {
  const digits = text.replace(/\s/g, '');
  if (digits.length % 2 || /[^0-9a-f]/i.test(digits)) throw new Error(say('badHex'));
  return Uint8Array.from(digits.match(/../g) ?? [], (two) => parseInt(two, 16));
}

/** @typedef {{isHex: boolean, text: string, toBytes: (edited: string) => Bytes}} Editable */

/**
 * editable returns a value in a form that a text area returns unchanged. A text area turns every line end into a line feed, so
 * a text with mixed line ends is edited as hexadecimal digits. A BOM is kept aside, where the user cannot delete it unawares.
 * @param {Value} value
 * @returns {Editable}
 */
export function editable({ content, text }) {
  const lineEnds = new Set(text?.match(/\r\n|\r|\n/g));
  if (text === null || text.includes('\x1b') || lineEnds.size > 1 || hasTooManyLines(text)) {
    return { isHex: true, text: inRows(content).map(hexDigits).join('\n'), toBytes: fromHex };
  }
  const [lineEnd = '\n'] = lineEnds;
  const hasBOM = text.startsWith(bom);
  return {
    isHex: false,
    text: withoutBOM(text).replaceAll(lineEnd, '\n'),
    toBytes: (edited) => new TextEncoder().encode((hasBOM ? bom + withoutBOM(edited) : edited).replaceAll('\n', lineEnd)),
  };
}
