// Lines that grow while one looks at them, drawn by uPlot. Pictures that need not be live come from drey as SVG.
import { axisWidth, labelFont, labelSize, tickLabels, yRange } from './axes.js';
import { h, list, say } from './dom.js';

const style = getComputedStyle(document.documentElement);
const dark = matchMedia('(prefers-color-scheme: dark)');
/** @type {Map<string, string>} */
const colours = new Map();
dark.addEventListener('change', () => colours.clear());

/** A colour of the page: "text", "muted", "series-0". @param {string} name */
export function colour(name) {
  const known = colours.get(name) || style.getPropertyValue('--' + name).trim();
  colours.set(name, known);
  return known;
}

/** The steps of an x axis, which counts draws or optimiser steps. */
const WHOLE = Array.from({ length: 36 }, (_, i) => [1, 2, 5][i % 3] * 10 ** Math.floor(i / 3));

/** How many colours there are for series. */
export const SERIES = 8;

/**
 * @typedef {{name: string, values: (number|null)[], ink: string, dash?: boolean, wide?: boolean}} Line
 * @typedef {{value: number, text: string}} Mark
 * @typedef {{label: string, height?: number, from?: number, skip?: number, format: (x: number|null) => string, x: string, legend?: boolean, pick?: (name: string) => void}} Options
 */

/**
 * A chart of lines over the same places.
 * @param {Options} o
 */
export function chart(o) {
  const legend = h('ul.legend');
  const frame = h('div.plot', { role: 'img', 'aria-label': o.label });
  const cut = h('p.about', { hidden: true }, 'Early values are above the axis.');
  const element = h('figure.empty', {}, frame, o.legend === false ? null : legend, cut);
  /** @type {any} */
  let plot = null;
  let form = '';
  /** @type {[number[], Line[], Mark[]]} */
  let shown = [[], [], []];
  let stale = true;
  let wide = 0; // of the frame, which is not asked for it at each update

  const height = () => o.height || 220;
  const words = () => {
    const at = plot && plot.cursor.idx;
    const lines = shown[1];
    list(legend, lines, (l) => l.name, (l) => h('li', {},
      h(o.pick && l.ink.startsWith('series') ? 'button' : 'span', { type: 'button', onclick: o.pick && (() => o.pick && o.pick(l.name)) }, h('i'), h('span.name', {}, l.name), h('span.value'))),
    (e, l) => {
      e.querySelector('i').className = l.ink + (l.dash ? ' dash' : '');
      let i = typeof at === 'number' ? at : l.values.length - 1;
      while (typeof at !== 'number' && i > 0 && l.values[i] === null) i--;
      say(e.querySelector('.value'), o.format(l.values[i]));
    });
  };

  /** @param {any} u */
  const marks = (u) => {
    const { ctx, bbox } = u;
    ctx.save();
    ctx.font = labelFont(devicePixelRatio);
    ctx.strokeStyle = ctx.fillStyle = colour('good');
    ctx.lineWidth = 1.5 * devicePixelRatio;
    ctx.setLineDash([6 * devicePixelRatio, 4 * devicePixelRatio]);
    for (const m of shown[2]) {
      const y = Math.round(u.valToPos(m.value, 'y', true));
      if (!(y <= bbox.top + bbox.height + 1)) continue;
      const above = y < bbox.top - 1;
      const text = above ? '↑ ' + m.text : m.text;
      if (!above) {
        ctx.beginPath();
        ctx.moveTo(bbox.left, y);
        ctx.lineTo(bbox.left + bbox.width, y);
        ctx.stroke();
      }
      ctx.textAlign = 'right';
      const [right, wide] = [bbox.left + bbox.width, ctx.measureText(text).width + 8 * devicePixelRatio];
      const top = Math.max(0, y - 17 * devicePixelRatio);
      ctx.clearRect(right - wide, top, wide, 15 * devicePixelRatio); // curves would cross the words
      ctx.textBaseline = 'top';
      ctx.fillText(text, right - 4 * devicePixelRatio, top + 2 * devicePixelRatio);
    }
    ctx.restore();
  };

  const make = () => {
    if (plot) plot.destroy();
    const font = labelFont();
    const axis = { stroke: colour('muted'), font, grid: { stroke: colour('faint'), width: 1 }, ticks: { show: false }, values: (/** @type {any} */ _, /** @type {number[]} */ v) => tickLabels(v) };
    plot = new uPlot({
      width: wide || 300, height: height(), legend: { show: false }, padding: [10, 22, 0, 0],
      cursor: { y: false, points: { size: 6 }, drag: { x: true, y: false } },
      scales: {
        x: { time: false },
        y: { range },
      },
      axes: [{ ...axis, size: 24, space: 64, incrs: WHOLE, label: o.x, labelFont: font, labelSize: labelSize() + 6 },
        { ...axis, size: (/** @type {any} */ _, /** @type {string[]|null} */ labels) => axisWidth(labels) }],
      series: [{}, ...shown[1].map((l) => ({
        stroke: colour(l.ink), width: l.wide ? 6 : 1.5, dash: l.dash ? [5, 4] : undefined, points: { show: shown[0].length === 1 }, spanGaps: false,
      }))],
      hooks: { draw: [marks], setCursor: [words] },
    }, data(), frame);
  };

  const range = () => {
    const y = yRange(shown[0], shown[1].map((l) => l.values), shown[2].map((m) => m.value), o);
    cut.hidden = !y.cut;
    return y.range;
  };

  const data = () => [shown[0], ...shown[1].map((l) => l.values)];

  const draw = () => {
    stale = false;
    const now = JSON.stringify([shown[1].map((l) => [l.ink, l.wide, l.dash]), shown[0].length === 1]); // names are the legend's
    if (!plot || now !== form) {
      form = now;
      make();
    } else plot.setData(data());
    words();
  };

  const sizes = new ResizeObserver(([e]) => {
    wide = Math.floor(e.contentRect.width);
    if (!wide) return;
    if (stale && shown[0].length) draw();
    else if (plot && Math.abs(plot.width - wide) > 1) plot.setSize({ width: wide, height: height() });
  });
  sizes.observe(frame);
  const repaint = () => {
    if (plot) make();
  };
  dark.addEventListener('change', repaint);

  return {
    element,
    /** @param {number[]} x @param {Line[]} lines @param {Mark[]} [at] */
    show(x, lines, at = []) {
      shown = [x, lines, at];
      element.classList.toggle('empty', x.length === 0);
      if (wide && x.length) draw();
      else stale = true;
    },
    close() {
      sizes.disconnect();
      dark.removeEventListener('change', repaint);
      if (plot) plot.destroy();
    },
  };
}

/**
 * Puts an SVG of drey's into an element. It is parsed as XML, and has the colours of the page.
 * @param {Element} into
 * @param {string} text
 */
export function picture(into, text) {
  const parsed = new DOMParser().parseFromString(text, 'image/svg+xml').documentElement;
  if (parsed.nodeName !== 'svg') throw new Error('the plot can\'t be read');
  into.replaceChildren(document.importNode(parsed, true));
}
