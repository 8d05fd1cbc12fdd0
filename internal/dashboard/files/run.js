// One run: whether it converges, what it draws, and who makes it.
import { aboutList, drawsProgress } from './about.js';
import { plotWidth } from './axes.js';
import { SERIES, chart, picture } from './charts.js';
import { chains } from './chains.js';
import { ask, h, list, say } from './dom.js';
import { lossCard } from './fit.js';
import { count, duration, number, percent, ratio, whole } from './format.js';
import { Problem, api, repeat } from './net.js';
import { troubledNotes } from './troubled.js';
import { MAX_RHAT, badgeOf, ess, fails, mean, showVerdict, tiles } from './verdict.js';
import { warmupCard, warmupProgress } from './warmup.js';

const card = (/** @type {string} */ title, /** @type {string} */ kind, /** @type {any[]} */ ...children) => h('section.card.' + kind, { 'aria-label': title }, h('h2', {}, title), ...children);

/** Returns once what was changed has been painted. */
const frame = () => new Promise((done) => requestAnimationFrame(() => setTimeout(done)));

/** Parameters in the table, the worst ones. */
const SHOWN = 60;

/** Chains with divergences in the pairs. */
const PAIRED = 8;

/**
 * @param {Element} main
 * @param {string} id
 * @param {(text: string) => void} trouble
 */
