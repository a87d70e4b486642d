// Asks before each change, shows the command that does the same, and then its result.

import { act } from './api.js';
import { copyable, element, prose, replace, shape } from './dom.js';
import { moment } from './format.js';

const NAME = '[a-z0-9][a-z0-9._\\-]{0,62}';

const word = text => (/^[\w./:@%+,=-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`);
const option = (name, value) => (value ? [name, value] : []);

function field(name, label, hint, attributes = {}) {
  return element(
    'label',
    {},
    label,
    element('input', { name, autocomplete: 'off', autocapitalize: 'none', spellcheck: 'false', ...attributes }),
    element('small', {}, hint),
  );
}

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

/**
 * Opens the dialog of an action. `words` returns the arguments of its command for what is typed so far, and `result` what
 * to show of its report.
 */
function ask(session, { title, text, fields = [], confirm, isDangerous = false, request, words, result }) {
  const dialog = document.querySelector('dialog');
  const heading = () => element('h2', { id: 'dialog-title', tabindex: -1 }, title);
  const close = label =>
    element('button', { type: 'button', autofocus: !fields.length, click: () => dialog.close() }, label);
  const command = element('div');
  const error = element('p', { class: 'error', role: 'alert' });
  const button = element('button', { class: isDangerous ? 'danger' : 'primary' }, confirm);
  const typed = () => ({
    ...Object.fromEntries([...new FormData(form)].map(([name, value]) => [name, value.trim()])),
    ...request,
  });
  const preview = () => replace(command, copyable(`${session.program} ${words(typed()).map(word).join(' ')}`));
  async function submit(event) {
    event.preventDefault();
    // A command cannot be taken back, so its result must be seen.
    const wait = isWaiting => {
      form.querySelectorAll('.buttons button').forEach(one => one.toggleAttribute('disabled', isWaiting));
      dialog.oncancel = isWaiting ? cancel => cancel.preventDefault() : null;
    };
    wait(true);
    try {
      const done = await act(typed());
      if (!done.succeeded) {
        throw new Error(done.notes);
      }
      replace(
        dialog,
        heading(),
        result(done),
        done.notes && element('p', { class: 'notes' }, prose(done.notes)),
        element('small', {}, 'This was run:'),
        copyable(done.command),
        element('div', { class: 'buttons' }, close('Close')),
      );
    } catch (failure) {
      replace(error, prose(failure.message));
      replace(dialog, form);
    }
    wait(false);
    // Browsers close a dialog at the second Escape, whatever the page wants.
    dialog.open || dialog.showModal();
    dialog.querySelector('h2').focus();
  }
  const form = element(
    'form',
    { submit, input: preview },
    heading(),
    element('p', {}, text),
    fields,
    element('small', {}, 'The same as:'),
    command,
    error,
    element('div', { class: 'buttons' }, close('Cancel'), button),
  );
  preview();
  form.querySelector('input')?.setAttribute('autofocus', '');
  // Keys and invitations do not remain in the page.
  dialog.onclose = () => dialog.open || replace(dialog);
  replace(dialog, form).showModal();
}

const said = text => () => element('p', {}, text);

export const invite = session =>
  ask(session, {
    title: 'Invite a host',
    text: 'The invitation admits one host within a day.',
    fields: [
      field('name', 'Name', 'Optional: without one, the host keeps its own.', { pattern: NAME }),
      endpointField(),
    ],
    confirm: 'Invite',
    request: { action: 'invite' },
    words: ({ name, endpoint }) => ['invite', ...option('--name', name), ...option('--endpoint', endpoint)],
    result: ({ report }) => [
      element('p', {}, `Run this on the new host before ${moment(report.expires)}, and keep it secret:`),
      copyable(`sudo meshd join ${report.token}`, 'invitation'),
    ],
  });

export const addPhone = session =>
  ask(session, {
    title: 'Add a phone',
    text: 'The phone needs the WireGuard app. It then reaches all hosts through this one.',
    fields: [
      field('name', 'Name', 'Small letters, digits, dots and dashes.', { pattern: NAME, required: true }),
      endpointField(),
    ],
    confirm: 'Add',
    request: { action: 'phone' },
    words: ({ name, endpoint }) => ['peer', 'add', name || 'NAME', ...option('--node-endpoint', endpoint)],
    result: ({ report, code }) =>
      report.config
        ? [
            element('p', {}, 'Scan this in the WireGuard app now. The private key is not stored.'),
            qrCode(code),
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
    request: { action: 'approve', name, offered },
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
    text: `All internet traffic of this host will go through ${name}. Nothing bypasses it, also while it is down.`,
    confirm: 'Use as exit',
    request: { action: 'exit', name },
    words: () => ['exit', name],
    result: said('Done.'),
  });

export const leaveExit = session =>
  ask(session, {
    title: 'Stop using the exit',
    text: 'Internet traffic will leave by this host’s own connection.',
    confirm: 'Stop',
    request: { action: 'exit', name: 'off' },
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
    request: { action: 'untrust', name },
    words: () => ['untrust', name],
    result: said(`${name} is no longer trusted.`),
  });
