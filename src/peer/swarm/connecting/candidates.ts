import { formatEndpoint, type PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { addressKind } from '../../../net/address-kind.ts';
import { backoffMs } from '../../../runtime/backoff.ts';
import { codeOf } from '../../../runtime/coded-error.ts';
import { LazyMap } from '../../../runtime/lazy-collections.ts';
import { RecentMap } from '../../../runtime/recent-map.ts';
import { failureReason } from '../../base/transport/failure-reason.ts';

/** Peer addresses kept for one content. */
export const MAX_CANDIDATES = 2000;
/** The part of them that peers may fill with addresses of others. */
export const MAX_FROM_PEERS = MAX_CANDIDATES / 2;
/** An address is forgotten after this many failures in a row, unless the user named it. */
export const MAX_FAILURES = 7;
/**
 * Wait after the first failure; it doubles with each further one. The first waits are short because some peers refuse
 * connections only for a moment: until they notice that the last one has ended, or while they check their files.
 */
export const RETRY_MS = 1_000;
/** Longest wait before trying a peer again that the user named. */
export const LONGEST_RETRY_MS = 60_000;
/** Wait after a useful connection. */
export const AFTER_USE_MS = 15_000;
/** Wait for a peer that is about to connect to us. */
export const EXPECTED_MS = 2_000;
/** Addresses that are kept in reserve after MAX_FAILURES. A connected peer refuses us at all its other addresses. */
const MAX_RESERVE = 64;
/** Addresses that are tried early because one connection has failed. */
export const MAX_ALTERNATIVES = 16;
/** A peer can fake failures. So after this many early tries, an address gets only one in each AFTER_USE_MS. */
export const MAX_EARLY_TRIES = 4;
const RETRIES = { firstMs: RETRY_MS, longestMs: LONGEST_RETRY_MS };

export interface PeerFailure {
  readonly endpoint: PeerEndpoint;
  /** A phrase such as `connection refused`. */
  readonly reason: string;
}

export interface KnownPeer extends PeerEndpoint {
  /**
   * True if the user named it. It may be the only source, and may be switched on at any time, so it is retried forever.
   */
  readonly isNamed?: boolean;
  /** True if only another peer told us of it (BEP 11). It may be wrong, and one peer can tell of thousands. */
  readonly isFromPeer?: boolean;
  /** True if it has just asked for the content, so that earlier failures need not delay the next attempt. */
  readonly isWaiting?: boolean;
  /** True if it is about to connect to us. We connect only if it fails to, or there would be two connections. */
  readonly isDialing?: boolean;
  /** True if it was introduced to us, or may replace a failing connection. Its next attempt goes before others. */
  readonly isPreferred?: boolean;
}

export type CandidateFacts = Readonly<Candidate>;

interface Candidate {
  readonly endpoint: PeerEndpoint;
  /** True if it is on our link or in a private network. Only a connection shows how far away it really is. */
  readonly mayBeNearby: boolean;
  isNamed: boolean;
  isFromPeer: boolean;
  isPreferred: boolean;
  /** True until `next` has turned it into a wait. */
  isDialing: boolean;
  /** True if nobody has named it since `markStale`. */
  isStale: boolean;
  /** True if our last connection ended because one end had enough neighbours. */
  wasFull: boolean;
  /** When the last attempt began. */
  triedMs: number | undefined;
  failures: number;
  nextTryMs: number;
  /** True while connecting or connected. */
  busy: boolean;
  /** True if the last attempt reached a peer, even one that refused us. */
  wasReached: boolean;
  wasRestarted: boolean;
  /** When all its early tries are available again. */
  restedAtMs: number;
}

/**
 * Keeps the known peer addresses of one content and chooses which to try next. It takes turns between those that peers
 * told us of and all others, so that a hostile peer cannot keep us from trying the others for long.
 */
export class Candidates {
  /** Why the latest attempt failed, or the latest connection was lost. The address may be forgotten since. */
  lastFailure: PeerFailure | undefined;
  /** Least recently tried first. */
  readonly #byName = new LazyMap<string, Candidate>();
  /** None of these is in `#byName`. */
  #reserve: RecentMap<string, Candidate> | undefined;
  #fromPeers = 0;
  /** Whose turn it is. */
  #isFromPeerNext = false;
  readonly #isOnLink: (host: string) => boolean;

  constructor(isOnLink: (host: string) => boolean = () => false) {
    this.#isOnLink = isOnLink;
  }

  get size(): number {
    return this.#byName.size;
  }

  /** The number of addresses to which we are connecting or connected. */
  get busy(): number {
    return this.#byName.values().reduce((count, { busy }) => count + Number(busy), 0);
  }

  /** True if there are addresses, and none has been tried yet. */
  get areUntried(): boolean {
    return this.size > 0 && this.#byName.values().every(({ triedMs }) => triedMs === undefined);
  }

  /** All addresses, least recently tried first. */
  get endpoints(): KnownPeer[] {
    return [...this.#byName.values()].map(({ endpoint, isNamed }) => (isNamed ? { ...endpoint, isNamed } : endpoint));
  }

  /** @returns true if the address is new and was added */
  add(peer: KnownPeer): boolean {
    const { host, port, isNamed = false, isFromPeer = false, isWaiting = false } = peer;
    const { isDialing = false, isPreferred = false } = peer;
    const name = formatEndpoint({ host, port });
    const there = this.#byName.get(name);
    if (there && isNamed) there.isNamed = true;
    if (there && isWaiting && !isDialing) there.nextTryMs = 0;
    if (there && isWaiting) there.isDialing = isDialing;
    if (there && isPreferred && !there.busy) there.isPreferred = true;
    if (there && !isFromPeer) there.isStale = false;
    if (there?.isFromPeer && !isFromPeer) {
      there.isFromPeer = false;
      this.#fromPeers--;
    }
    if (there || this.#byName.size >= MAX_CANDIDATES || (isFromPeer && this.#fromPeers >= MAX_FROM_PEERS)) return false;
    if (isFromPeer) this.#fromPeers++;
    this.#reserve?.delete(name);
    this.#byName.set(name, {
      endpoint: { host, port },
      isNamed,
      isFromPeer,
      mayBeNearby: ['private', 'loopback'].includes(addressKind(host)) || this.#isOnLink(host),
      isPreferred,
      isDialing,
      isStale: false,
      wasFull: false,
      triedMs: undefined,
      failures: 0,
      nextTryMs: 0,
      busy: false,
      wasReached: false,
      wasRestarted: false,
      restedAtMs: 0,
    });
    return true;
  }

  /** Returns an address to connect to and marks it busy. Undefined if none is due that `suits`. */
  next(
    nowMs: number,
    suits: (endpoint: PeerEndpoint, facts: CandidateFacts) => boolean = () => true,
  ): PeerEndpoint | undefined {
    const rankOf = ({ isFromPeer, isPreferred }: Candidate) =>
      2 * Number(isFromPeer === this.#isFromPeerNext) + Number(isPreferred);
    let found: Candidate | undefined;
    for (const candidate of this.#due(nowMs)) {
      if ((!found || rankOf(candidate) > rankOf(found)) && suits(candidate.endpoint, candidate)) found = candidate;
    }
    if (!found) return undefined;
    found.busy = true;
    found.triedMs = nowMs;
    found.isPreferred = false;
    found.wasFull = false;
    this.#isFromPeerNext = !found.isFromPeer;
    // Move it to the end, so that others are tried first next time.
    const name = formatEndpoint(found.endpoint);
    this.#byName.delete(name);
    this.#byName.set(name, found);
    return found.endpoint;
  }

  /** Returns the busy addresses whose attempt began after this time. */
  busySince(sinceMs: number): CandidateFacts[] {
    return [...this.#byName.values().filter(({ busy, triedMs }) => busy && triedMs! > sinceMs)];
  }

  /** Records that we or the peer have enough neighbours. */
  turnedAway(endpoint: PeerEndpoint): void {
    const candidate = this.#byName.get(formatEndpoint(endpoint));
    if (candidate) candidate.wasFull = true;
  }

  /** Call this when the download is complete. The peers that were known until then probably are complete too. */
  markStale(): void {
    for (const candidate of this.#byName.values()) candidate.isStale = true;
  }

  forgetDue(nowMs: number, isUseless: (facts: CandidateFacts) => boolean): void {
    for (const candidate of this.#due(nowMs)) if (isUseless(candidate)) this.forget(candidate.endpoint);
  }

  /** Records that a connection ended. @param useful true if it was worth repeating */
  ended(nowMs: number, endpoint: PeerEndpoint, useful: boolean): void {
    this.#release(nowMs, endpoint, useful ? 'useful' : 'useless');
  }

  /** Records that connecting failed. @param error of `PeerTransport.connect` */
  failed(nowMs: number, endpoint: PeerEndpoint, error: unknown): void {
    if (codeOf(error) !== 'ABORTED') this.lastFailure = { endpoint, reason: failureReason(error) };
    this.#release(nowMs, endpoint, 'unreached');
  }

  /**
   * Makes the addresses due that may lead to the peer of a failing connection. That includes its own address, where
   * another transport or route may work. A peer that refuses us does not say who it is, so the others are a guess.
   * @returns those at which the last attempt reached a peer
   */
  retryAlternatives(nowMs: number, failing: PeerEndpoint): PeerEndpoint[] {
    const own = this.#byName.get(formatEndpoint(failing));
    if (own) own.busy = false;
    const alternatives = [...this.#byName.values(), ...(this.#reserve?.values() ?? [])]
      .map((candidate) => ({ candidate, signs: signsOfSamePeer(candidate, failing) }))
      .filter(({ signs }) => signs >= ENOUGH_SIGNS)
      .sort((a, b) => Number(a.candidate.busy) - Number(b.candidate.busy) || b.signs - a.signs)
      .slice(0, MAX_ALTERNATIVES)
      .map(({ candidate }) => candidate);
    for (const candidate of alternatives) {
      if (!takeEarlyTry(nowMs, candidate)) continue;
      candidate.failures = 0;
      this.add({ ...candidate.endpoint, isFromPeer: candidate.isFromPeer, isWaiting: true, isPreferred: true });
    }
    return alternatives.filter(({ wasReached }) => wasReached).map(({ endpoint }) => endpoint);
  }

  /** Returns true only the first time for an address. See `Failover.mayRestart`. */
  takeRestart(endpoint: PeerEndpoint): boolean {
    const candidate = this.#byName.get(formatEndpoint(endpoint));
    if (!candidate || candidate.wasRestarted) return false;
    candidate.wasRestarted = true;
    return true;
  }

  /** Frees the addresses that only `retryAlternatives` would use. */
  forgetReserve(): void {
    this.#reserve = undefined;
  }

  has(endpoint: PeerEndpoint): boolean {
    return this.#byName.has(formatEndpoint(endpoint));
  }

  /** Removes all addresses except those that the user named. */
  forgetFound(): void {
    this.forgetReserve();
    for (const { endpoint, isNamed } of this.#byName.values()) if (!isNamed) this.forget(endpoint);
  }

  /** Ends the waits after earlier attempts. */
  retryAll(): void {
    for (const candidate of this.#byName.values()) if (candidate.triedMs !== undefined) candidate.nextTryMs = 0;
  }

  /** Removes a useless address: our own, or that of a peer with which we have nothing to exchange. */
  forget(endpoint: PeerEndpoint): void {
    const name = formatEndpoint(endpoint);
    if (this.#byName.get(name)?.isFromPeer) this.#fromPeers--;
    this.#byName.delete(name);
  }

  *#due(nowMs: number): Generator<Candidate> {
    for (const candidate of this.#byName.values()) {
      if (candidate.isDialing) {
        // A peer that keeps announcing itself must not delay us for ever.
        candidate.nextTryMs = Math.min(candidate.nextTryMs || Number.POSITIVE_INFINITY, nowMs + EXPECTED_MS);
        candidate.isDialing = false;
      }
      if (!candidate.busy && candidate.nextTryMs <= nowMs) yield candidate;
    }
  }

  #release(nowMs: number, endpoint: PeerEndpoint, outcome: 'useful' | 'useless' | 'unreached'): void {
    const name = formatEndpoint(endpoint);
    const candidate = this.#byName.get(name);
    if (!candidate) return;
    candidate.busy = false;
    candidate.wasReached = outcome !== 'unreached';
    candidate.nextTryMs = nowMs + (outcome === 'useful' ? AFTER_USE_MS : backoffMs(RETRIES, candidate.failures));
    candidate.failures = outcome === 'useful' ? 0 : candidate.failures + 1;
    if (candidate.failures < MAX_FAILURES || candidate.isNamed) return;
    this.forget(endpoint);
    if (!candidate.wasReached && !candidate.mayBeNearby) return;
    this.#reserve ??= new RecentMap(MAX_RESERVE);
    this.#reserve.set(name, candidate);
  }
}

function takeEarlyTry(nowMs: number, candidate: Candidate): boolean {
  // When a network fails, many connections ask for the same try.
  if (candidate.failures === 0 && candidate.nextTryMs <= nowMs) return true;
  const restedAtMs = Math.max(nowMs, candidate.restedAtMs) + AFTER_USE_MS;
  if (restedAtMs > nowMs + MAX_EARLY_TRIES * AFTER_USE_MS) return false;
  candidate.restedAtMs = restedAtMs;
  return true;
}

/** One sign is too little: in a public swarm, hundreds of dead addresses have the same port. */
const ENOUGH_SIGNS = 2;

function signsOfSamePeer(
  { endpoint, isNamed, wasReached, failures, mayBeNearby }: Candidate,
  failing: PeerEndpoint,
): number {
  const hasSamePort = endpoint.port === failing.port;
  if (hasSamePort && endpoint.host === failing.host) return Number.POSITIVE_INFINITY;
  const hasRefused = wasReached && failures > 0;
  const signs = [hasSamePort, hasRefused, mayBeNearby].filter(Boolean).length;
  return isNamed ? signs + ENOUGH_SIGNS : signs;
}
