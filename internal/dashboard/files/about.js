// What a run is, and how far it has come, in words.
import { h, list, say } from './dom.js';
import { whole } from './format.js';

/**
 * @typedef {{id: string, about: {model: string, data: string, plan: string}}} Described
 * @typedef {{committed: number, expected: number, target: number}} Draws
 */

/** Describes the draws so far, out of those with which the run will end. @param {Draws} r */
export function drawsProgress({ committed, expected, target }) {
  if (!target) return '';
  if (!expected || expected >= target) return `${whole(committed)} of ${whole(target)} draws`;
  return `${whole(committed)} of about ${whole(Math.max(expected, committed))} draws until the stopping rule is met`;
}

/** Returns the list of a run's model, data, plan and ID. */
export function aboutList() {
  const element = h('dl.facts');
  return {
    element,
    /** @param {Described} r */
    show({ id, about }) {
      const rows = [['Model', about.model], ['Data', about.data], ['Plan', about.plan], ['ID', id]];
      list(element, rows.filter(([, text]) => text), ([name]) => name,
        ([name]) => h('div', {}, h('dt', {}, name), h('dd')),
        (e, [, text]) => say(e.lastElementChild, text));
    },
  };
}
