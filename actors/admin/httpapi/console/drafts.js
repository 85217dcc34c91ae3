// What a user has typed and not saved when the login ends, as at a restart of the server. It leaves the document, and comes
// back with that user's next login.
import { byID } from './page.js';

/** @type {{identity: string | undefined, resume: () => void}[]} */
let kept = [];

/** @type {(identity: string | undefined, resume: () => void) => void} */
export function keepDraft(identity, resume) {
  kept.push({ identity, resume });
}

/** @param {string | undefined} identity of the present login */
export function resumeDrafts(identity) {
  const own = kept.filter((draft) => draft.identity === identity);
  kept = kept.filter((draft) => !own.includes(draft));
  for (const draft of own) draft.resume();
  byID('kept-draft').hidden = !kept.length || identity !== undefined;
}

addEventListener('beforeunload', (event) => {
  if (kept.length) event.preventDefault();
});
