// The filter of the Sessions page: any text, or client=NAME for exactly one client of the Load page.
import { inputByID } from './dom.js';

const clientPrefix = 'client=';

/** The server's placeholder for user names that the viewer may not see. */
export const hiddenUsers = '(hidden users)';

const typed = () => inputByID('sessions-filter').value.trim();

/** @param {string} client */
export const clientHash = (client) => `#sessions/${clientPrefix}${encodeURIComponent(client)}`;

export const filteredClient = () => (typed().startsWith(clientPrefix) ? typed().slice(clientPrefix.length) : '');

export const filterText = () => (filteredClient() || typed()).toLowerCase();
