// What the views Services, Members, Access and Decisions share: reports that stay fresh, cards, and long lists.

import { byId, element, prose, replace, update } from './dom.js';

const REFRESH_MS = 4000;
const REFRESH_MS_MAX = 15000;
/** Within these times, a view takes this part of the daemon's time. */
const SHARE = 1 / 20;
const ROWS_STEP = 50;

export const mayDecide = (session, policy) => session.role === 'operator' && policy.administrator;

export const note = text => element('p', { class: 'notes' }, prose(text));

/** Says why a view has no buttons. */
export const rights = (session, policy) =>
  !mayDecide(session, policy) &&
  note(
    policy.members.length
      ? `To change groups, names and rules, run \`sudo meshd web\`${policy.administrator ? '' : ' on an administrator'}.`
      : 'Groups, names and rules need an administrator. The first host that invites another one becomes it.',
  );

/** A small button. `label` tells it from others with the same text. */
export const button = (text, label, click, kind = '') =>
  element(
    'button',
    { type: 'button', class: `small ${kind}`, 'aria-label': label, title: label, 'data-key': label, click },
    text,
  );

export const card = (id, title, buttons, ...content) =>
  element(
    'section',
    { id, class: 'card' },
    element('div', { class: 'heading' }, element('h2', {}, title), element('div', { class: 'buttons' }, buttons)),
    content,
  );

/** An entry of a list, with a second line and a button. */
export const entry = (first, second, action = null) =>
  element('li', {}, element('div', {}, element('div', {}, first), second && element('small', {}, second)), action);

export const entries = items => element('ul', { class: 'entries' }, items);

/** Loads reports while it is shown, and has them drawn. */
export class View {
  #fetch;
  #draw;
  #error = element('p', { class: 'error', role: 'alert' });
  #content;
  #reports = null;
  #mesh = null;
  #due = 0;
  #isLoading = false;
  #isOutdated = false;
  #limits = {};

  /** `draw` gets what `fetch` has returned, and the description of the peers. */
  constructor(id, content, fetch, draw) {
    this.#fetch = fetch;
    this.#draw = draw;
    this.#content = element('div', { class: 'cards', hidden: true }, content);
    replace(byId(id), this.#error, this.#content);
  }

  show(mesh, isOpened) {
    const hasOtherPeers = mesh.peers.size !== this.#mesh?.peers.size;
    this.#mesh = mesh;
    this.redraw();
    if (isOpened || hasOtherPeers || (!this.#isLoading && performance.now() >= this.#due)) {
      this.load();
    }
  }

  /** Asks now, or after the answer that is on its way. */
  async load() {
    this.#isOutdated = this.#isLoading;
    if (this.#isLoading) {
      return;
    }
    this.#isLoading = true;
    const begun = performance.now();
    let problem = '';
    try {
      this.#reports = await this.#fetch();
    } catch (error) {
      problem = error.message;
    }
    update(this.#error, problem, () => prose(problem));
    this.#isLoading = false;
    this.#due = begun + Math.min(REFRESH_MS_MAX, Math.max(REFRESH_MS, (performance.now() - begun) / SHARE));
    this.redraw();
    if (this.#isOutdated) {
      this.load();
    }
  }

  redraw() {
    if (this.#reports) {
      this.#content.hidden = false;
      this.#draw(this.#reports, this.#mesh);
    }
  }

  /** Like `update`, for a node with lists. */
  update(node, content, children) {
    update(node, [content, byId('filter').value, this.#limits], children);
  }

  /** Has the first things drawn among whose `words` the search field finds its text, and offers the others. */
  list(what, all, words, draw) {
    const wanted = byId('filter').value.trim().toLowerCase();
    const found = all.filter(one => words(one).flat().join(' ').toLowerCase().includes(wanted));
    const limit = this.#limits[what] ?? ROWS_STEP;
    const more = () => {
      this.#limits[what] = limit * 4;
      this.redraw();
    };
    return [
      found.length ? draw(found.slice(0, limit)) : note(`No ${what}${all.length ? ' match the search' : ''}.`),
      found.length > limit &&
        element(
          'div',
          { class: 'heading' },
          note(`${limit} of ${found.length}`),
          button('Show more', `Show more ${what}`, more),
        ),
    ];
  }
}
