// Joins the reports of the daemon to one description of each peer, which map, table and details share.

import { ALPHABET, ms, percent, rate } from './format.js';

export const PATHS = { direct: 'direct', relay: 'relay', tcp: 'TCP', idle: 'idle', down: 'not reached' };

/** Below this, traffic is only that of meshd itself. */
export const TRAFFIC_LEAST = 1024;

function pathKind(peer, isReached, byName) {
  if (!isReached) {
    // A phone sends nothing while it sleeps.
    return peer.peer_id ? 'down' : 'idle';
  }
  if (peer.path.class === 'none') {
    return 'idle';
  }
  if (peer.path.tcp || byName.get(peer.path.relay)?.path.tcp) {
    return 'tcp';
  }
  return peer.path.class === 'relay' ? 'relay' : 'direct';
}

function rates(peer, before, seconds) {
  const isKnown = before && seconds > 0 && peer.rx_bytes >= before.rx_bytes && peer.tx_bytes >= before.tx_bytes;
  return isKnown
    ? { rx: (peer.rx_bytes - before.rx_bytes) / seconds, tx: (peer.tx_bytes - before.tx_bytes) / seconds }
    : { rx: null, tx: null };
}

/** The offers without the networks that an administrator has withdrawn, which no button opens again. */
export const waitingOffers = ({ offers }) =>
  offers
    .map(({ peer, prefixes, withdrawn = [], of_devices: ofDevices = [] }) => ({
      peer,
      prefixes: prefixes.filter(one => !withdrawn.includes(one)),
      ofDevices,
    }))
    .filter(offer => offer.prefixes.length > 0);

/** Describes the mesh. `before` is the last description, from which rates are computed. */
export function describe(report, before) {
  const { overview } = report.status;
  const reached = new Set(overview.reached);
  const byName = new Map(report.peers.peers.map(peer => [peer.name, peer]));
  const offers = new Map(waitingOffers(overview).map(offer => [offer.peer, offer]));
  const exits = new Map(report.exits.exits.map(exit => [exit.name, exit]));
  const networks = new Map();
  for (const route of report.routes.routes.filter(
    one => !one.of_devices && !/^[^:]*\/32$|\/128$|\/0$/.test(one.prefix),
  )) {
    networks.set(route.peer, [...(networks.get(route.peer) ?? []), route]);
  }
  const seconds = before ? (Date.parse(report.at) - Date.parse(before.at)) / 1000 : 0;
  const peers = new Map(
    report.peers.peers
      .sort((a, b) => ALPHABET.compare(a.name, b.name))
      .map(peer => {
        const kind = pathKind(peer, reached.has(peer.name), byName);
        const hasPath = kind !== 'down' && kind !== 'idle';
        return [
          peer.name,
          {
            ...peer,
            ...rates(peer, before?.peers.get(peer.name), seconds),
            kind,
            isDevice: !peer.peer_id,
            rtt: hasPath ? (peer.pings?.rtt_ms ?? peer.path.rtt_ms) : null,
            loss: hasPath ? (peer.pings?.loss ?? peer.path.loss) : null,
            networks: networks.get(peer.name) ?? [],
            offered: offers.get(peer.name)?.prefixes ?? [],
            offeredDevices: offers.get(peer.name)?.ofDevices ?? [],
            exit: exits.get(peer.name) ?? null,
          },
        ];
      }),
  );
  return { at: report.at, status: report.status, peers };
}

export function pathText(peer) {
  if (peer.path.relay && peer.kind !== 'down') {
    return `${peer.kind === 'tcp' ? 'TCP, ' : ''}relay ${peer.path.relay}`;
  }
  return peer.state === 'left' ? 'stopped' : PATHS[peer.kind];
}

/** Round trip, and loss and traffic if there is any. */
export function figures(peer) {
  return [
    peer.rtt != null && ms(peer.rtt),
    peer.loss > 0 && `${percent(peer.loss)} loss`,
    peer.rx + peer.tx >= TRAFFIC_LEAST && rate(peer.rx + peer.tx),
  ].filter(Boolean);
}

/** The peers in which the text of the search field occurs. */
export function matching(mesh, text, wordsOf) {
  const wanted = text.trim().toLowerCase();
  return [...mesh.peers.values()].filter(peer =>
    [peer.name, pathText(peer), ...peer.prefixes, ...wordsOf(peer.name)].some(word =>
      word.toLowerCase().includes(wanted),
    ),
  );
}
