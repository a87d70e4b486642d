// Shows the table of all hosts and devices, with the warnings that each host has reported.

import { untrust } from './actions.js';
import { joinGroup, leaveGroup } from './changes.js';
import { copyable, element } from './dom.js';
import { NOTHING, count, facts, moment, several } from './format.js';
import { PATHS } from './mesh.js';
import { button, card, mayDecide, note, rights } from './view.js';

const TITLES = ['Name', 'Addresses', 'Groups', 'System', 'Expires'];
const UNTOLD = {
  earlier_version: 'health needs an upgrade',
  turned_off: 'health is turned off',
  refused: 'does not tell this host its health',
  no_answer: 'no answer about its health',
};

function tone(member, peer) {
  if (member.is_this_host) {
    return 'self';
  }
  return peer?.kind ?? { online: 'direct', offline: 'idle' }[member.state] ?? null;
}

function described(member, mesh) {
  const peer = mesh.peers.get(member.peer);
  const isAway = peer ? peer.kind === 'down' || member.state === 'offline' : member.state === 'offline';
  const { name, kind, via, addresses, networks, expires, ephemeral, system, outdated } = member;
  return {
    ...{ name, kind, via, addresses, networks, expires, ephemeral, system, outdated },
    peer: peer?.name,
    groups: member.member ? member.groups : null,
    version: member.version?.replace(/\+.*/, ''),
    tone: tone(member, peer),
    about: facts(
      member.is_this_host ? 'this host' : member.member ? kind : 'no member, trusted here',
      member.administrator && 'administrator',
      ephemeral && 'ephemeral',
      member.state === 'expired' ? 'expired' : via && !addresses.length && 'addresses not approved',
      peer ? PATHS[peer.kind] : via && (member.state === 'unknown' ? `on ${via}` : `${member.state} on ${via}`),
      isAway && member.last_seen && `last seen ${moment(member.last_seen)}`,
      member.health?.answer === 'ok' ? 'healthy' : UNTOLD[member.health?.answer],
    ),
    warnings: member.health?.warnings ?? [],
    // To untrust an administrator is to call it stolen. And the name must not mean another peer here.
    isRemovable: !member.administrator && kind !== 'invited' && Boolean(peer || !mesh.peers.has(name)),
  };
}

/** The rows. Hosts with warnings come first, so that a long list does not hide them. Devices stay below their hosts. */
export function describeMembers(members, mesh) {
  const all = members.map(member => described(member, mesh));
  const warned = new Set(all.filter(one => one.warnings.length).map(one => one.name));
  return all.sort((a, b) => warned.has(b.via ?? b.name) - warned.has(a.via ?? a.name));
}

function row(session, policy, member) {
  const { name, peer, groups, expires } = member;
  const may = Boolean(groups) && mayDecide(session, policy);
  // An ephemeral host has the groups of its invitation.
  const mayGroup = may && !member.ephemeral;
  const target = member.tone === 'self' ? 'line' : peer && `peer/${peer}`;
  const chip = group =>
    element(
      'span',
      { class: 'chip' },
      group,
      mayGroup && button('×', `Take ${name} out of ${group}`, () => leaveGroup(session, group, name)),
    );
  return element(
    'tr',
    { class: facts(member.via && 'device', member.warnings.length && 'warned') || null },
    element(
      'th',
      { scope: 'row', class: member.tone },
      target ? element('a', { href: `#members/${target}`, 'data-key': target }, name) : name,
      element('small', {}, member.about),
    ),
    element(
      'td',
      { class: 'addresses' },
      member.addresses.map((address, index) => element(index ? 'small' : 'div', {}, address)),
      member.networks.length > 0 && element('small', {}, `gateway to ${several(member.networks)}`),
    ),
    element(
      'td',
      {},
      element(
        'div',
        { class: 'chips' },
        (groups ?? []).map(chip),
        mayGroup && button('+ group', `Add ${name} to a group`, () => joinGroup(session, policy, member), 'quiet'),
      ),
    ),
    element(
      'td',
      { class: 'system' },
      member.kind === 'device' ? 'WireGuard' : (member.system ?? ''),
      Boolean(member.version) &&
        element('small', {}, member.version, member.outdated && [' ', element('b', { class: 'warn' }, 'outdated')]),
    ),
    element(
      'td',
      { class: expires ? 'expiry' : 'expiry none' },
      expires ? moment(expires) : member.ephemeral ? 'when it stops' : groups ? 'never' : NOTHING,
      member.kind === 'invited' && element('small', {}, 'unless it joins'),
    ),
    element(
      'td',
      { class: 'last' },
      may &&
        member.isRemovable &&
        button('Remove', `Remove ${name}`, () => untrust(session, { name: peer ?? name }), 'quiet'),
    ),
  );
}

const warningRow = ({ name, warnings }) =>
  warnings.length > 0 &&
  element(
    'tr',
    { class: 'health' },
    element(
      'td',
      { colspan: TITLES.length + 1 },
      warnings.map(({ problem, advice, command }) =>
        element(
          'div',
          { class: 'remark warn' },
          element('p', {}, element('b', {}, `${name}: ${problem}.`), ` On ${name}, ${advice}:`),
          copyable(command),
        ),
      ),
    ),
  );

function summary(all) {
  const hosts = all.filter(one => one.kind === 'host');
  const part = (some, what) => some.length > 0 && `${some.length} ${what}`;
  const devices = all.filter(one => one.kind === 'device');
  return facts(
    count(hosts.length, 'host'),
    devices.length > 0 && count(devices.length, 'device'),
    part(
      hosts.filter(one => one.warnings.length),
      'with warnings',
    ),
    part(
      hosts.filter(one => one.outdated),
      'outdated',
    ),
  );
}

const words = one => [
  ...[one.name, one.about, one.via, one.addresses, one.networks, one.groups, one.system, one.version],
  one.outdated ? 'outdated' : '',
  one.warnings.map(warning => `warning ${warning.problem}`),
];

export const hostsCard = (view, session, policy, all) =>
  card(
    'hosts',
    'Hosts and devices',
    element('small', {}, summary(all)),
    rights(session, policy),
    !policy.administrator && policy.members.length > 1 && note('Only an administrator sees the warnings of members.'),
    view.list('hosts or devices', all, words, some =>
      element(
        'table',
        {},
        element(
          'thead',
          {},
          element(
            'tr',
            {},
            TITLES.map(title => element('th', { scope: 'col' }, title)),
            element('td'),
          ),
        ),
        element(
          'tbody',
          {},
          some.map(member => [row(session, policy, member), warningRow(member)]),
        ),
      ),
    ),
  );
