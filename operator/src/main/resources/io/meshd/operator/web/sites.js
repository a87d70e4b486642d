// Links to the sites of the mesh that the policy lets the looker reach.

import { get } from './api.js';
import { byId, element, update } from './dom.js';

const FRESH_MS = 15_000;

let askedMs = -Infinity;

export async function showSites() {
  if (performance.now() - askedMs > FRESH_MS) {
    askedMs = performance.now();
    // A daemon of an earlier version has none.
    const { urls } = await get('sites').catch(() => ({ urls: [] }));
    const link = href => element('a', { href, target: '_blank', rel: 'noreferrer' }, href.replace('https://', ''));
    update(byId('sites'), urls, () => urls.map(url => element('li', {}, link(url))));
  }
}
