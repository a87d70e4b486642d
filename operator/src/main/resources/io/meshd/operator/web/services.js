// Shows the HTTPS sites of the mesh, and its root certificate. A peer sees only the sites that it may open.

import { get } from './api.js';
import { copyable, element, prose } from './dom.js';
import { ALPHABET, several } from './format.js';
import { View, button, card, entries, entry, note } from './view.js';
import { wake } from './wake.js';

const FRESH_MS = 15_000;
const STATES = { serving: 'serving', failing: 'not working', offline: 'host offline' };
const PHONES = {
  'iPhone and iPad':
    'Open the file, and install the profile in Settings. Then turn it on under General, About, ' +
    'Certificate Trust Settings.',
  Android:
    'In Settings, choose Security, Encryption and credentials, Install a certificate, CA certificate, ' +
    'and then the file.',
};

let known = [];
let askedMs = -Infinity;

async function load() {
  askedMs = performance.now();
  // A daemon of an earlier version tells only the URLs.
  const report = { sites: [], ...(await get('sites')) };
  known = report.sites.sort((a, b) => ALPHABET.compare(a.url, b.url));
  return report;
}

/** The sites of a host, for other views. They may be some seconds old. */
export function sitesOf(host) {
  if (performance.now() - askedMs > FRESH_MS) {
    load().catch(() => {});
  }
  return known.filter(site => site.host === host).map(address);
}

const address = site => site.url.replace('https://', '');

function visitors({ allowed }) {
  return allowed.includes('all') ? 'everybody in the mesh' : allowed.join(', ') || 'no other member';
}

function row(site, mayOpen, session) {
  const isPeer = session.role === 'peer';
  const facts = [
    `On ${site.host}.`,
    !isPeer && `Open to ${visitors(site)}.`,
    !mayOpen && 'This host may not open it.',
    site.state === 'failing' && `\`meshd status\` on ${site.host} says what is wrong.`,
  ];
  return entry(
    [
      mayOpen
        ? element('a', { href: site.url, target: '_blank', rel: 'noreferrer' }, address(site))
        : element('b', {}, address(site)),
      ' ',
      element('span', { class: site.state === 'serving' ? 'chip' : 'chip warn' }, STATES[site.state]),
    ],
    prose(facts.filter(Boolean).join(' ')),
    site.state === 'offline' &&
      site.wakeable &&
      mayOpen &&
      !isPeer &&
      button('Wake', `Wake ${site.name}`, () => wake(session, { name: site.name })),
  );
}

function download(root) {
  const href = URL.createObjectURL(new Blob([root], { type: 'application/x-x509-ca-cert' }));
  element('a', { href, download: 'mesh.crt' }).click();
}

const rootCard = (root, session) =>
  card(
    'root',
    'Root certificate',
    button('Download', 'Download the root certificate', () => download(root)),
    note('A browser opens these sites without a warning once it trusts this certificate. On a Linux member, run:'),
    copyable(`${session.program} cert --trust`),
    note('For a phone, download the file and send it there.'),
    entries(Object.entries(PHONES).map(([system, steps]) => entry(element('b', {}, system), steps))),
  );

const namesCard = (view, { names, domain }) =>
  card(
    'unserved',
    'Service names without an HTTPS site',
    [],
    view.list(
      'service names',
      names,
      one => [one.name, one.values],
      some => entries(some.map(one => entry([element('b', {}, one.name), `.${domain}`], `On ${several(one.values)}.`))),
    ),
  );

export function servicesView(session) {
  const content = element('div', { class: 'cards' });
  const fetch = async () => {
    const [report, policy] = await Promise.all([load(), session.role !== 'peer' && get('policy').catch(() => null)]);
    const unserved = ({ name }) =>
      !report.sites.some(site => new URL(site.url).hostname === `${name}.${policy.domain}`);
    return { ...report, domain: policy?.domain, names: policy?.names?.filter(unserved) ?? [] };
  };
  const view = new View('services', content, fetch, report =>
    view.update(content, report, () => [
      card(
        'sites',
        'Services',
        [],
        view.list(
          report.names.length ? 'HTTPS sites' : 'services',
          report.sites,
          site => [site.url, site.host, STATES[site.state], site.allowed],
          some => entries(some.map(site => row(site, report.urls.includes(site.url), session))),
        ),
        session.role !== 'peer' && note('To add one, run `meshd expose --https NAME PORT` on its host.'),
      ),
      report.names.length > 0 && namesCard(view, report),
      Boolean(report.root) && rootCard(report.root, session),
    ]),
  );
  return view;
}
