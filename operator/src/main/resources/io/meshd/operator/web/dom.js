// Makes elements. Strings always become text, never markup: names come from other hosts.

export const byId = id => document.getElementById(id);

function fill(node, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) {
    if (typeof value === 'function') {
      node.addEventListener(name, value);
    } else if (value !== null && value !== false) {
      node.setAttribute(name, value === true ? '' : value);
    }
  }
  return replace(node, ...children);
}

export const element = (tag, attributes = {}, ...children) => fill(document.createElement(tag), attributes, children);

export const shape = (tag, attributes = {}, ...children) =>
  fill(document.createElementNS('http://www.w3.org/2000/svg', tag), attributes, children);

/** Replaces the children. Lists are flattened, and null and false are left out. */
export function replace(node, ...children) {
  node.replaceChildren(...children.flat(Infinity).filter(child => child !== null && child !== false && child !== ''));
  return node;
}

/** Gives the focus to the element that has replaced another one: that with its `data-key`, else the view. */
export function refocus(former) {
  const { key } = former.dataset;
  if (key) {
    (document.querySelector(`[data-key="${CSS.escape(key)}"]`) ?? byId('views')).focus({ preventScroll: true });
  }
}

const shown = new WeakMap();

/** Replaces the children only if `content` has changed, so that focus and selected text remain. */
export function update(node, content, children) {
  const text = JSON.stringify(content);
  if (shown.get(node) !== text) {
    shown.set(node, text);
    const focused = document.activeElement;
    replace(node, children());
    focused.isConnected || refocus(focused);
  }
}

export function setText(node, text) {
  if (node.textContent !== text) {
    node.textContent = text;
  }
}

/** Makes these the children of a node, in this order. Moves only what is out of place, which would lose the focus. */
export function arrange(parent, children) {
  const wanted = new Set(children);
  [...parent.children].filter(child => !wanted.has(child)).forEach(child => child.remove());
  const focused = document.activeElement;
  children.forEach((child, index) => {
    if (parent.children[index] !== child) {
      parent.insertBefore(child, parent.children[index] ?? null);
    }
  });
  if (focused !== document.activeElement && parent.contains(focused)) {
    focused.focus({ preventScroll: true });
  }
}

/** Tells users of screen readers. */
export const announce = text => replace(byId('spoken'), element('span', {}, text));

async function copy(button, source) {
  try {
    await navigator.clipboard.writeText(source.textContent);
  } catch {
    // Peers have no clipboard API, because their address is neither loopback nor HTTPS.
    getSelection().selectAllChildren(source);
    if (!document.execCommand('copy')) {
      return;
    }
  }
  button.textContent = 'Copied';
  announce('Copied');
  setTimeout(() => setText(button, 'Copy'), 1500);
}

/** Text with a button that copies it. */
export function copyable(text, what = 'command') {
  const code = element('code', {}, text);
  return element(
    'div',
    { class: 'copyable' },
    code,
    element(
      'button',
      { type: 'button', 'aria-label': `Copy ${what}`, click: event => copy(event.target, code) },
      'Copy',
    ),
  );
}

/** A message of meshd, which has its commands in backquotes. */
export const prose = text => text.split('`').map((part, index) => (index % 2 ? element('code', {}, part) : part));

/** The same, followed by each of its commands to copy. */
export function advice(text) {
  const commands = text.split('`').filter((part, index) => index % 2 && part.includes(' '));
  return [element('p', {}, prose(text)), [...new Set(commands)].map(command => copyable(command))];
}
