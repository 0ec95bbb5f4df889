import { formatEndpoint, type PeerEndpoint } from '../../bittorrent/magnet.ts';
import { LazyMap } from '../../runtime/lazy-collections.ts';

/** Peer addresses kept for one content. */
export const MAX_CANDIDATES = 2000;
/** The part of them that peers may fill with addresses of others. */
export const MAX_HEARSAY = MAX_CANDIDATES / 2;
/** An address is forgotten after this many failures in a row, unless the user named it. */
export const MAX_FAILURES = 7;
/**
 * Wait after the first failure; it doubles with each further one. The first waits are short because some peers refuse connections
 * only for a moment: until they notice that the last one has ended, or while they check their files.
 */
export const RETRY_MS = 1_000;
/** Longest wait before trying a peer again that the user named. */
export const LONGEST_RETRY_MS = 60_000;
/** Wait after a useful connection. */
export const AFTER_USE_MS = 15_000;

export interface KnownPeer extends PeerEndpoint {
  /** True if the user named it. It may be the only source, and may be switched on at any time, so it is retried forever. */
  readonly isNamed?: boolean;
  /** True if only another peer told us of it (BEP 11). It may be wrong, and one peer can tell of thousands. */
  readonly isHearsay?: boolean;
  /** True if it has just asked for the content, so that earlier failures need not delay the next attempt. */
  readonly isWaiting?: boolean;
}

interface Candidate {
  readonly endpoint: PeerEndpoint;
  isNamed: boolean;
  isHearsay: boolean;
  failures: number;
  nextTryMs: number;
  /** True while connecting or connected. */
  busy: boolean;
}

/**
 * Keeps the known peer addresses of one content and chooses which to try next. It takes turns between those that peers told us of and
 * all others, so that a hostile peer cannot keep us from trying the others for long.
 */
export class Candidates {
  /** Least recently tried first. */
  readonly #byName = new LazyMap<string, Candidate>();
  #hearsay = 0;
  /** Whose turn it is. */
  #isHearsayNext = false;

  get size(): number {
    return this.#byName.size;
  }

  /** The number of addresses to which we are connecting or connected. */
  get busy(): number {
    return this.#byName.values().reduce((count, { busy }) => count + Number(busy), 0);
  }

  /** All addresses, least recently tried first. */
  get endpoints(): KnownPeer[] {
    return [...this.#byName.values()].map(({ endpoint, isNamed }) => (isNamed ? { ...endpoint, isNamed } : endpoint));
  }

  /** @returns true if the address is new and was added */
  add({ host, port, isNamed = false, isHearsay = false, isWaiting = false }: KnownPeer): boolean {
    const name = formatEndpoint({ host, port });
    const there = this.#byName.get(name);
    if (there && isNamed) there.isNamed = true;
    if (there && isWaiting) there.nextTryMs = 0;
    if (there?.isHearsay && !isHearsay) {
      there.isHearsay = false;
      this.#hearsay--;
    }
    if (there || this.#byName.size >= MAX_CANDIDATES || (isHearsay && this.#hearsay >= MAX_HEARSAY)) return false;
    if (isHearsay) this.#hearsay++;
    this.#byName.set(name, { endpoint: { host, port }, isNamed, isHearsay, failures: 0, nextTryMs: 0, busy: false });
    return true;
  }

  /** Returns an address to connect to and marks it busy. Undefined if none is due that `suits`. */
  next(nowMs: number, suits: (endpoint: PeerEndpoint) => boolean = () => true): PeerEndpoint | undefined {
    let found: Candidate | undefined;
    for (const candidate of this.#byName.values()) {
      if (candidate.busy || candidate.nextTryMs > nowMs || !suits(candidate.endpoint)) continue;
      found ??= candidate;
      if (candidate.isHearsay !== this.#isHearsayNext) continue;
      found = candidate;
      break;
    }
    if (!found) return undefined;
    found.busy = true;
    this.#isHearsayNext = !found.isHearsay;
    // Move it to the end, so that others are tried first next time.
    const name = formatEndpoint(found.endpoint);
    this.#byName.delete(name);
    this.#byName.set(name, found);
    return found.endpoint;
  }

  /** Records that connecting failed or the connection ended. @param useful true if the connection was worth repeating */
  ended(nowMs: number, endpoint: PeerEndpoint, useful: boolean): void {
    const name = formatEndpoint(endpoint);
    const candidate = this.#byName.get(name);
    if (!candidate) return;
    candidate.busy = false;
    candidate.failures = useful ? 0 : candidate.failures + 1;
    const waitMs = Math.min(LONGEST_RETRY_MS, RETRY_MS * 2 ** (candidate.failures - 1));
    candidate.nextTryMs = nowMs + (useful ? AFTER_USE_MS : waitMs);
    if (candidate.failures >= MAX_FAILURES && !candidate.isNamed) this.forget(endpoint);
  }

  has(endpoint: PeerEndpoint): boolean {
    return this.#byName.has(formatEndpoint(endpoint));
  }

  /** Removes all addresses except those that the user named. */
  forgetFound(): void {
    for (const { endpoint, isNamed } of this.#byName.values()) if (!isNamed) this.forget(endpoint);
  }

  /** Makes all addresses due immediately. */
  retryAll(): void {
    for (const candidate of this.#byName.values()) candidate.nextTryMs = 0;
  }

  /** Removes a useless address: our own, or that of a peer with which we have nothing to exchange. */
  forget(endpoint: PeerEndpoint): void {
    const name = formatEndpoint(endpoint);
    if (this.#byName.get(name)?.isHearsay) this.#hearsay--;
    this.#byName.delete(name);
  }
}
