// All chains at a glance: a dot for each, in a row for each thing that one may be unlike the others in.
import { labelFont } from './axes.js';
import { SERIES, colour } from './charts.js';
import { h, list, say, set } from './dom.js';
import { number, whole } from './format.js';
import { sentence } from './workers.js';

/** @type {{name: string, key: string, log?: boolean}[]} */
const ROWS = [{ name: 'acceptance rate', key: 'acceptance' }, { name: 'step size', key: 'step', log: true }, { name: 'leapfrog steps', key: 'leapfrogs', log: true }, { name: 'E-BFMI', key: 'ebfmi' }, { name: 'divergences', key: 'divergences' }];
/** A colour of the page, which is #rrggbb, as a point of an image. @param {string} hex */
const word = (hex) => new Uint32Array(Uint8Array.from([1, 3, 5, 7], (i) => (i < 7 ? parseInt(hex.slice(i, i + 2), 16) : 255)).buffer)[0];

const TALL = 48;
const LEFT = 8;

/** @param {(chain: number) => void} pick is called with a chain whose draws are wanted */
export function chains(pick) {
  const canvas = h('canvas', { role: 'img', 'aria-label': 'A dot for each chain' });
  const odd = h('ul.odd', { 'aria-label': 'Outlying chains' });
  const about = h('p.about', { 'aria-live': 'polite' });
  const some = h('p.about');
  const legend = h('ul.legend.dots');
  const element = h('div.chains', {}, odd, canvas, legend, about, some);
  /** @type {any} */
  let run = null;
  /** @type {number|null} */
  let chosen = null;

  const place = (/** @type {number} */ i, /** @type {number} */ n, /** @type {number} */ width) => LEFT + ((i + 0.5) * (width - 2 * LEFT)) / n;

  /** Dots have their worker's colour if each of several workers can have its own. */
  const byWorker = () => run.chains.workers.length > 1 && run.chains.workers.length <= SERIES;

  let width = 0; // of the canvas, which is not asked for it at each update
  let image = new ImageData(1, 1);
  const draw = () => {
    if (!run || !width) return;
    const ratio = devicePixelRatio;
    const height = TALL * ROWS.length;
    if (canvas.width !== Math.round(width * ratio)) {
      canvas.width = Math.round(width * ratio);
      canvas.height = height * ratio;
      canvas.style.height = height + 'px';
    }
    const c = canvas.getContext('2d');
    c.setTransform(ratio, 0, 0, ratio, 0, 0);
    c.clearRect(0, 0, width, height);
    c.font = labelFont();
    const unlike = new Set(run.odd.map((/** @type {any} */ o) => o.chain));
    const n = run.chains.chain ? run.chains.chain.length : 0;
    const radius = n > 500 ? 1.3 : n > 100 ? 2 : 3.2;
    const x = Array.from({ length: n }, (_, i) => place(i, n, width));
    if (image.width !== canvas.width || image.height !== canvas.height) image = new ImageData(canvas.width, canvas.height);
    const points = new Uint32Array(image.data.buffer).fill(0);
    /** @type {(() => void)[]} what stands above the image */
    const later = [];
    ROWS.forEach((row, r) => {
      const values = run.chains[row.key] || [];
      let low = Infinity;
      let high = -Infinity;
      for (const v of values) {
        if (v === null) continue;
        if (v < low) low = v;
        if (v > high) high = v;
      }
      const top = r * TALL + 22;
      const bottom = (r + 1) * TALL - 5;
      later.push(() => {
        c.fillStyle = colour('muted');
        c.fillText(row.name + (low < high ? `  ${number(low)} to ${number(high)}` : low === high ? '  ' + number(low) : ''), LEFT, r * TALL + 13);
        c.fillStyle = colour('faint');
        c.fillRect(0, bottom + 3, width, 1);
      });
      const scale = (/** @type {number} */ v) => (row.log ? Math.log(Math.max(v, 1e-300)) : v);
      // What hardly differs is no hill.
      const middle = (scale(low) + scale(high)) / 2;
      const room = Math.max(scale(high) - scale(low), row.log ? 0.2 : 0.1 * Math.abs(middle), 1e-9);
      const y = (/** @type {number} */ i) => (top + bottom) / 2 - ((scale(values[i]) - middle) / room) * (bottom - top);
      // Dots of a colour are drawn together. What is odd stands above the others.
      const wrong = /** @type {number[]} */ ([]);
      const right = /** @type {number[][]} */ (Array.from({ length: SERIES }, () => []));
      for (let i = 0; i < n; i++) {
        if (values[i] === null) continue;
        if (unlike.has(run.chains.chain[i])) wrong.push(i);
        else right[byWorker() ? run.chains.worker[i] : 0].push(i);
      }
      const dots = (/** @type {number[]} */ all, /** @type {string} */ ink, /** @type {number} */ size) => {
        if (size < 2) { // of thousands of dots each is some points of an image
          const ink32 = word(colour(ink));
          for (const i of all) {
            const at = Math.round(y(i) * ratio) * canvas.width + Math.round(x[i] * ratio);
            points[at] = points[at + 1] = points[at + canvas.width] = points[at + canvas.width + 1] = ink32;
          }
          return;
        }
        c.fillStyle = colour(ink);
        c.beginPath();
        for (const i of all) {
          const own = run.chains.chain[i] === chosen ? size + 2.5 : size;
          c.moveTo(x[i] + own, y(i));
          c.arc(x[i], y(i), own, 0, 7);
        }
        c.fill();
      };
      right.forEach((all, k) => all.length && dots(all, byWorker() ? 'series-' + k : 'muted', radius));
      later.push(() => dots(wrong, 'warn', radius + 1));
    });
    if (radius < 2) c.putImageData(image, 0, 0);
    for (const paint of later) paint();
  };

  /** Says what is known of a chain. @param {number} chain */
  const tell = (chain) => {
    const i = run.chains.chain.indexOf(chain);
    if (i < 0) return;
    chosen = chain;
    const why = run.odd.find((/** @type {any} */ o) => o.chain === chain);
    const worker = run.chains.workers[run.chains.worker[i]];
    about.replaceChildren(h('b', {}, 'Chain ' + chain), worker ? ` on ${worker}: ` : ': ',
      ROWS.map((row) => `${row.name} ${number(run.chains[row.key][i])}`).join(', ') + '. ', why ? h('strong', {}, sentence(why.why) + ' ') : '',
      h('button.plain', { type: 'button', onclick: () => pick(chain) }, 'Show its draws'));
    draw();
  };

  canvas.addEventListener('click', (/** @type {MouseEvent} */ e) => {
    const n = run && run.chains.chain ? run.chains.chain.length : 0;
    if (!n) return;
    const at = ((e.offsetX - LEFT) / (width - 2 * LEFT)) * n;
    // Of several chains below the finger the odd one is meant.
    const near = Math.max(1, (6 * n) / width);
    const some = run.odd.map((/** @type {any} */ o) => run.chains.chain.indexOf(o.chain)).filter((/** @type {number} */ i) => Math.abs(i + 0.5 - at) <= near);
    const i = some.length ? some[0] : Math.max(0, Math.min(n - 1, Math.floor(at)));
    tell(run.chains.chain[i]);
  });
  const sizes = new ResizeObserver(([e]) => {
    width = Math.floor(e.contentRect.width);
    draw();
  });
  sizes.observe(canvas);

  return {
    element,
    /** @param {any} r */
    show(r) {
      run = r;
      const most = 8;
      list(odd, r.odd.slice(0, most), (o) => String(o.chain), (o) => h('li', {}, h('button', { type: 'button', onclick: () => tell(o.chain) }, 'Chain ' + o.chain)), (e, o) => set(e.firstElementChild, { title: sentence(o.why) }));
      odd.hidden = r.odd.length === 0;
      canvas.hidden = !r.chains.chain;
      /** @type {string[][]} */
      const keys = !r.chains.chain ? [] : byWorker() ? r.chains.workers.map((/** @type {string} */ w, /** @type {number} */ i) => ['series-' + i, 'on ' + (w || 'an unknown worker')]) : [['muted', 'a chain, in order from the left']];
      list(legend, r.odd.length ? [...keys, ['warn', 'outlier']] : keys, String, ([ink, name]) => h('li', {}, h('span', {}, h('i.' + ink), name)), () => {});
      if (!r.chains.chain) say(about, r.ended ? 'No chain has draws.' : 'Chains appear once they have draws.');
      else if (chosen === null) say(about, r.odd.length ? 'These chains are outliers. Select one to see why.' : 'No outlying chains. Select a dot for details.');
      const n = r.chains.chain ? r.chains.chain.length : 0;
      say(some, n && n < r.of ? `Showing ${whole(n)} of ${whole(r.of)} chains.` : '');
      draw();
    },
    close: () => sizes.disconnect(),
  };
}
