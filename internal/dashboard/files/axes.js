// The ranges, tick labels and sizes of chart axes.

const phone = matchMedia('(max-width: 640px)');

/** The size of labels in charts and plots, in pixels. */
export const labelSize = () => (phone.matches ? 13 : 12);

/** The font of labels on a canvas. @param {number} [scale] device pixels per pixel */
export const labelFont = (scale = 1) => `${labelSize() * scale}px system-ui, sans-serif`;

/** The size of the smallest labels in the server's SVG plots. */
const SVG_LABEL = 11;

/** The width at which to request a plot, so that its labels have labelSize once it fills an element. @param {Element} e */
export const plotWidth = (e) => Math.floor((e.clientWidth * SVG_LABEL) / labelSize());

/**
 * Labels evenly spaced ticks in one format, with just enough digits to tell them apart.
 * @param {number[]} ticks
 * @returns {string[]}
 */
export function tickLabels(ticks) {
  const largest = Math.max(...ticks.map(Math.abs));
  const step = ticks.length > 1 ? Math.abs(ticks[1] - ticks[0]) : largest || 1;
  if (largest >= 1e9 || step < 1e-6) {
    const digits = Math.min(15, Math.max(1, Math.ceil(Math.log10(largest / step)) + 1));
    return ticks.map((x) => (x === 0 ? '0' : Number(x.toPrecision(digits + 1)).toExponential().replace('e+', 'e')));
  }
  /** @type {[number, string]} */
  let [unit, suffix] = [1, ''];
  if (largest >= 1e6 && step >= 1e4) [unit, suffix] = [1e6, 'M'];
  else if (largest >= 1e4 && step >= 100) [unit, suffix] = [1e3, 'k'];
  let decimals = 0;
  while (decimals < 8 && Math.abs(Number((step / unit).toFixed(decimals)) * unit - step) > 1e-3 * step) decimals++;
  return ticks.map((x) => (x === 0 ? '0' : (x / unit).toFixed(decimals) + suffix));
}

const ruler = /** @type {CanvasRenderingContext2D} */ (document.createElement('canvas').getContext('2d'));

/** The width of a y axis that holds its labels. @param {string[]|null} labels */
export function axisWidth(labels) {
  ruler.font = labelFont();
  return Math.ceil(Math.max(20, ...(labels || []).map((text) => ruler.measureText(text).width))) + 10;
}

/** A threshold that is this many times above all curves is only named, because showing it would flatten them. */
const FAR = 5;

/**
 * Returns the range of a y axis, and whether some values are above it.
 * @param {number[]} x ascending
 * @param {(number|null)[][]} lines
 * @param {number[]} thresholds
 * @param {{from?: number, skip?: number}} options from is always included. Values in the first skip of the x axis may be
 *   cut off: an early R-hat or loss can be orders of magnitude above those that matter.
 * @returns {{range: [number, number], cut: boolean}}
 */
export function yRange(x, lines, thresholds, { from, skip = 0 }) {
  const start = x[0] + skip * (x[x.length - 1] - x[0]);
  let [low, high, highest] = [from ?? Infinity, -Infinity, -Infinity];
  for (const line of lines) {
    line.forEach((y, i) => {
      if (y === null || y === undefined) return;
      low = Math.min(low, y);
      highest = Math.max(highest, y);
      if (x[i] >= start) high = Math.max(high, y);
    });
  }
  if (highest === -Infinity) return { range: [from ?? 0, (from ?? 0) + 1], cut: false };
  if (high === -Infinity) high = highest;
  for (const y of thresholds) if (y <= FAR * high) high = Math.max(high, y + 0.15 * (y - low)); // room for its label
  if (skip > 0) high = Math.max(high, Math.min(highest, low + 3 * (high - low))); // show the end of the descent
  const margin = 0.05 * (high - low || Math.abs(high) || 1);
  return { range: [low === from ? low : low - margin, high + margin], cut: highest > high + margin };
}
