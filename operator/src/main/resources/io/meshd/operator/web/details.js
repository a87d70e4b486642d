// Shows one peer, or this host: how it is reached and why, its history, and what can be done about it.

import { approve, leaveExit, untrust, useExit } from './actions.js';
import { get } from './api.js';
import { advice, byId, copyable, element, prose, replace, setText, update } from './dom.js';
import { NOTHING, bytes, duration, moment, ms, percent, rate } from './format.js';
import { pathText } from './mesh.js';
import { Past } from './past.js';
import { sitesOf } from './services.js';
import { wake } from './wake.js';

const DECISIONS_MAX = 8;

function explanation(why, session) {
  const cells = (tag, texts) =>
    element(
      'tr',
      {},
      texts.map(text => element(tag, {}, text)),
    );
  const words = text => text.replaceAll('_', ' ');
  const refused = [
    ...(why.services?.refused.map(one => one.service) ?? []),
    ...(why.services?.refused_addresses.map(one => one.address) ?? []),
  ];
  return [
    element('p', { class: 'verdict' }, prose(why.verdict.text)),
    why.verdict.remedy && advice(why.verdict.remedy),
    element(
      'details',
      {},
      element('summary', {}, 'Paths and decisions'),
      why.candidates.length > 0 &&
        element(
          'table',
          {},
          cells('th', ['Path', 'State', 'Round trip', 'Loss']),
          why.candidates.map(one => cells('td', [one.endpoint, one.state, ms(one.rtt_ms), percent(one.loss)])),
        ),
      why.relays.map(one =>
        element('p', {}, `Relay ${one.relay}: ${one.state}${one.reason ? `, ${words(one.reason)}` : ''}`),
      ),
      element('p', {}, `NAT here: ${words(why.nat.here)}; there: ${words(why.nat.there)}.`),
      why.services &&
        element(
          'p',
          {},
          `May connect to: ${why.services.accept}.`,
          refused.length > 0 && ` Refused: ${refused.join(', ')}.`,
        ),
      element(
        'ul',
        { class: 'events' },
        why.decisions
          .slice(-DECISIONS_MAX)
          .reverse()
          .map(one =>
            element(
              'li',
              {},
              element('time', { datetime: one.at }, moment(one.at)),
              element('span', {}, one.from !== one.to && `${one.from ?? 'none'} → ${one.to ?? 'none'}: `, one.reason),
            ),
          ),
      ),
      copyable(`${session.program} why ${why.peer}`),
    ),
  ];
}

const siteFact = host => sitesOf(host).length > 0 && ['Services', sitesOf(host).join(', ')];

function peerFacts(peer) {
  return [
    ['Path', [pathText(peer), peer.path.endpoint].filter(Boolean).join(', ')],
    peer.kind === 'down' || peer.kind === 'idle'
      ? ['Last seen', peer.last_seen ? moment(peer.last_seen) : 'never']
      : ['Round trip', `${ms(peer.rtt)}, loss ${percent(peer.loss)}`],
    ['Received', `${rate(peer.rx)}, ${bytes(peer.rx_bytes)} in all`],
    ['Sent', `${rate(peer.tx)}, ${bytes(peer.tx_bytes)} in all`],
    ['Addresses', peer.addresses.join(', ') || NOTHING],
    siteFact(peer.name),
    peer.networks.length > 0 && [
      'Networks',
      peer.networks.map(route => route.prefix + (route.reason ? ` (${route.reason})` : '')).join(', '),
    ],
  ];
}

function ownFacts(status) {
  return [
    ['Addresses', status.addresses.join(', ') || NOTHING],
    siteFact(status.name),
    ['Seen as', status.public_endpoints.join(', ') || NOTHING],
    ['NAT', status.nat.mapping.replaceAll('_', ' ') + (status.nat.port_mapped ? ', port mapped' : '')],
    ['Running', `${duration(status.uptime_seconds)}, version ${status.version}`],
  ];
}

function buttons(peer, session) {
  const button = (text, action, kind = null) =>
    element('button', { class: kind, click: () => action(session, peer) }, text);
  return [
    peer.offered.length > 0 && button(`Approve ${peer.offered.join(', ')}`, approve),
    peer.exit && (peer.exit.used ? button('Stop using as exit', leaveExit) : button('Use as exit', useExit)),
    peer.kind === 'down' && button('Wake', wake),
    button('End trust', untrust, 'danger'),
  ];
}

/** The details of one peer, or of this host if `name` is null. */
export class Details {
  #session;
  #past;
  #facts = element('dl');
  #why = element('div', { class: 'why' });
  #buttons = element('div', { class: 'buttons' });
  #explained = null;

  constructor(name, mesh, session, back) {
    this.name = name;
    this.#session = session;
    this.#past = new Past(name, session);
    const title = element('h2', { id: 'details-name', tabindex: -1 }, name ?? `${mesh.status.name} (this host)`);
    replace(
      byId('details'),
      element('div', { class: 'heading' }, title, element('button', { click: back }, 'Close')),
      this.#why,
      this.#facts,
      this.#buttons,
      this.#past.element,
    ).hidden = false;
    title.focus();
  }

  show(mesh) {
    const peer = mesh.peers.get(this.name);
    const facts = (this.name === null ? ownFacts(mesh.status) : peer ? peerFacts(peer) : [['Trust', 'none']]).filter(
      Boolean,
    );
    update(
      this.#facts,
      facts.map(([term]) => term),
      () => facts.map(([term]) => [element('dt', {}, term), element('dd')]),
    );
    this.#facts.querySelectorAll('dd').forEach((value, index) => setText(value, facts[index][1]));
    update(this.#buttons, [peer?.name, peer?.offered, peer?.exit?.used, peer?.kind === 'down'], () =>
      peer && this.#session.role === 'operator' ? buttons(peer, this.#session) : [],
    );
    const situation = JSON.stringify([peer?.state, peer?.path.class, peer?.path.endpoint, peer?.path.relay, peer?.why]);
    if (situation !== this.#explained) {
      this.#explained = situation;
      this.#explain(peer, situation);
    }
  }

  async #explain(peer, situation) {
    const content = peer
      ? await get('why', { peer: peer.name }).then(
          why => explanation(why, this.#session),
          error => element('p', { class: 'error' }, prose(error.message)),
        )
      : [];
    if (situation === this.#explained) {
      const wasOpen = this.#why.querySelector('details')?.open;
      replace(this.#why, content).querySelector('details')?.toggleAttribute('open', Boolean(wasOpen));
    }
  }

  close() {
    this.#past.close();
    replace(byId('details')).hidden = true;
  }
}
