// The loss of a variational fit.
import { chart } from './charts.js';
import { h } from './dom.js';
import { loss } from './verdict.js';

/**
 * @typedef {{
 *   guide: string, steps: number, at: number[], losses: number[], elbo: number|null, elbo_se: number|null, point: boolean,
 *   pareto_k: number|null
 * }} Fit
 */

/** Returns the card with the loss over the optimiser's steps. It is hidden for a sampler. */
export function lossCard() {
  const curve = chart({ label: 'Loss over the steps', x: 'optimiser steps', height: 260, skip: 0.15, format: loss });
  const element = h('section.card', { 'aria-label': 'Loss', hidden: true }, h('h2', {}, 'Loss'), curve.element);
  return {
    element,
    /** @param {Fit|null} fit @param {boolean} ended */
    show(fit, ended) {
      element.hidden = !fit || (ended && fit.losses.length < 2);
      if (fit) curve.show(fit.at, [{ name: 'loss', values: fit.losses, ink: 'series-0' }]);
    },
    close: curve.close,
  };
}
