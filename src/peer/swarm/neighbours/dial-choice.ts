import { formatEndpoint, type PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { familyOf } from '../../../net/address.ts';
import { CONNECT_TIMEOUT_MS } from '../../base/transport/peer-transport.ts';
import type { CandidateFacts, Candidates } from '../connecting/candidates.ts';
import { WANTED_NEIGHBOURS } from './neighbour-graph.ts';

/** Without any neighbour, a nearby address that has not answered within this time no longer keeps others waiting. */
export const DIALING_MS = 1_000;
/** Preferred addresses are tried up to this number of neighbours. */
const MAX_WITH_PREFERRED = 2 * WANTED_NEIGHBOURS;

/** How many nearby peers a content connects to. Distant ones are slow and often gone, so they have no such limit. */
export interface DialLimits {
  /** The nearby peers that count as neighbours now. */
  readonly neighbours: readonly PeerEndpoint[];
  readonly wanted: number;
  /** True for a complete download. It connects only to a few peers that discovery has named since. */
  readonly isFinished?: boolean;
  /** Attempts beyond `wanted`, to untried addresses and to any. `nextToDial` counts them down. */
  readonly extra?: { untried: number; any: number } | undefined;
}

/** Returns the next address to connect to, and marks it busy. @param isFree returns false to skip an address */
export function nextToDial(
  nowMs: number,
  candidates: Candidates,
  limits: DialLimits,
  isFree: (endpoint: PeerEndpoint) => boolean,
): PeerEndpoint | undefined {
  const taken = withAttempts(nowMs, candidates, limits.neighbours);
  const isWanted = (candidate: CandidateFacts) => isExempt(candidate) || fits(candidate, taken, limits);
  if (limits.isFinished) candidates.forgetDue(nowMs, (each) => !isWanted(each));
  const next = (suits: (candidate: CandidateFacts) => boolean) =>
    candidates.next(nowMs, (endpoint, each) => suits(each) && isFree(endpoint));
  const wanted = next(isWanted);
  const { extra } = limits;
  if (wanted || !extra) return wanted;
  for (const kind of ['untried', 'any'] as const) {
    const further = extra[kind] > 0 && next(({ triedMs }) => kind === 'any' || triedMs === undefined);
    if (!further) continue;
    extra[kind]--;
    return further;
  }
  return undefined;
}

function withAttempts(nowMs: number, candidates: Candidates, neighbours: readonly PeerEndpoint[]): PeerEndpoint[] {
  const names = new Set(neighbours.map(formatEndpoint));
  const timeoutMs = neighbours.length > 0 ? CONNECT_TIMEOUT_MS : DIALING_MS;
  const attempts = candidates
    .busySince(nowMs - timeoutMs)
    .filter(({ mayBeNearby, endpoint }) => mayBeNearby && !names.has(formatEndpoint(endpoint)));
  return [...neighbours, ...attempts.map(({ endpoint }) => endpoint)];
}

function isExempt({ isNamed, mayBeNearby, wasFull }: CandidateFacts): boolean {
  return (isNamed || !mayBeNearby) && !wasFull;
}

function fits(candidate: CandidateFacts, taken: readonly PeerEndpoint[], { wanted, isFinished }: DialLimits): boolean {
  if (isFinished && (candidate.isFromPeer || candidate.isStale)) return false;
  if (candidate.wasFull) return taken.length === 0;
  if (candidate.isPreferred) return taken.length < Math.max(wanted, MAX_WITH_PREFERRED);
  return taken.length < wanted && !taken.some((other) => mayBeOnePeer(candidate.endpoint, other));
}

/** Most machines are found in both address families, and only a connection would reveal which addresses are whose. */
function mayBeOnePeer(a: PeerEndpoint, b: PeerEndpoint): boolean {
  return a.port === b.port && familyOf(a.host) !== familyOf(b.host);
}
