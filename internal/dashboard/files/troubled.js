// The workers that have trouble with a run.
import { h, list, say } from './dom.js';
import { count } from './format.js';

/** @typedef {{worker: string, host?: string, why: string[]}} Trouble */

/** The number of workers that are described. */
const SHOWN = 5;

/** Returns the notes that name each troubled worker, its machine and the reasons. */
export function troubledNotes() {
  const element = h('ul.notes.troubled', { 'aria-label': 'Troubled workers' });
  return {
    element,
    /** @param {Trouble[]} all */
    show(all) {
      const notes = all.slice(0, SHOWN).map((t) => ({ key: t.worker, who: `Worker ${t.worker}` + (t.host ? ` on ${t.host}` : ''), why: t.why.join('; ') }));
      if (all.length > SHOWN) notes.push({ key: '', who: count(all.length - SHOWN, 'other worker'), why: 'see the events below' });
      list(element, notes, (n) => n.key, () => h('li', {}, h('b'), h('span')), (e, n) => {
        say(e.firstElementChild, n.who);
        say(e.lastElementChild, `: ${n.why}.`);
      });
    },
  };
}
