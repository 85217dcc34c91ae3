// The buttons that log in and out.
import { openDialog } from './dialog.js';
import { editors, hasUnsavedEdits } from './editor.js';
import { logIn, logOut } from './login.js';
import { byID, place, say } from './page.js';
import { explain } from './requests.js';

async function discardEditsAndLogOut() {
  for (const editor of editors.values()) editor.close();
  await logOut();
}

for (const id of ['log-in', 'log-in-first']) {
  byID(id).addEventListener('click', () => logIn(place().name === 'tree' ? place().path : '/'));
}
byID('log-out').addEventListener('click', async () => {
  const confirmation = { action: say('logOut'), dangerous: true, act: discardEditsAndLogOut, onDone: () => byID('log-in').focus() };
  if (hasUnsavedEdits()) openDialog({ ...confirmation, title: say('sureDiscard') });
  else await discardEditsAndLogOut().then(confirmation.onDone, (e) => openDialog({ ...confirmation, title: say('stillLoggedIn'), notes: [explain(e)] }));
});
