// Starts the page, and shows the view that the address names, such as #map, then /peer/NAME or /line.

import { accessView } from './access.js';
import { addPhone, approve, invite } from './actions.js';
import { begin, watch } from './api.js';
import { runChecks } from './checks.js';
import { decisionsView } from './decisions.js';
import { Details } from './details.js';
import { announce, byId, element, prose, replace, setText, update } from './dom.js';
import { count } from './format.js';
import { prepareMap, showMap } from './map.js';
import { membersView } from './members.js';
import { describe, matching, waitingOffers } from './mesh.js';
import { devicesOf, loadMembers } from './roster.js';
import { servicesView, sitesOf } from './services.js';
import { prepareTable, showTable } from './table.js';

const PEER_VIEWS = ['map', 'table', 'services'];
const VIEWS = [...PEER_VIEWS, 'members', 'access', 'decisions', 'checks'];
/** More are folded, or they would push the map out of sight. */
const OFFERS_MAX = 2;

/** The views that ask for reports of their own. */
let managing;
let session;
let mesh = null;
let details = null;
let shownView = null;

function route() {
  const [view, ...rest] = location.hash.slice(1).split('/');
  const isKnown = (session.role === 'peer' ? PEER_VIEWS : VIEWS).includes(view);
  return { view: isKnown ? view : 'map', selected: rest.join('/') };
}

function closeDetails() {
  const { hash } = location;
  history.pushState(null, '', `#${route().view}`);
  show();
  [...document.querySelectorAll('#views a')].find(link => link.hash === hash)?.focus();
}

function showHeader(view) {
  const { name, network, overview } = mesh.status;
  const hosts = [...mesh.peers.values()].filter(peer => !peer.isDevice);
  const devices = mesh.peers.size - hosts.length;
  document.title = `${name} – meshd`;
  setText(byId('host'), network ? `${name} in ${network}` : name);
  setText(
    byId('summary'),
    [
      hosts.length
        ? `${hosts.filter(peer => peer.kind !== 'down').length} of ${count(hosts.length, 'host')} reached`
        : 'no hosts yet',
      devices && `${count(devices, 'device')} of this host`,
      overview.exit_node &&
        `internet through ${overview.exit_node.name}${overview.exit_node.available ? '' : ', which is down'}`,
    ]
      .filter(Boolean)
      .join(' · '),
  );
  document
    .querySelectorAll('nav a')
    .forEach(link => link.setAttribute('aria-current', link.hash === `#${view}` && 'page'));
}

function showNotices() {
  const { warnings, overview, notes = [] } = mesh.status;
  const waiting = waitingOffers(overview);
  const offers = () =>
    waiting.map(({ peer, prefixes, ofDevices }) =>
      element(
        'li',
        {},
        element(
          'span',
          {},
          prefixes.every(one => ofDevices.includes(one))
            ? `${peer} has WireGuard devices at ${prefixes.join(', ')}`
            : `${peer} offers ${prefixes.join(', ')}`,
        ),
        session.role === 'operator' &&
          element('button', { click: () => approve(session, { name: peer, offered: prefixes }) }, 'Approve'),
      ),
    );
  const lines = (texts, tone) => texts.map(text => element('li', { class: tone }, element('span', {}, prose(text))));
  const folded = (items, thing, first) =>
    element(
      'details',
      { class: thing, open: byId('notices').querySelector(`.${thing}`)?.open ?? false },
      element(
        'summary',
        { 'data-key': thing },
        element('strong', {}, count(items.length, thing)),
        element('span', {}, first),
      ),
      element('ul', {}, items),
    );
  update(byId('notices'), [warnings, notes, waiting], () => [
    warnings.length > 0 && folded(lines(warnings, 'warn'), 'warning', prose(warnings[0])),
    notes.length > 0 && folded(lines(notes, null), 'note', prose(notes[0])),
    waiting.length > OFFERS_MAX ? folded(offers(), 'offer', '') : waiting.length > 0 && element('ul', {}, offers()),
  ]);
}

function showDetails(selected) {
  const name = selected === 'line' ? null : selected.match(/^peer\/(.+)/)?.[1];
  if (details?.name !== name) {
    details?.close();
    details = name === undefined ? null : new Details(name, mesh, session, closeDetails);
  }
  details?.show(mesh);
}

function show() {
  if (!mesh) {
    return;
  }
  const { view, selected } = route();
  document.querySelector('main').hidden = false;
  VIEWS.forEach(one => byId(one).toggleAttribute('hidden', one !== view));
  showHeader(view);
  showNotices();
  showDetails(selected);
  const peers = matching(mesh, byId('filter').value, name => [
    ...sitesOf(name),
    ...devicesOf(session, name).map(device => device.name),
  ]);
  if (view === 'map') {
    showMap(mesh, peers, selected, name => devicesOf(session, name));
  } else if (view === 'table') {
    showTable(mesh, peers);
  } else if (view in managing) {
    managing[view].show(mesh, shownView !== view);
  } else if (shownView !== view) {
    runChecks(session);
  }
  shownView = view;
}

function showProblem(problem) {
  update(byId('problem'), problem, () => prose(problem));
  document.body.classList.toggle('stale', problem !== '');
}

function take(report) {
  showProblem(report.problem ?? '');
  if (report.problem) {
    return;
  }
  const before = mesh;
  mesh = describe(report, before);
  session.clockAheadMs = Date.parse(report.at) - Date.now();
  const lost = [...mesh.peers.values()].filter(
    peer => peer.kind === 'down' && before?.peers.has(peer.name) && before.peers.get(peer.name).kind !== 'down',
  );
  if (lost.length) {
    announce(`${lost.length > 3 ? count(lost.length, 'host') : lost.map(peer => peer.name).join(', ')} not reached`);
  }
  show();
}

async function start() {
  // A new key may be pasted into a tab whose session has ended.
  addEventListener('hashchange', () => (location.hash.startsWith('#key=') ? location.reload() : show()));
  session = await begin();
  document.querySelectorAll('[data-only-for], [data-not-for]').forEach(node => {
    node.hidden = (node.dataset.onlyFor ?? session.role) !== session.role || node.dataset.notFor === session.role;
  });
  document.querySelector('nav').hidden = false;
  byId('tools').hidden = false;
  managing = {
    services: servicesView(session),
    members: membersView(session),
    access: accessView(session),
    decisions: decisionsView(session),
  };
  document.addEventListener('acted', () => managing[shownView]?.load());
  if (session.role !== 'peer') {
    loadMembers().then(show, () => {});
  }
  prepareMap();
  prepareTable(show);
  byId('filter').addEventListener('input', show);
  byId('invite').addEventListener('click', () => invite(session));
  byId('phone').addEventListener('click', () => addPhone(session));
  addEventListener('resize', show);
  addEventListener(
    'keydown',
    event => event.key === 'Escape' && details && !document.querySelector('dialog').open && closeDetails(),
  );
  watch(take);
}

start().catch(error => replace(byId('problem'), prose(error.message)));
