// @ts-nocheck
import * as actors from './actors.js';
import * as ensemble from './ensemble.js';
import * as events from './events.js';
import { review } from './feed.js';
import { drawHealth, followHealth } from './health.js';
import * as load from './load.js';
import { followLogin } from './login.js';
import './login_buttons.js';
import { byID, chooseLanguage, firstLanguage, place, say, switchLanguage } from './page.js';
import * as sessions from './sessions.js';
import * as tree from './tree.js';

const pages = { ensemble, sessions, tree, load, actors, events };
let current = '';

// show shows the page that the address names: #ensemble, #sessions, #load, #actors, #events, or #tree followed by a path.
function show() {
  const { name, path } = place();
  const next = Object.hasOwn(pages, name) ? name : 'ensemble';
  if (current && current !== next) pages[current].leave();
  current = next;
  const lost = document.activeElement.closest('main section') && !byID(`${current}-page`).contains(document.activeElement);
  for (const page of Object.keys(pages)) byID(`${page}-page`).hidden = page !== current;
  for (const link of document.querySelectorAll('header nav a')) {
    if (link.hash === `#${current}`) link.setAttribute('aria-current', 'page');
    else link.removeAttribute('aria-current');
  }
  document.title = `${say(current)} – Troupe`;
  if (lost) document.querySelector(`#${current}-page h1`).focus();
  drawHealth(current);
  pages[current].enter(path);
  review();
}

chooseLanguage(firstLanguage());
byID('language').addEventListener('click', () => {
  switchLanguage();
  show();
});
byID('skip').addEventListener('click', (event) => {
  event.preventDefault(); // the address says which page is shown
  byID('main').focus();
});
addEventListener('hashchange', show);
followLogin();
show();
followHealth();
