// Talks to `meshd web`. The secret of the session is in no cookie, which browsers would send to other ports and for other
// sites, but in the storage of this tab.

const STORED = 'meshd-session';
const RETRY_MS = 2000;
const ENDED = '`meshd web` has ended, or cannot be reached';

export class Refusal extends Error {
  constructor(status, message) {
    super(message);
    this.status = status;
  }
}

async function request(path, options = {}, secret = sessionStorage.getItem(STORED)) {
  let response;
  try {
    response = await fetch(`api/${path}`, {
      ...options,
      credentials: 'omit',
      headers: secret ? { Authorization: `Bearer ${secret}` } : {},
    });
  } catch (error) {
    throw error.name === 'AbortError' ? error : new Refusal(0, ENDED);
  }
  if (!response.ok) {
    throw new Refusal(response.status, await response.text());
  }
  return response;
}

/** Exchanges the key in the address for a session, or continues the session of this tab. */
export async function begin() {
  const key = new URLSearchParams(location.hash.slice(1)).get('key');
  if (key) {
    history.replaceState(null, '', '#map');
    try {
      const session = await (await request('session', { method: 'POST' }, key)).json();
      sessionStorage.setItem(STORED, session.secret);
      return session;
    } catch {
      // The key is used. If this tab has used it, its session is still valid.
    }
  }
  return get('session');
}

export async function get(path, query = {}) {
  const given = Object.entries(query).filter(([, value]) => value !== null);
  return (await request(`${path}?${new URLSearchParams(given)}`)).json();
}

export async function post(path, query) {
  return (await request(`${path}?${new URLSearchParams(query)}`, { method: 'POST' })).json();
}

export async function act(action) {
  return (await request('action', { method: 'POST', body: JSON.stringify(action) })).json();
}

/** Reads server-sent events. EventSource cannot, because it sends no header with the secret. */
async function read(signal, take) {
  const reader = (await request('watch', { signal })).body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = '';
  for (let part = await reader.read(); !part.done; part = await reader.read()) {
    const events = (rest + part.value).split('\n\n');
    rest = events.pop();
    if (events.length) {
      take(JSON.parse(events.at(-1).slice('data: '.length)));
    }
  }
}

/** Passes on each report of the daemon, or `{problem}`, while the tab is visible. A hidden one costs nothing. */
export function watch(take) {
  let reading = null;
  async function follow() {
    reading?.abort();
    reading = new AbortController();
    const { signal } = reading;
    while (!document.hidden && !signal.aborted) {
      let problem = ENDED;
      try {
        await read(signal, take);
      } catch (error) {
        problem = error instanceof Refusal ? error.message : problem;
      }
      if (!signal.aborted) {
        take({ problem });
        await new Promise(resolve => setTimeout(resolve, RETRY_MS));
      }
    }
  }
  document.addEventListener('visibilitychange', follow);
  follow();
}
