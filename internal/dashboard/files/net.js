// What the page asks of drey.

const PLACE = 'drey-session';

/** An answer that says why something was not done. */
export class Problem extends Error {
  /** @param {number} status @param {string} text */
  constructor(status, text) {
    super(text);
    this.status = status;
  }
}

/**
 * Asks for something; with a body it has something done.
 * @param {string} path
 * @param {{body?: any, text?: boolean, signal?: AbortSignal}} [options]
 * @returns {Promise<any>}
 */
export async function api(path, { body, text, signal } = {}) {
  /** @type {Record<string, string>} */
  const headers = {};
  const session = localStorage.getItem(PLACE);
  if (session) headers.Authorization = 'Bearer ' + session;
  if (body !== undefined) headers['Content-Type'] = 'application/json';
  let reply;
  try {
    reply = await fetch('api/' + path, {
      method: body === undefined ? 'GET' : 'POST', headers, body: body === undefined ? undefined : JSON.stringify(body),
      signal: signal || AbortSignal.timeout(15000), credentials: 'omit', cache: 'no-store',
    });
  } catch (e) {
    if (signal && signal.aborted) throw e;
    throw new Problem(0, 'drey is not responding');
  }
  if (reply.ok) return text ? reply.text() : reply.json();
  const why = await reply.json().catch(() => ({}));
  throw new Problem(reply.status, why.error || 'HTTP status ' + reply.status);
}

/** Enters by the link that the page was opened with, if there is one. A link is good for once, and stays in no history. */
export async function enter() {
  const link = /^#key=(.+)$/.exec(location.hash);
  if (!link) return;
  history.replaceState(null, '', location.pathname + '#/');
  try {
    const { session } = await api('enter', { body: { key: decodeURIComponent(link[1]) } });
    if (session) localStorage.setItem(PLACE, session);
  } catch (e) {
    // Who is in already needs no link.
    if (!(e instanceof Problem && e.status === 401 && localStorage.getItem(PLACE))) throw e;
  }
}

/**
 * Calls f again and again while the page is looked at, until the function that it returns is called.
 * @param {(signal: AbortSignal) => Promise<void>} f
 * @param {number} pause ms between the end of one call and the next
 */
export function repeat(f, pause) {
  const end = new AbortController();
  let timer = 0;
  let running = false;
  const next = async () => {
    if (end.signal.aborted || running || document.hidden) return;
    running = true;
    clearTimeout(timer);
    await f(end.signal);
    running = false;
    if (!end.signal.aborted) timer = window.setTimeout(next, pause);
  };
  document.addEventListener('visibilitychange', next, { signal: end.signal });
  next();
  return Object.assign(() => {
    end.abort();
    clearTimeout(timer);
  }, { now: next });
}
