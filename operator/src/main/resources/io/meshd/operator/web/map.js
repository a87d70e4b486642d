// Draws the map: this host, its peers, and what lies behind them. Nodes are links in a list, so that keyboards and screen
// readers work as on any page; only the lines are a drawing.

import { arrange, byId, element, replace, setText, shape } from './dom.js';
import { layOut } from './layout.js';
import { PATHS, TRAFFIC_LEAST, figures, pathText } from './mesh.js';

const ICONS = {
  host: 'M3 4h14v9H3zM7 17h6M10 13v4',
  device: 'M6 2h8v16H6zM9 15h2',
  network: 'M8 2h4v4H8zM2 14h4v4H2zM14 14h4v4h-4zM10 6v4M4 14v-4h12v4',
  internet: 'M10 2a8 8 0 1 0 .01 0M2 10h16M10 2c-5 5-5 11 0 16M10 2c5 5 5 11 0 16',
};
/** A gateway may have hundreds; the details list all. */
const NETWORKS_MAX = 3;
/** The view Members lists all. */
const DEVICES_MAX = 8;

const items = new Map();

function behind(peer, devices) {
  const leaf = (icon, name, note, isUsed) => ({
    id: `${peer.name} ${name}`,
    target: `peer/${peer.name}`,
    icon,
    name,
    note,
    children: [],
    kind: isUsed && peer.kind !== 'down' ? 'network' : 'idle',
    label: `${name}, behind ${peer.name}, ${note}`,
  });
  const networks = [
    ...peer.networks.map(route =>
      leaf(
        'network',
        route.prefix,
        route.installed ? 'network' : route.cause === 'own_route' ? 'also a network here' : 'no route',
        route.installed,
      ),
    ),
    ...peer.offered
      .filter(prefix => !peer.offeredDevices.includes(prefix))
      .map(prefix => leaf('network', prefix, 'offered', false)),
  ];
  if (networks.length > NETWORKS_MAX) {
    const rest = networks.splice(NETWORKS_MAX - 1);
    networks.push(leaf('network', `${rest.length} more`, 'networks', true));
  }
  const phones = devices.map(({ name, state }) =>
    leaf('device', name, state === 'expired' ? 'expired' : 'device', state !== 'expired'),
  );
  if (peer.offeredDevices.some(prefix => peer.offered.includes(prefix))) {
    phones.push(leaf('device', 'new devices', 'not approved', false));
  }
  if (phones.length > DEVICES_MAX) {
    const rest = phones.splice(DEVICES_MAX - 1);
    phones.push(leaf('device', `${rest.length} more devices`, 'see Members', true));
  }
  const exit =
    peer.exit && leaf('internet', 'internet', peer.exit.used ? 'exit in use' : 'exit offered', peer.exit.used);
  return [...phones, ...networks, exit].filter(Boolean);
}

function tree(mesh, peers, devicesOf) {
  const { name, addresses } = mesh.status;
  const root = {
    id: '',
    target: 'line',
    icon: 'host',
    name,
    note: 'this host',
    kind: 'self',
    children: [],
    label: `${name}, this host, ${addresses.join(', ')}`,
  };
  const nodes = new Map(
    peers.map(peer => {
      const facts = [pathText(peer), ...figures(peer)];
      return [
        peer.name,
        {
          id: peer.name,
          target: `peer/${peer.name}`,
          icon: peer.isDevice ? 'device' : 'host',
          name: peer.name,
          // The line tells that a path is direct, and the place of the node which relay it uses.
          note: (facts.length > 1 ? [peer.kind !== 'direct' && PATHS[peer.kind], ...facts.slice(1)] : facts)
            .filter(Boolean)
            .map(fact => fact.replaceAll(' ', '\u00a0'))
            .join(' · '),
          label: [peer.name, peer.isDevice && 'WireGuard device', ...facts].filter(Boolean).join(', '),
          kind: peer.kind,
          isLossy: !peer.idle && peer.loss >= 0.05,
          traffic: peer.rx + peer.tx,
          children: behind(peer, devicesOf(peer.name)),
        },
      ];
    }),
  );
  for (const peer of peers) {
    const relay = peer.kind === 'down' ? null : mesh.peers.get(peer.path.relay);
    // While paths change, two peers may name each other.
    const parent = relay && !relay.path.relay ? nodes.get(relay.name) : null;
    (parent ?? root).children.push(nodes.get(peer.name));
  }
  return root;
}

