// The progress of warmup, which a run's page shows until there are draws.
import { h, list, say, set } from './dom.js';
import { number, percent, whole } from './format.js';

/**
 * @typedef {{first: number, last: number, part: number, step: number|null, worker: string}} Row
 * @typedef {{part: number, transitions: number, rows: Row[], others: number}} Warmup
 */

/** Describes the progress of warmup in a few words. @param {Warmup} w */
export function warmupProgress(w) {
  return `${percent(w.part)} of warmup` + (w.transitions ? ` (at most ${whole(w.transitions)} transitions per chain)` : '');
}

/** @param {Row} row */
const nameOf = (row) => (row.last > row.first ? `Chains ${row.first}–${row.last}` : `Chain ${row.first}`);

/** @param {Row} row */
function makeRow(row) {
  const bar = h('span.bar', { role: 'progressbar', 'aria-label': nameOf(row) }, h('span'));
  return h('li', {}, h('span', {}, nameOf(row)), bar, h('span.number'), h('small'));
}

/** @param {HTMLElement} e @param {Row} row */
function updateRow(e, row) {
  const [, bar, done, note] = e.children;
  /** @type {HTMLElement} */ (bar.firstElementChild).style.width = 100 * row.part + '%';
  set(bar, { 'aria-valuenow': Math.floor(100 * row.part) });
  say(done, percent(row.part));
  say(note, row.step === null ? row.worker : 'step size ' + number(row.step));
}

/** Returns the card with a bar for each chain or pack. It is hidden outside warmup. */
export function warmupCard() {
  const rows = h('ul.warming');
  const others = h('p.about');
  const element = h('section.card', { 'aria-label': 'Warmup', hidden: true }, h('h2', {}, 'Warmup'),
    h('p.about', {}, 'The sampler is being tuned. Diagnostics and plots appear once every chain has draws.'), rows, others);
  return {
    element,
    /** @param {Warmup|null} w */
    show(w) {
      element.hidden = !w;
      if (!w) return;
      list(rows, w.rows, (row) => String(row.first), makeRow, updateRow);
      others.hidden = w.others === 0;
      say(others, `These are the slowest. ${whole(w.others)} more are at least as far.`);
    },
  };
}
