// Shows who is in the mesh: hosts and devices, invitations, groups, names and administrators.

import { cancelInvitation } from './actions.js';
import { get } from './api.js';
import { addGroup, addName, forwardDomain, removeGroup, removeName } from './changes.js';
import { copyable, element } from './dom.js';
import { count, facts, moment, several } from './format.js';
import { describeMembers, hostsCard } from './hosts.js';
import { loadMembers, withHealth } from './roster.js';
import { View, button, card, entries, entry, mayDecide, note } from './view.js';

const bold = text => element('b', {}, text);

function invitation(session, one) {
  // A daemon of an earlier version knows only invitations for one host.
  const { id, name, uses = 1, used = 0, hosts: users = [], groups = [] } = one;
  return entry(
    element(
      'div',
      { class: 'chips' },
      bold(name ?? id),
      groups.map(group => element('span', { class: 'chip' }, group)),
    ),
    facts(
      uses === null ? 'any number of uses' : `${uses - used} of ${count(uses, 'use')} left`,
      one.ephemeral && 'ephemeral',
      `until ${moment(one.expires)}`,
      users.length > 0 && `used by ${several(users)}`,
    ),
    session.role === 'operator' &&
      button('Cancel', `Cancel the invitation ${id}`, () => cancelInvitation(session, one), 'quiet'),
  );
}

function proposal(session, { adds, removes, by, stolen }) {
  const [wish, command] = adds.length
    ? [`add ${adds}`, `admin add ${adds}`]
    : removes.length
      ? [`remove ${removes}${stolen ? ' as stolen' : ''}`, `${stolen ? 'untrust' : 'admin remove'} ${removes}`]
      : ['replace the recovery key', 'admin recovery'];
  return [
    element('p', { class: 'remark warn' }, `${several(by)} wants to ${wish}. To agree, run on another administrator:`),
    copyable(`${session.program} ${command}`),
  ];
}

function others(view, session, [policy, { invitations }, { administrators, proposals }]) {
  const may = mayDecide(session, policy);
  const list = (what, all, draw) =>
    view.list(
      what,
      all,
      one => [one.id, one.name, one.values, one.groups, one.hosts],
      some => entries(some.map(draw)),
    );
  const removal = (what, name, remove) =>
    may && button('Remove', `Remove the ${what} ${name}`, () => remove(session, name), 'quiet');
  return [
    card(
      'invitations',
      'Open invitations',
      [],
      list(
        'open invitations',
        invitations.filter(one => one.state === 'open'),
        one => invitation(session, one),
      ),
    ),
    card(
      'groups',
      'Groups',
      may && button('Add', 'Add a group', () => addGroup(session, policy)),
      list('groups', policy.groups, ({ name, values }) =>
        entry(bold(name), several(values) || 'no members', removal('group', name, removeGroup)),
      ),
    ),
    card(
      'names',
      'Names',
      may && [
        button('Forward', 'Forward a domain', () => forwardDomain(session)),
        button('Add', 'Add a name', () => addName(session, policy)),
      ],
      list('names', [...policy.names, ...policy.forwarded], one =>
        policy.forwarded.includes(one)
          ? entry(bold(one.name), `forwarded to ${several(one.values)}`, removal('domain', one.name, removeName))
          : entry([bold(one.name), `.${policy.domain}`], several(one.values), removal('name', one.name, removeName)),
      ),
    ),
    card(
      'administrators',
      'Administrators',
      [],
      list('administrators', administrators, one => entry(bold(one.name), one.is_this_host && 'this host')),
      proposals.map(one => proposal(session, one)),
      administrators.length === 1 &&
        note('If this one is lost, nobody can decide. Add a second one with `meshd admin add NAME`.'),
    ),
  ];
}

export function membersView(session) {
  const main = element('div');
  const side = element('div', { class: 'side' });
  const view = new View(
    'members',
    [main, side],
    () => Promise.all([...['policy', 'invitations', 'administrators'].map(report => get(report)), loadMembers()]),
    (reports, mesh) => {
      const [policy, , , list] = reports;
      const all = describeMembers(
        withHealth(list, () => view.redraw()),
        mesh,
      );
      view.update(main, [all, policy.groups, policy.administrator], () => hostsCard(view, session, policy, all));
      view.update(side, reports.slice(0, 3), () => others(view, session, reports));
    },
  );
  return view;
}
