// Shows the findings of `meshd doctor`.

import { get } from './api.js';
import { announce, byId, copyable, element, prose, replace } from './dom.js';
import { count } from './format.js';

const RESULTS = { fail: 'failed', warn: 'warning', pass: 'passed' };

const step = ({ command, text }, index) =>
  command ? copyable(command) : element('p', {}, prose(index ? text : `To do: ${text}`));

const effects = checks =>
  checks.length > 0 &&
  element(
    'details',
    {},
    element('summary', {}, `${count(checks.length, 'finding')} because of this`),
    checks.map(check => element('p', {}, `${check.name}: `, prose(check.message))),
  );

const list = (checks, all) =>
  element(
    'ul',
    { class: 'findings' },
    checks.map(check =>
      element(
        'li',
        { class: check.checked ? check.result : 'idle' },
        element(
          'h3',
          {},
          element('span', { class: 'result' }, check.checked ? RESULTS[check.result] : 'not checked'),
          ' ',
          check.name,
        ),
        element('p', {}, prose(check.message.replace(/^not checked: /, ''))),
        check.steps.map(step),
        effects(all.filter(other => other.caused_by === check.number)),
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
      const of = result => report.checks.filter(check => check.checked && check.result === result);
      const unchecked = report.checks.filter(check => !check.checked);
      const summary = `${of('fail').length} failed, ${of('warn').length} warned, ${of('pass').length} passed${
        unchecked.length ? `, ${unchecked.length} not checked` : ''
      }.`;
      const folded = (title, checks) =>
        checks.length > 0 && element('details', {}, element('summary', {}, title), list(checks, []));
      replace(
        findings,
        element('p', {}, summary),
        list(
          [...of('fail'), ...of('warn')].filter(check => !check.caused_by),
          report.checks,
        ),
        folded('Checks that could not look', unchecked),
        folded('Checks that passed', of('pass')),
      );
      announce(summary);
    } catch (error) {
      replace(findings, element('p', { class: 'error' }, prose(error.message)));
    }
    button?.removeAttribute('aria-busy');
  }
  await load(null);
}
