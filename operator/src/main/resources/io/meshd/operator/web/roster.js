// Keeps the list of members for the map, and asks the members for their health while the view Members is open.

import { get } from './api.js';

const LIST_FRESH_MS = 15_000;
const HEALTH_FRESH_MS = 5000;
/** A large mesh is asked less often. */
const HEALTH_MS_PER_MEMBER = 20;
/** Answers from before a pause say nothing about now. */
const HEALTH_KEPT_MS = 30_000;

let devices = new Map();
let listedMs = -Infinity;
let answers = new Map();
let answeredMs = -Infinity;
let askedMs = -Infinity;
let isAsking = false;

const id = member => `${member.kind} ${member.name}`;

export async function loadMembers() {
  listedMs = performance.now();
  const report = await get('members');
  const peers = new Map(report.members.map(member => [member.name, member.peer]));
  const remote = report.members.filter(member => peers.get(member.via) && !member.peer);
  devices = Map.groupBy(remote, device => peers.get(device.via));
  return report;
}

/** The WireGuard devices of a peer. They may be some seconds old. */
export function devicesOf(session, peer) {
  if (session.role !== 'peer' && performance.now() - listedMs > LIST_FRESH_MS) {
    loadMembers().catch(() => {});
  }
  return devices.get(peer) ?? [];
}

async function ask(changed) {
  isAsking = true;
  askedMs = performance.now();
  try {
    answers = new Map((await get('members', { health: true })).members.map(member => [id(member), member]));
    answeredMs = performance.now();
  } catch {
    // The view shows the error of its own request.
    answers = new Map();
  }
  isAsking = false;
  changed();
}

/** The members with their last answers. Asks again if these are old, and then calls `changed`. */
export function withHealth({ administrator, members }, changed) {
  const now = performance.now();
  if (administrator && !isAsking && now - askedMs > Math.max(HEALTH_FRESH_MS, members.length * HEALTH_MS_PER_MEMBER)) {
    ask(changed);
  }
  return members.map(member => {
    const answer = administrator && now - answeredMs < HEALTH_KEPT_MS ? answers.get(id(member)) : null;
    // Only its host knows whether a device is connected.
    const ofDevice = answer && member.state === 'unknown' ? { state: answer.state, last_seen: answer.last_seen } : {};
    return { ...member, ...ofDevice, health: answer?.health ?? null };
  });
}