export function run(main, id, trouble) {
  const path = 'runs/' + encodeURIComponent(id);
  /** @type {any} */
  let now = null;
  let may = false;
  let parameter = '';
  /** @type {number[]} chains whose draws are shown; none: some of all */
  let traced = [];

  const title = h('h1', {}, id);
  const badge = h('span.badge');
  const verdict = h('span.badge');
  const reasons = h('ul.notes.reasons', { 'aria-label': 'Verdict' });
  const bar = h('span.bar.wide', { role: 'progressbar', 'aria-label': 'Progress' }, h('span'));
  const far = h('p.far');
  const buttons = h('div.buttons');
  const figures = h('dl.figures');
  const notes = h('ul.notes');

  const about = aboutList();
  const troubled = troubledNotes();
  const warmup = warmupCard();
  const losses = lossCard();

  const rhats = chart({ label: 'R-hat over the draws', from: 1, skip: 0.25, format: ratio, x: 'draws per chain', pick: choose });
  const esses = chart({ label: 'Effective sample size over the draws', from: 0, format: ess, x: 'draws per chain', pick: choose });
  const estimator = h('p.about');
  const body = h('tbody');
  const search = h('input', { type: 'search', placeholder: 'Find a parameter', 'aria-label': 'Find a parameter', list: 'parameters', autocomplete: 'off' });
  const options = h('datalist', { id: 'parameters' });
  const more = h('p.about');
  const trace = chart({ label: 'Trace plot, one line per chain', height: 250, format: (x) => number(x, x !== null && Math.abs(x) >= 100 ? 7 : 3), x: 'draw' });
  const traceTitle = h('h2', {}, 'Draws');
  const traceNote = h('p.about');
  const ranks = h('div.picture');
  const pairs = h('div.picture');
  const energy = h('div.picture');
  const density = h('div.picture');
  const other = h('select', { 'aria-label': 'Against' });
  const dots = chains((chain) => {
    traced = [chain, ...traced.filter((c) => c !== chain)].slice(0, 4);
    draws.now();
    trace.element.scrollIntoView({ block: 'center', behavior: 'smooth' });
  });
  const nodes = h('tbody');
  const log = h('ol.log');

  const chainsCard = card('Chains', 'half', dots.element);
  const makers = card('Workers', 'half', h('div.scroll', {}, h('table.nodes', {}, h('thead', {}, h('tr', {}, ...['Worker', 'Packs', 'Chains', 'Acceptance', 'Behind'].map((t, i) => h(i ? 'th.number' : 'th', { scope: 'col' }, t)))), nodes)), h('h2.second', {}, 'Events'), log);
  const waiting = h('p.none', {}, 'Loading ' + id + '…');
  const rhatCard = card('R-hat', 'half', rhats.element);
  const essCard = card('Effective sample size (ESS)', 'half', esses.element, estimator);
  const parametersCard = card('Parameters', 'third', search, options,
    h('div.scroll', {}, h('table.parameters', {}, h('thead', {}, h('tr', {}, ...['', 'mean', 'sd', 'ESS', 'R-hat'].map((t) => h('th.number', { scope: 'col' }, t)))), body), more));
  const drawsCard = h('section.card.twothirds', { 'aria-label': 'Draws' }, traceTitle, trace.element, traceNote,
    h('h2.second', {}, 'Ranks'), ranks, h('p.about', {}, 'If the chains agree, all bars are near the dashed lines.'));
  const pairsCard = card('Pairs', 'half', h('label.beside', {}, 'Against ', other), pairs);
  const energyPart = h('div', {}, h('h2.second', {}, 'Energy'), energy);
  const densityCard = card('Density', 'half', density, h('p.about', {}, 'The dot is the median, and the bar the 90 % credible interval.'), energyPart);
  const grid = h('div.grid', {}, warmup.element, losses.element, rhatCard, essCard, parametersCard, drawsCard, pairsCard, densityCard, chainsCard, makers);
  const all = h('div', { hidden: true },
    h('div.headline.run', {}, h('div', {}, title, badge, verdict), buttons), h('div.progress', {}, bar, far), about.element, figures, reasons, notes, troubled.element, grid);
  main.append(waiting, all);

  /** Has the draws of a parameter shown. @param {string} name */
  function choose(name) {
    if (!name || name === parameter) return;
    parameter = name;
    for (const row of body.children) row.classList.toggle('chosen', /** @type {any} */ (row).key === name);
    offerPairs();
    drawn = -1;
    draws.now();
  }

  /** Lists the parameters that the chosen one can be plotted against, first those with divergences in their tails. */
  function offerPairs() {
    const names = [...now.places.map((/** @type {any} */ p) => p.name), ...[...body.children].map((/** @type {any} */ row) => row.key)];
    list(other, [...new Set(names)].filter((n) => n !== parameter), (n) => n, (n) => h('option', { value: n }, n), () => {});
  }

  search.addEventListener('input', async () => {
    const text = search.value;
    const found = await api(`${path}/names?like=${encodeURIComponent(text)}`).catch(() => null);
    if (!found || text !== search.value) return;
    if (found.names.includes(text)) choose(text);
    options.replaceChildren(...found.names.map((/** @type {string} */ value) => h('option', { value })));
  });
  search.addEventListener('keydown', (/** @type {KeyboardEvent} */ e) => {
    if (e.key === 'Enter' && options.firstElementChild) choose(/** @type {HTMLOptionElement} */ (options.firstElementChild).value);
  });
  other.addEventListener('change', () => {
    drawn = -1;
    draws.now();
  });

  /** @param {any} order @param {string} question @param {(Node|string)[]} text @param {string} yes */
  async function order(order, question, text, yes) {
    if (await ask(question, text, [{ value: 'yes', text: yes, danger: order.do === 'stop' || order.do === 'remove' }, { value: '', text: 'Cancel' }]) !== 'yes') return;
    try {
      await api(path, { body: typeof order.draws === 'function' ? { ...order, draws: order.draws() } : order });
      if (order.do === 'remove') location.hash = '#/';
      else updates.now();
    } catch (e) {
      await ask('The request failed', [/** @type {Error} */ (e).message], [{ value: '', text: 'Close' }]);
    }
  }

  /** The buttons that fit how a run is. @param {any} r */
  function orders(r) {
    const each = Math.round(r.target / Math.max(1, r.of));
    const field = () => h('input', { type: 'number', min: each + 1, step: 1, value: 2 * each, 'aria-label': 'Draws per chain' });
    const can = {
      stop: () => order({ do: 'stop' }, 'Stop this run?', ['Its draws are kept, and it can be resumed.'], 'Stop'),
      resume: () => order({ do: 'resume' }, 'Resume this run?', ['It continues from where it stopped.'], 'Resume'),
      extend: () => {
        const draws = field();
        return order({ do: 'extend', draws: () => Number(draws.value) }, 'Draw more?', [`The target is ${count(each, 'draw')} per chain. Enter the new target.`, h('div.field', {}, draws)], 'Draw more');
      },
      remove: () => order({ do: 'remove' }, 'Remove this run?', ['Its draws are permanently deleted from all coordinators.'], 'Remove'),
    };
    const names = { stop: 'Stop', resume: 'Resume', extend: 'Draw more', remove: 'Remove' };
    list(buttons, may ? r.orders : [], (k) => k, (k) => h('button', { type: 'button', onclick: () => can[/** @type {keyof typeof can} */ (k)]() }, names[/** @type {keyof typeof names} */ (k)]), () => {});
  }

  /** Hides the cards that have nothing to show for this run. @param {any} r */
  function arrange(r) {
    const chosen = parameter !== '' || r.parameters.length > 0;
    grid.classList.toggle('fit', Boolean(r.fit));
    rhatCard.hidden = Boolean(r.fit) || r.rhat === null;
    essCard.hidden = Boolean(r.fit) || r.ess === null;
    parametersCard.hidden = !chosen && (r.committed === 0 || Boolean(r.warmup));
    drawsCard.hidden = !chosen || Boolean(r.fit);
    densityCard.hidden = !chosen || r.committed <= 3 * r.of;
    pairsCard.hidden = densityCard.hidden || r.parameters.length < 2;
    energyPart.hidden = Boolean(r.fit) || !(r.chains.ebfmi || []).some((/** @type {number|null} */ x) => x !== null);
    chainsCard.hidden = Boolean(r.fit) || !r.chains.chain || !chosen;
    nodes.parentElement.hidden = r.nodes.length === 0;
    makers.hidden = r.nodes.length + r.events.length === 0;
    chainsCard.className = makers.hidden ? 'card' : 'card half';
    makers.className = chainsCard.hidden ? 'card' : 'card half';
  }

  /** Shows a run. All its numbers change in one frame, so that they agree; the chains' dots, which are slow, follow. @param {any} r */
  async function show(r) {
    now = r;
    waiting.remove();
    all.hidden = false;
    say(title, r.name || r.id);
    title.title = r.id;
    badge.className = badgeOf(r).classes;
    say(badge, badgeOf(r).text);
    showVerdict(verdict, r.assessment);
    list(reasons, r.assessment.lines, (t) => t, (t) => h('li', {}, t), (e) => e.classList.toggle('bad', r.assessment.tone === 'bad'));
    const part = r.part || 0;
    bar.hidden = Boolean(r.fit || r.phase) && !r.ended; // a fit ends when its loss settles
    bar.firstElementChild.style.width = 100 * Math.min(1, part) + '%';
    bar.setAttribute('aria-valuenow', String(Math.floor(100 * part)));
    const made = (r.fit || r.phase) && !r.committed ? '' : drawsProgress(r);
    say(far, [r.warmup ? warmupProgress(r.warmup) : made, r.seconds ? duration(r.seconds) : '', r.left && !r.ended && !r.fit ? `${r.warmup && !r.expected ? 'up to' : 'about'} ${duration(r.left)} left` : '', r.by && 'by ' + r.by].filter(Boolean).join(' · '));
    about.show(r);
    orders(r);
    arrange(r);
    list(figures, tiles(r), ([name]) => name, ([name]) => h('div', {}, h('dt', {}, name), h('dd')), (e, [, text, tone]) => {
      say(e.lastElementChild, text);
      e.className = tone;
    });
    list(notes, [r.error, r.notice, ...r.advice].filter(Boolean), (t) => t, (t) => h('li', {}, t === r.error && r.state === 'failed' ? 'The run failed: ' + t : t), (e, t) => e.classList.toggle('bad', t === r.error));
    troubled.show(r.troubled);
    warmup.show(r.warmup);
    losses.show(r.fit, r.ended);
    curves(r);
    const known = r.parameters.filter((/** @type {any} */ p) => !p.name.startsWith('stat:'));
    const rows = known.slice(0, SHOWN);
    more.hidden = known.length <= SHOWN;
    say(more, `and ${count(known.length - SHOWN, 'other parameter')}: search by name`);
    list(body, rows, (p) => p.name, (p) => h('tr', {}, h('th', { scope: 'row' }, h('button.plain', { type: 'button', onclick: () => choose(p.name) }, p.name)), ...Array.from({ length: 4 }, () => h('td.number'))), (e, p) => {
      [mean(p), number(p.sd), ess(p.ess), ratio(p.rhat)].forEach((t, i) => say(e.children[i + 1], t));
      e.lastElementChild.classList.toggle('bad', p.rhat > MAX_RHAT && fails(r.assessment, 'r_hat'));
      e.classList.toggle('chosen', p.name === parameter);
    });
    if (!parameter && rows.length) choose(rows[0].name);
    offerPairs();
    list(nodes, r.nodes, (n) => n.worker, (n) => h('tr', {}, h('th', { scope: 'row' }, n.worker || 'unassigned'), ...Array.from({ length: 4 }, () => h('td.number'))), (e, n) => {
      [n.packs, n.chains || '–', number(n.acceptance), n.behind || ''].forEach((t, i) => say(e.children[i + 1], t));
      e.classList.toggle('bad', r.troubled.some((/** @type {any} */ t) => t.worker === n.worker) || !n.worker);
    });
    list(log, [...r.events].reverse().slice(0, 30), (e) => e.at + e.text + e.detail, (e) => h('li', { title: e.detail }, h('time', {}, new Date(e.at).toLocaleTimeString()), h('span', {}, e.sentence || e.text)), (e, x) => e.classList.toggle('bad', x.level >= 4));
    await frame();
    dots.show(r);
  }

  /** @param {any} r */
  function curves(r) {
    const x = r.history;
    const draws = x.draws || [];
    const own = (/** @type {'rhat'|'ess'} */ of) => x.parameters.map((/** @type {any} */ p, /** @type {number} */ i) => ({ name: p.name, values: p[of] || [], ink: 'series-' + (i % SERIES) }));
    const nested = r.nested === null ? [] : [{ name: 'nested, largest', values: x.nested || [], ink: 'muted', dash: true }];
    rhats.show(draws, [{ name: 'largest', values: x.rhat || [], ink: 'band', wide: true }, ...own('rhat'), ...nested], [{ value: r.rule.rhat || MAX_RHAT, text: r.rule.rhat ? 'stops at ' + r.rule.rhat : 'threshold: ' + MAX_RHAT }]);
    say(estimator, r.final ? 'Bulk ESS, as in the summary.' : 'Bulk ESS of the draws so far.');
    esses.show(draws, [{ name: 'smallest', values: x.ess || [], ink: 'band', wide: true }, ...own('ess')], r.rule.ess ? [{ value: r.rule.ess, text: 'stops at ' + ess(r.rule.ess) }] : []);
  }

  let drawn = -1;
  const draws = repeat(async (signal) => {
    if (!parameter || !now || (now.committed === drawn && traced.length === 0)) return;
    const wanted = parameter;
    const at = now.committed;
    try {
      const chosen = traced.map((c) => '&chain=' + c).join('');
      const t = await api(`${path}/trace?parameter=${encodeURIComponent(wanted)}${chosen}`, { signal });
      if (wanted !== parameter) return;
      say(traceTitle, t.name);
      const length = Math.max(0, ...t.values.map((/** @type {any[]} */ v) => v.length));
      trace.show(Array.from({ length }, (_, i) => i * t.step), t.chains.map((/** @type {number} */ c, /** @type {number} */ i) => ({ name: 'chain ' + c, values: t.values[i], ink: 'series-' + (i % SERIES) })));
      say(traceNote, t.draws ? [t.step > 1 ? `One draw in ${whole(t.step)}` : 'All draws', t.chains.length < t.of ? `${t.chains.length} of ${count(t.of, 'chain')}` : ''].filter(Boolean).join(', ') : 'The trace appears once all chains have draws.');
      if (t.draws > 3) {
        await pictures(signal, wanted, chosen, t.chains);
        drawn = at;
      }
    } catch (e) {
      if (!signal.aborted && !(e instanceof Problem && (e.status === 404 || e.status === 0))) say(traceNote, /** @type {Error} */ (e).message);
    }
  }, 2500);

  /** @type {Set<number>} Chains with divergences whose draws are in the pairs. They stay, for drey reads on where it was only for the same ones. */
  const diverged = new Set();

  /** The chains of the pairs, where these can't be all: those with most divergences, and as many others. */
  function paired() {
    const { chain = [], divergences = [] } = now.chains;
    if (now.of <= 2 * PAIRED) return '';
    const worst = (chain || []).map((/** @type {number} */ c, /** @type {number} */ i) => [c, divergences[i]]).filter((/** @type {number[]} */ x) => x[1] > 0);
    for (const [c] of worst.sort((/** @type {number[]} */ a, /** @type {number[]} */ b) => b[1] - a[1])) if (diverged.size < PAIRED) diverged.add(c);
    if (diverged.size === 0) return '';
    return [...diverged, ...Array.from({ length: PAIRED }, (_, i) => Math.floor((i * now.of) / PAIRED))].map((c) => '&chain=' + c).join('');
  }

  /** @param {AbortSignal} signal @param {string} name @param {string} chosen @param {number[]} inTrace */
  async function pictures(signal, name, chosen, inTrace) {
    const width = (/** @type {Element} */ e) => 'width=' + plotWidth(e);
    const of = 'parameter=' + encodeURIComponent(name);
    const same = inTrace.map((c) => '&chain=' + c).join(''); // so that a chain has one colour in both plots
    if (!drawsCard.hidden) picture(ranks, await api(`${path}/picture/ranks?${of}${same}&${width(ranks)}`, { signal, text: true }));
    if (other.value && !pairsCard.hidden) picture(pairs, await api(`${path}/picture/pairs?${of}&parameter=${encodeURIComponent(other.value)}${paired()}&${width(pairs)}`, { signal, text: true }));
    if (densityCard.hidden) return;
    picture(density, await api(`${path}/picture/density?${of}${chosen}&${width(density)}`, { signal, text: true }));
    if (!energyPart.hidden) picture(energy, await api(`${path}/picture/energy?${width(energy)}`, { signal, text: true }));
  }

  let drawnWidth = 0; // plots are requested for a width, and their labels would shrink with it
  const sizes = new ResizeObserver(([e]) => {
    if (e.contentRect.width === drawnWidth) return;
    drawnWidth = e.contentRect.width;
    drawn = -1;
    draws.now();
  });
  sizes.observe(grid);

  const updates = repeat(async (signal) => {
    try {
      await show(await api(path, { signal }));
      if (now.age > 6) trouble(`The cluster has no leader at the moment. Showing the run as of ${duration(now.age)} ago.`);
    } catch (e) {
      if (signal.aborted) return;
      if (e instanceof Problem && e.status === 404) {
        main.replaceChildren(h('section.card.outside', {}, h('h1', {}, 'There is no such run'), h('p', {}, e.message), h('p', {}, h('a', { href: '#/' }, 'All runs'))));
        updates();
        draws();
      } else if (!(e instanceof Problem)) throw e;
      else if (!now) say(waiting, `Loading ${id}… ${e.message}`);
    }
  }, 1000);

  return {
    /** @param {any} o */
    overview(o) {
      may = o.you.change;
      const line = o.runs.find((/** @type {any} */ r) => r.id === id);
      if (now && line) document.title = `${line.ended || line.fit || line.phase ? badgeOf(line).text : percent(line.progress)}, ${line.assessment.state} · ${now.name || id} · drey`;
    },
    close() {
      updates();
      draws();
      sizes.disconnect();
      for (const c of [rhats, esses, trace, dots, losses]) c.close();
    },
  };
}