function item(node) {
  if (!items.has(node.id)) {
    const parts = { icon: shape('path'), name: element('b'), note: element('small'), line: shape('path') };
    parts.link = element(
      'a',
      {},
      shape('svg', { viewBox: '0 0 20 20', 'aria-hidden': 'true' }, parts.icon),
      element('span', {}, parts.name, parts.note),
    );
    items.set(node.id, { ...parts, box: element('li', {}, parts.link) });
  }
  return items.get(node.id);
}

function draw(node, selected) {
  const { box, link, icon, name, note, line } = item(node);
  Object.assign(box.style, {
    left: `${node.x}px`,
    top: `${node.y}px`,
    width: `${node.width}px`,
    height: `${node.height}px`,
  });
  link.className = `node ${node.kind}${node.isLossy ? ' lossy' : ''}`;
  link.href = `#map/${node.target}`;
  link.title = node.label;
  link.setAttribute('aria-label', node.label);
  link.setAttribute('aria-current', node.target === selected && !node.id.includes(' '));
  icon.setAttribute('d', ICONS[node.icon]);
  setText(name, node.name);
  setText(note, node.note);
  line.setAttribute('d', node.line ?? node.trunk ?? '');
  line.setAttribute('class', `line ${node.kind}`);
  // A pixel more for each factor of ten.
  line.setAttribute('stroke-width', 2 + Math.min(5, Math.log10(Math.max(1, (node.traffic ?? 0) / TRAFFIC_LEAST))));
}

/** Moves the focus to the nearest node in the direction of an arrow key. */
function move(event) {
  const [dx, dy] = { ArrowLeft: [-1, 0], ArrowRight: [1, 0], ArrowUp: [0, -1], ArrowDown: [0, 1] }[event.key] ?? [];
  if (dx === undefined || event.altKey || event.ctrlKey || event.metaKey) {
    return;
  }
  const from = event.target.getBoundingClientRect();
  const [next] = [...items.values()]
    .map(({ link }) => {
      const to = link.getBoundingClientRect();
      const [x, y] = [to.right - from.right, to.top - from.top];
      return { link, ahead: x * dx + y * dy, aside: Math.abs(x * dy + y * dx) };
    })
    .filter(one => one.ahead > 1)
    .sort((a, b) => a.ahead + 3 * a.aside - b.ahead - 3 * b.aside);
  next?.link.focus();
  event.preventDefault();
}

export function prepareMap() {
  byId('drawing').addEventListener('keydown', move);
  replace(
    byId('legend'),
    Object.entries(PATHS).map(([kind, text]) =>
      element(
        'li',
        {},
        shape(
          'svg',
          { viewBox: '0 0 32 8' },
          shape('path', { d: 'M0 4h32', class: `line ${kind}`, 'stroke-width': 2 }),
        ),
        text,
      ),
    ),
    element('li', {}, 'thicker: more traffic'),
  );
}

export function showMap(mesh, peers, selected, devicesOf) {
  const drawing = byId('drawing');
  const root = tree(mesh, peers, devicesOf);
  drawing.style.height = `${layOut(root, drawing.clientWidth)}px`;
  const flatten = node => [node, ...node.children.flatMap(flatten)];
  const nodes = flatten(root);
  nodes.forEach(node => draw(node, selected));
  const present = new Set(nodes.map(node => node.id));
  [...items.keys()].filter(id => !present.has(id)).forEach(id => items.delete(id));
  arrange(
    drawing.querySelector('svg'),
    nodes.map(node => item(node).line),
  );
  arrange(
    drawing.querySelector('ul'),
    nodes.map(node => item(node).box),
  );
}
