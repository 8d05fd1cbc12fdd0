// The page: which view is shown, and what stands around it.
import { ask, h, say } from './dom.js';
import { count, duration } from './format.js';
import { Problem, api, enter, repeat } from './net.js';
import { run } from './run.js';
import { runs } from './runs.js';
import { workers } from './workers.js';

const $ = (/** @type {string} */ id) => /** @type {any} */ (document.getElementById(id));
const main = $('main');

/**
 * A view shows itself in main until close is called. overview is given what all views know.
 * @typedef {{overview?: (o: any) => void, close?: () => void}} View
 */

/** @type {View} */
let view = {};
/** @type {any} */
let last = null;

/** Shows the view that the address names. */
function route() {
  if (location.hash === '#main') return; // the link that skips the navigation
  if (view.close) view.close();
  const [, what, id] = location.hash.split('/');
  main.replaceChildren();
  if (what === 'run' && id) view = run(main, decodeURIComponent(id), trouble);
  else if (what === 'workers') view = workers(main);
  else view = runs(main);
  for (const [link, on] of /** @type {[string, boolean][]} */ ([['to-runs', what !== 'workers'], ['to-workers', what === 'workers']])) {
    if (on) $(link).setAttribute('aria-current', 'page');
    else $(link).removeAttribute('aria-current');
  }
  if (last && view.overview) view.overview(last);
  window.scrollTo(0, 0);
}

/** Says what keeps the page from being true, "" if nothing does. @param {string} text */
function trouble(text) {
  $('trouble').hidden = text === '';
  say($('trouble'), text);
}

/** Says how to be let in. @param {string} why */
function outside(why) {
  if (view.close) view.close();
  view = {};
  main.replaceChildren(h('section.card.outside', {},
    h('h1', {}, 'Sign-in link required'), h('p', {}, why[0].toUpperCase() + why.slice(1) + '.'),
    h('p', {}, 'Anyone with credentials for the cluster can create one:'), h('pre', {}, 'drey page'),
    h('p', {}, 'For read-only access:'), h('pre', {}, 'drey page --link --viewer')));
}

async function share() {
  let link = '';
  try {
    link = (await api('link', { body: {} })).link;
  } catch (e) {
    await ask('The link could not be created', [/** @type {Error} */ (e).message], [{ value: '', text: 'Close' }]);
    return;
  }
  const field = h('input', { readonly: true, value: link, 'aria-label': 'Link' });
  field.addEventListener('focus', () => field.select());
  const copy = h('button', { type: 'button', onclick: async () => {
    field.select();
    await navigator.clipboard.writeText(link).then(() => say(copy, 'Copied'), () => say(copy, 'Copy it manually'));
  } }, 'Copy');
  await ask('Read-only link', ['It gives one person read-only access to this dashboard. It works once, within 15 minutes.', h('div.field', {}, field, copy)], [{ value: '', text: 'Close' }]);
}

async function begin() {
  $('share').addEventListener('click', share);
  try {
    await enter();
  } catch (e) {
    outside(/** @type {Error} */ (e).message);
    return;
  }
  window.addEventListener('hashchange', route);
  route();
  const updates = repeat(async (signal) => {
    try {
      last = await api('overview', { signal });
    } catch (e) {
      if (e instanceof Problem && e.status === 401) {
        updates();
        outside(e.message);
      } else if (!signal.aborted) {
        trouble(`${/** @type {Error} */ (e).message}. Showing the last known state; reconnecting automatically.`);
      }
      return;
    }
    trouble(last.age > 6 ? `The cluster has no leader at the moment. Showing its state from ${duration(last.age)} ago.` : '');
    say($('place'), last.place);
    $('to-workers').hidden = last.here;
    say($('role'), last.you.change ? last.you.name : 'Read-only');
    $('share').hidden = !last.doors || !last.you.change;
    const going = last.runs.filter((/** @type {any} */ r) => !r.ended).length;
    document.title = going ? `${count(going, 'run')} · drey` : 'drey';
    if (view.overview) view.overview(last);
  }, 2000);
}

begin();
