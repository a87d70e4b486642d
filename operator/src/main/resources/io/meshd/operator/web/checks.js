// Shows the findings of `meshd doctor`.

import { get } from './api.js';
import { advice, announce, byId, copyable, element, prose, replace } from './dom.js';

const RESULTS = { fail: 'failed', warn: 'warning', pass: 'passed' };

const PROGRAMS =
  `apt chmod chown df echo findmnt firewall-cmd getent ip ip6tables iptables journalctl meshd mkdir modprobe
  mv nft resolvectl rm setpriv ss sudo sysctl systemctl timedatectl tracepath ufw`.split(/\s+/);

/** A remedy is a sentence, or a command that ends at the first comma, before a condition or a further step. */
function remedy(text) {
  const [command, ...rest] = text.split(', ');
  return PROGRAMS.includes(command.split(/[ ]|-legacy/)[0])
    ? [copyable(command), rest.length > 0 && advice(rest.join(', '))]
    : advice(`To do: ${text}`);
}

const list = checks =>
  element(
    'ul',
    { class: 'findings' },
    checks.map(check =>
      element(
        'li',
        { class: check.result },
        element('h3', {}, element('span', { class: 'result' }, RESULTS[check.result]), ' ', check.name),
        element('p', {}, prose(check.message)),
        check.remedy && remedy(check.remedy),
      ),
    ),
  );

export async function runChecks(session) {
  const findings = element('div', {}, element('p', {}, 'Checking this host and the mesh…'));
  replace(
    byId('checks'),
    element(
      'div',
      { class: 'heading' },
      element('h2', {}, 'Checks'),
      element('button', { click: event => load(event.target) }, 'Check again'),
    ),
    findings,
    copyable(`${session.program} doctor`),
  );
  async function load(button) {
    button?.setAttribute('aria-busy', true);
    try {
      const report = await get('doctor');
      const of = result => report.checks.filter(check => check.result === result);
      const summary = `${report.failed} failed, ${report.warned} warned, ${report.passed} passed.`;
      replace(
        findings,
        element('p', {}, summary),
        list([...of('fail'), ...of('warn')]),
        element('details', {}, element('summary', {}, 'Checks that passed'), list(of('pass'))),
      );
      announce(summary);
    } catch (error) {
      replace(findings, element('p', { class: 'error' }, prose(error.message)));
    }
    button?.removeAttribute('aria-busy');
  }
  await load(null);
}
