// Elements of the page. Texts become text nodes, whatever is in them: no name of a user is ever read as HTML.

/**
 * Returns an element. Properties that begin with "on" are listeners, others attributes; null, undefined and false leave one out.
 * @param {string} name with classes after dots: "td.number"
 * @param {Record<string, any>} [properties]
 * @param {...(Node|string|number|null|undefined|false)} children
 * @returns {any}
 */
export function h(name, properties = {}, ...children) {
  const [tag, ...classes] = name.split('.');
  const e = document.createElement(tag || 'div');
  if (classes.length) e.className = classes.join(' ');
  set(e, properties);
  e.append(...children.filter((c) => c !== null && c !== undefined && c !== false).map((c) => (c instanceof Node ? c : String(c))));
  return e;
}

/**
 * Sets attributes and listeners of an element.
 * @param {Element} e
 * @param {Record<string, any>} properties
 */
export function set(e, properties) {
  for (const [key, value] of Object.entries(properties)) {
    if (key.startsWith('on')) e.addEventListener(key.slice(2), value);
    else if (value === null || value === undefined || value === false) e.removeAttribute(key);
    else if (e.getAttribute(key) !== String(value)) e.setAttribute(key, value === true ? '' : String(value));
  }
}

/**
 * Sets the text of an element, unless it has it: what is selected stays selected.
 * @param {Element} e
 * @param {string|number} text
 */
export function say(e, text) {
  if (e.textContent !== String(text)) e.textContent = String(text);
}

/**
 * Has a parent show one child for each item, in their order. Children stay for as long as their items' keys do, with the focus that they have.
 * @template T
 * @param {Element} parent
 * @param {T[]} items
 * @param {(item: T) => string} key
 * @param {(item: T) => Element} make
 * @param {(e: any, item: T) => void} update
 */
export function list(parent, items, key, make, update) {
  const before = new Map([...parent.children].map((e) => [/** @type {any} */ (e).key, e]));
  let at = parent.firstElementChild;
  for (const item of items) {
    const k = key(item);
    let e = before.get(k);
    before.delete(k);
    if (!e) {
      e = make(item);
      /** @type {any} */ (e).key = k;
    }
    update(e, item);
    if (e === at) at = at.nextElementSibling;
    else parent.insertBefore(e, at);
  }
  for (const e of before.values()) e.remove();
}

/**
 * Asks a question, and returns what was answered: the value of the button, "" for none.
 * @param {string} title
 * @param {(Node|string)[]} body
 * @param {{value: string, text: string, danger?: boolean}[]} buttons
 * @returns {Promise<string>}
 */
export function ask(title, body, buttons) {
  const dialog = /** @type {HTMLDialogElement} */ (document.getElementById('dialog'));
  const done = h('form', { method: 'dialog' },
    h('h2', { id: 'dialog-title' }, title), ...body.map((b) => (b instanceof Node ? b : h('p', {}, b))),
    h('div.buttons', {}, ...buttons.map((b) => h(b.danger ? 'button.danger' : 'button', { value: b.value }, b.text))));
  dialog.replaceChildren(done);
  dialog.returnValue = '';
  dialog.showModal();
  return new Promise((answer) => {
    dialog.addEventListener('close', () => answer(dialog.returnValue), { once: true });
  });
}
