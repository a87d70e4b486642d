// Has members send magic packets to a host, and shows their answers.

import { post } from './api.js';
import { tell } from './dialog.js';
import { copyable, element, prose, replace } from './dom.js';

const ROUNDS = 5;
const PAUSE_MS = 1000;

function outcome({ name, problem, unarmed, sent }) {
  if (problem) {
    return `Cannot wake ${name}: ${problem}.`;
  }
  if (!sent.length) {
    return 'No member in its LAN has sent the magic packet. The command says why.';
  }
  const next = unarmed ? `But the network card of ${name} was not set to wake.` : `${name} may need a minute to start.`;
  return `The magic packet was sent by ${sent.join(', ')}. ${next}`;
}

export async function wake(session, { name }) {
  const result = element('p', { role: 'status' }, 'Asking the members in its LAN…');
  tell(`Wake ${name}`, result, element('small', {}, 'The same as:'), copyable(`${session.program} wake ${name}`));
  const ask = () => post('wake', { peer: name }).catch(error => ({ name, problem: error.message }));
  // Each report has the answers to the questions before it.
  let report = await ask();
  for (let round = 1; round < ROUNDS && !report.problem && !report.sent.length; round++) {
    await new Promise(resolve => setTimeout(resolve, PAUSE_MS));
    report = await ask();
  }
  replace(result, prose(outcome(report)));
}
