// Numbers, times and sizes as people read them. What is not known is a dash.

const DASH = '–';

/** A count with all its digits: 12,345. toLocaleString makes its format anew at each call. */
export const whole = new Intl.NumberFormat('en').format;

/** @param {number|null} x */
export function number(x, digits = 3) {
  if (x === null || x === undefined) return DASH;
  if (x === 0) return '0';
  const size = Math.abs(x);
  if (size >= 1e6 || size < 1e-3) return x.toExponential(Math.max(0, digits - 1)).replace('e+', 'e');
  return String(Number(x.toPrecision(digits)));
}

/** A count, or any number that need not be exact: 12k, 3.4M. @param {number|null} x */
export function amount(x) {
  if (x === null || x === undefined) return DASH;
  for (const [unit, name] of /** @type {[number, string][]} */ ([[1e12, 'T'], [1e9, 'G'], [1e6, 'M'], [1e3, 'k']])) {
    if (Math.abs(x) >= unit * (unit === 1e3 ? 10 : 1)) return Number((x / unit).toPrecision(3)) + name;
  }
  return String(Math.abs(x) >= 100 ? Math.round(x) : Number(x.toPrecision(3)));
}

/** An R-hat. @param {number|null} x */
export function ratio(x) {
  return x === null || x === undefined ? DASH : x.toFixed(x < 1000 ? 3 : 0);
}

/** @param {number|null} seconds */
export function duration(seconds) {
  if (seconds === null || seconds === undefined) return DASH;
  if (seconds < 10) return seconds.toFixed(1) + ' s';
  const s = Math.round(seconds);
  if (s < 60) return s + ' s';
  if (s < 3600) return Math.floor(s / 60) + ' min ' + String(s % 60).padStart(2, '0') + ' s';
  if (s < 86400) return Math.floor(s / 3600) + ' h ' + Math.round((s % 3600) / 60) + ' min';
  return Math.floor(s / 86400) + ' d ' + Math.round((s % 86400) / 3600) + ' h';
}

/** How long ago a time was. @param {number} ms since 1970 */
export function ago(ms) {
  if (!ms || ms < 0) return DASH;
  const s = Math.max(0, (Date.now() - ms) / 1000);
  if (s < 60) return 'just now';
  if (s < 3600) return Math.floor(s / 60) + ' min ago';
  if (s < 86400) return Math.floor(s / 3600) + ' h ago';
  return new Date(ms).toLocaleDateString();
}

/** @param {number} n */
export function bytes(n) {
  if (n < 1000) return n + ' B';
  for (const [unit, name] of /** @type {[number, string][]} */ ([[1e12, 'TB'], [1e9, 'GB'], [1e6, 'MB'], [1e3, 'kB']])) {
    if (n >= unit) return Number((n / unit).toPrecision(2)) + ' ' + name;
  }
  return '';
}

/** 1 chain, 4 chains. @param {number} n @param {string} what */
export function count(n, what) {
  return whole(n) + ' ' + what + (n === 1 ? '' : 's');
}

/** @param {number|null} part of 1 */
export function percent(part) {
  return part === null || part === undefined ? DASH : Math.floor(100 * Math.min(1, part)) + ' %';
}
