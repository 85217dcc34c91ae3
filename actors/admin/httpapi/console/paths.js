// Znode paths and names.

/** @param {string} path */
export const parentOf = (path) => path.slice(0, path.lastIndexOf('/')) || '/';

/** @param {string} path */
export const nameOf = (path) => path.slice(path.lastIndexOf('/') + 1);

/** @type {(parent: string, name: string) => string} */
export const childOf = (parent, name) => `${parent === '/' ? '' : parent}/${name}`;

/** @type {(path: string, root: string) => boolean} */
export const isWithin = (path, root) => path === root || path.startsWith(childOf(root, ''));

/**
 * lineage returns the paths from the root down to a znode.
 * @param {string} path
 * @returns {string[]}
 */
export const lineage = (path) => (path === '/' ? [path] : [...lineage(parentOf(path)), path]);

/**
 * typedPath corrects the slashes around a path that the user has typed.
 * @param {string} text
 */
export const typedPath = (text) => text.replace(/^\s*\/*/, '/').replace(/(.)\/+$/, '$1');

/**
 * decodeName decodes a percent-encoded name, unless the result has invisible characters.
 * @param {string} name
 */
export function decodeName(name) {
  try {
    const decoded = decodeURIComponent(name);
    return /[\p{Cc}\p{Cf}]/u.test(decoded) ? name : decoded;
  } catch {
    return name; // its percent sign is an ordinary character
  }
}
