// The changes of hosts, devices and invitations.

import { get } from './api.js';
import { NAME, ask, field, flag, items, option, tick } from './dialog.js';
import { copyable, element, shape } from './dom.js';
import { moment, several } from './format.js';

const options = (typed, ...names) => names.flatMap(name => option(`--${name}`, typed[name]));
const pair = (...fields) => element('div', { class: 'pair' }, fields);
const withGroups = action => typed => ({ action, group: items(typed.group).join(',') });

const groupField = () =>
  field('group', 'Groups', 'Optional, with commas.', {
    choices: get('policy').then(
      policy => policy.groups.map(group => group.name),
      () => [],
    ),
  });

const endpointField = () =>
  field(
    'endpoint',
    'Address of this host',
    'Optional: HOST:PORT, if the router forwards a port that meshd does not know.',
  );

function qrCode(rows) {
  const modules = rows.flatMap((row, y) => [...row].map((module, x) => (module === '1' ? `M${x} ${y}h1v1h-1z` : '')));
  return shape(
    'svg',
    {
      class: 'code',
      viewBox: `-2 -2 ${rows.length + 4} ${rows.length + 4}`,
      role: 'img',
      'aria-label': 'QR code of the configuration',
    },
    shape('path', { d: modules.join('') }),
  );
}

const said = text => () => element('p', {}, text);

export const invite = session =>
  ask(session, {
    title: 'Invite a host',
    text: 'Whoever has the invitation can join.',
    fields: [
      pair(field('name', 'Name', 'Optional, for one host.', { pattern: NAME }), groupField()),
      pair(
        field('uses', 'Uses', 'A number, or any.', { placeholder: '1', pattern: '[1-9][0-9]*|any' }),
        field('expires', 'Valid for', 'Such as 1h or 30d.', { placeholder: '24h' }),
        field('for', 'Hosts stay for', 'Such as 7d.', { placeholder: 'no limit' }),
      ),
      tick('ephemeral', 'Ephemeral: a host vanishes soon after it stops'),
      endpointField(),
    ],
    confirm: 'Invite',
    request: withGroups('invite'),
    words: typed => [
      'invite',
      ...options(typed, 'name', 'group', 'uses', 'expires', 'for'),
      ...flag(typed, 'ephemeral'),
      ...options(typed, 'endpoint'),
    ],
    result: ({ report }) => [
      element('p', {}, `Run this on each new host before ${moment(report.expires)}, and keep it secret:`),
      copyable(`sudo meshd join ${report.token}`, 'invitation'),
    ],
  });

export const cancelInvitation = (session, { id, name, hosts = [] }) =>
  ask(session, {
    title: `Cancel the invitation ${name ? `for ${name}` : id}`,
    text: 'Nobody can join with it any more.',
    fields: hosts.length ? [tick('remove-hosts', `Also remove all who used it: so far ${several(hosts)}`)] : [],
    confirm: 'Cancel invitation',
    dismiss: 'Keep it',
    isDangerous: true,
    request: () => ({ action: 'invite_cancel', name: id }),
    words: typed => ['invite', 'cancel', id, ...flag(typed, 'remove-hosts')],
    result: said('The invitation is cancelled.'),
  });

export const addPhone = session =>
  ask(session, {
    title: 'Add a phone',
    text: 'The phone needs the WireGuard app. It reaches the mesh through this host.',
    fields: [
      field('name', 'Name', 'Small letters, digits, dots and dashes.', { pattern: NAME, required: true }),
      pair(groupField(), field('expires', 'Stays for', 'Such as 30d.', { placeholder: 'no limit' })),
      endpointField(),
    ],
    confirm: 'Add',
    request: withGroups('phone'),
    words: typed => [
      'peer',
      'add',
      typed.name || 'NAME',
      ...options(typed, 'group', 'expires'),
      ...option('--node-endpoint', typed.endpoint),
    ],
    result: ({ report, code }) =>
      report.config
        ? [
            element('p', {}, 'Scan this in the WireGuard app now. The private key is not stored.'),
            qrCode(code),
            element('p', {}, 'For HTTPS sites, the phone also needs the root certificate from the Services view.'),
            element('details', {}, element('summary', {}, 'As text'), copyable(report.config, 'configuration')),
          ]
        : element(
            'p',
            {},
            `${report.name} exists already, and keeps its key. For a new one, first end the trust in it.`,
          ),
  });

export const approve = (session, { name, offered }) =>
  ask(session, {
    title: `Approve the networks of ${name}`,
    text: `Packets to ${offered.join(', ')} will go to ${name}. On an administrator, this applies to all hosts.`,
    confirm: 'Approve',
    request: () => ({ action: 'approve', name, offered }),
    words: () => ['approve', name, '--prefix', offered.join(',')],
    result: ({ report }) =>
      element(
        'p',
        {},
        `${report.everywhere ? 'All hosts reach' : 'This host reaches'} ${report.prefixes.join(', ')} through ${name}.`,
      ),
  });

export const useExit = (session, { name }) =>
  ask(session, {
    title: `Use ${name} as exit`,
    text: `This host's internet traffic will go through ${name}, and will be blocked while that peer is down.`,
    confirm: 'Use as exit',
    request: () => ({ action: 'exit', name }),
    words: () => ['exit', name],
    result: said('Done.'),
  });

export const leaveExit = session =>
  ask(session, {
    title: 'Stop using the exit',
    text: 'Internet traffic will leave by this host’s own connection.',
    confirm: 'Stop',
    request: () => ({ action: 'exit', name: 'off' }),
    words: () => ['exit', 'off'],
    result: said('Done.'),
  });

export const untrust = (session, { name }) =>
  ask(session, {
    title: `End the trust in ${name}`,
    text:
      `${name} is disconnected at once, with any connection by which you reach this host through it. ` +
      'On an administrator, this applies to all hosts.',
    confirm: 'End trust',
    isDangerous: true,
    request: () => ({ action: 'untrust', name }),
    words: () => ['untrust', name],
    result: ({ report }) =>
      element('p', {}, `${name} is no longer trusted${report.everywhere ? ', and is removed from the mesh' : ''}.`),
  });
