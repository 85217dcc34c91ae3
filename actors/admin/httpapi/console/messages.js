// What a server says about its state, in the chosen language.
import { element } from './page.js';
import { koreanMessages } from './translations_messages.js';

/** @typedef {{code?: string, fields?: string[], text?: string}} Message Its text is English. */

/**
 * messageLine translates a message by its code. One without a translation stays English.
 * @param {Message} message
 */
export function messageLine({ code = '', fields = [], text = '' }) {
  if (document.documentElement.lang === 'ko' && Object.hasOwn(koreanMessages, code)) {
    return element('span', null, koreanMessages[code].replace(/\{(\d)\}/g, (_, n) => fields[Number(n)] || koreanMessages.withheld));
  }
  return element('span', { lang: 'en' }, text.replace(/^[a-z](?=[a-z]*[ :])/, (first) => first.toUpperCase()));
}

/** @param {Message[]} messages */
export const messageItems = (messages) => messages.map(messageLine).filter((line) => line.textContent).map((line) => element('li', null, line));
