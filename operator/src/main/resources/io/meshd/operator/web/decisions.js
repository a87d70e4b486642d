// Shows what the administrators have decided, the last decision first.

import { get } from './api.js';
import { copyable, element } from './dom.js';
import { moment } from './format.js';
import { View, card, entries, note } from './view.js';

const decision = ({ time, by, text, effect }) =>
  element(
    'li',
    {},
    element('time', { datetime: time }, moment(time)),
    element(
      'div',
      {},
      element('b', {}, by),
      ` ${text} `,
      effect !== 'counts' && element('span', { class: 'chip warn' }, effect.replaceAll('_', ' ')),
    ),
  );

export function decisionsView(session) {
  const content = element('div');
  const view = new View(
    'decisions',
    content,
    () => get('decisions'),
    report =>
      view.update(content, report, () =>
        card(
          'log',
          'Decisions',
          [],
          !report.complete &&
            note('Some are missing while an administrator has an earlier version, or has not been reached.'),
          view.list(
            'decisions',
            [...report.decisions].reverse(),
            one => [one.by, one.text, one.host],
            some => entries(some.map(decision)),
          ),
          copyable(`${session.program} decisions`),
        ),
      ),
  );
  return view;
}
