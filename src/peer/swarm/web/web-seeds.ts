import { webPaths, webSeedUrl } from '../../../bittorrent/bep19.ts';
import { boundByDescriptors } from '../../../net/descriptor-limit.ts';
import type { Timer } from '../../../runtime/clock.ts';
import type { PieceSet } from '../../base/bitfield.ts';
import type { BlockSource } from '../block-source.ts';
import type { Judge } from '../judge.ts';
import type { PeerNumber } from '../picking/active-piece.ts';
import type { Random } from '../picking/availability.ts';
import type { JudgedPeer } from '../picking/trust.ts';
import { MAX_PROBES, MirrorSearch } from './mirror-search.ts';
import { Sparing } from './sparing.ts';
import { shownUrl } from './web-error.ts';
import { failureSummary, WebProblems } from './web-problems.ts';
import { WebSeed, type WebSeedProblem } from './web-seed.ts';
import { WebSession, type WebSessionOwner } from './web-session.ts';

/** Web seeds that one download uses at the same time, and that all downloads of the process use. */
export const MAX_IN_USE = 3;
const MAX_IN_PROCESS = boundByDescriptors(32, 1 / 40);
/** Web seeds that a status lists. It is sent every second. Programs rely on seeing all of a list of this length. */
export const MAX_LISTED = 200;

/** All peers of a process share its descriptors. */
let inProcess = 0;

export interface WebSeedsOptions {
  readonly urls: readonly string[];
  readonly judge: Judge;
  readonly random: Random;
  /** Returns a number that no source of the download has. */
  readonly newNumber: () => PeerNumber;
  /** Receives each problem once. */
  readonly tell: (problem: WebSeedProblem) => void;
}

/** One web seed, for display. */
export interface WebSeedStatus {
  /** Without password and query. */
  readonly url: string;
  /** `resting`: it failed and will be tried again. `refused`: its address is not allowed. */
  readonly state: 'idle' | 'active' | 'resting' | 'refused';
  /** Bytes, and bytes per second. */
  readonly downloaded: number;
  readonly downSpeed: number;
  readonly problem: string | null;
}

/** A web seed that may get a session. */
interface Entry {
  readonly seed: WebSeed;
  readonly number: PeerNumber;
  readonly judged: JudgedPeer;
  session: WebSession | undefined;
  /** True if it had no piece that we need at the last check. */
  isExhausted: boolean;
}

/**
 * Decides which web seeds of a download are in use (BEP 19). It has no timers: `tick` drives all waiting. A web seed
 * that was never used costs only its URL.
 */
export class WebSeeds {
  readonly #owner: WebSessionOwner;
  readonly #options: WebSeedsOptions;
  /** All that were tried, by URL. */
  readonly #seeds = new Map<string, WebSeed>();
  /** By URL: all of a short list, and those of a long one that `#search` has found. */
  readonly #entries = new Map<string, Entry>();
  /** Defined if there are more web seeds than slots. */
  readonly #search: MirrorSearch | undefined;
  readonly #problems: WebProblems;
  #plannedReview: Timer | undefined;
  /** The path of each file at a web seed, while the download runs. */
  #paths: readonly string[] | undefined;
  /** Defined while the download runs. */
  #sparing: Sparing | undefined;
  #neighbourBytes = 0;
  #inUse = 0;

  constructor(owner: WebSessionOwner, options: WebSeedsOptions) {
    this.#owner = owner;
    this.#options = options;
    this.#problems = new WebProblems(options.tell);
    this.#search = options.urls.length > MAX_IN_USE ? this.#newSearch() : undefined;
  }

  /** The number of web seeds that may be used, now or later. */
  get allowed(): number {
    const refused = [...this.#seeds.values()].filter(({ failure }) => failure === 'NOT_ALLOWED');
    return this.#options.urls.length - refused.length;
  }

  /** What `tell` has received since the download was started or resumed. */
  get problems(): WebSeedProblem[] {
    return this.#problems.told;
  }

  /** How many have failed, and why; undefined unless several have. */
  get summary(): string | undefined {
    return failureSummary(this.#seeds.values(), this.#options.urls.length);
  }

  /** The number of web seeds that were tried, and that `statuses` leaves out. */
  get unlisted(): number {
    return Math.max(0, this.#seeds.size - MAX_LISTED);
  }

  /** Returns the web seeds that were tried. Of a long list, it returns the most useful ones. */
  statuses(): WebSeedStatus[] {
    const now = this.#owner.download.now();
    return this.#listed().map((seed) => {
      const session = this.#entries.get(seed.url)?.session;
      const restMs = seed.restsUntilMs - now;
      const unused = restMs === Number.POSITIVE_INFINITY ? 'refused' : restMs > 0 ? 'resting' : 'idle';
      return {
        url: shownUrl(seed.url),
        state: session ? 'active' : unused,
        downloaded: seed.receivedBytes,
        downSpeed: Math.round(session?.downMeter.bytesPerSecond(now) ?? 0),
        problem: seed.problem?.message ?? null,
      };
    });
  }

  /** Call this every second while the content downloads. */
  tick(nowMs: number): void {
    for (const entry of this.#entries.values()) {
      entry.session?.tick(nowMs);
      if (!entry.seed.forgetIfDue(nowMs)) continue;
      entry.isExhausted = false;
      entry.session?.pieces.set(entry.seed.pieces());
    }
    this.#search?.tick(nowMs);
    this.#sparing?.update(nowMs);
    // Only the tick repeats probes, which limits their rate. While a web seed is in use, there is no hurry.
    this.#review(nowMs, this.#inUse === 0 ? MAX_PROBES : 1);
  }

  /** Call this for each wanted block from any source. In a fast network, the next tick would come many megabytes late. */
  blockArrived(source: BlockSource, bytes: number): void {
    if (source.isNearby) this.#neighbourBytes += bytes;
    const now = this.#owner.download.now();
    if (this.#sparing?.update(now)) this.#review(now);
  }

  /** Records that we have a new piece. */
  pieceAdded(piece: number): void {
    for (const { session } of this.#entries.values()) session?.pieces.gotHere(piece);
  }

  /** Call this after the state changed, or the set of needed pieces. */
  needsChanged(): void {
    for (const entry of this.#entries.values()) {
      entry.isExhausted = false;
      entry.session?.pieces.recount();
    }
    this.#review(this.#owner.download.now());
  }

  /** Forgets all failures, because the user may have repaired their cause. */
  retryAll(): void {
    for (const seed of this.#seeds.values()) seed.reset();
    this.#search?.retryAll();
    this.#problems.clear();
  }

  disconnectAll(): void {
    for (const { session } of this.#entries.values()) session?.close('the content is not downloading');
    this.#search?.stop();
    this.#paths = undefined;
    this.#sparing = undefined;
  }

  #newSearch(): MirrorSearch {
    const { urls, random } = this.#options;
    // Not everybody should use the same mirrors.
    const first = Math.floor(random() * urls.length);
    return new MirrorSearch(this.#owner.download, {
      urls: [...urls.slice(first), ...urls.slice(0, first)],
      seedOf: (url) => this.#seedOf(url),
      urlOf: (seed, file) => this.#urlOf(seed, file),
      found: (seed) => this.#enter(seed),
      ended: () => this.#reviewSoon(),
    });
  }

  #listed(): WebSeed[] {
    if (!this.#search) return [...this.#seeds.values()];
    const found = [...this.#entries.values()].sort(byUse).map(({ seed }) => seed);
    const others = this.#seeds.values().filter(({ url }) => !this.#entries.has(url));
    return [...found, ...others.take(MAX_LISTED)].slice(0, MAX_LISTED);
  }

  /** At one step per tick, a long list would take minutes. */
  #reviewSoon(): void {
    const { download } = this.#owner;
    this.#plannedReview ??= download.scope.soon(() => {
      this.#plannedReview = undefined;
      this.#review(download.now());
    });
  }

  /**
   * Closes the sessions that have nothing for us, and fills their slots.
   * @param retries how many failed mirrors may be probed again
   */
  #review(nowMs: number, retries = 0): void {
    const { state, scope } = this.#owner.download;
    if (state !== 'downloading' || scope.isClosed || !this.#owner.acceptsPeers) {
      this.disconnectAll();
      return;
    }
    this.#sparing ??= this.#startSparing(nowMs);
    const covered = this.#sparing.isSpared ? this.#piecesOfNeighbours() : undefined;
    for (const entry of this.#entries.values()) this.#update(entry, covered);
    if (covered && this.#needsOnly(covered)) {
      this.#leaveToNeighbours();
      return;
    }
    if (!this.#search) for (const url of this.#options.urls) this.#enter(this.#seedOf(url));
    for (const entry of this.#entries.values()) {
      if (!this.#hasSlot || entry.session || entry.isExhausted || nowMs < entry.seed.restsUntilMs) continue;
      this.#open(entry);
      this.#update(entry, covered);
    }
    if (this.#search?.hasTriedAll) this.#problems.sumUp(() => this.summary);
    if (!this.#hasSlot) return;
    this.#search?.probeUntried(nowMs);
    this.#search?.probeFailed(nowMs, retries);
  }

  get #hasSlot(): boolean {
    return this.#inUse < MAX_IN_USE && inProcess < MAX_IN_PROCESS;
  }

  #startSparing(nowMs: number): Sparing {
    const { download, brake } = this.#owner;
    return new Sparing(nowMs, {
      webBytes: () => this.#entries.values().reduce((sum, { seed }) => sum + seed.receivedBytes, 0),
      neighbourBytes: () => this.#neighbourBytes,
      bytesLeft: () => download.picker.bytesLeft,
      isRateLimited: () => brake.isHolding,
    });
  }

  /** Returns the pieces of the neighbours that serve us now. The set includes those that they announce later. */
  #piecesOfNeighbours(): PieceSet {
    const { download, sources } = this.#owner;
    const serves = (source: BlockSource) =>
      !source.requests.isChoking && !source.requests.isSnubbing && !this.#options.judge.isBanned(source);
    const neighbours = [...sources.values()].filter((source) => source.isNearby && serves(source));
    return {
      size: download.info.pieceCount,
      has: (piece) => neighbours.some(({ pieces }) => pieces.bits.has(piece)),
    };
  }

  #needsOnly(pieces: PieceSet): boolean {
    const { picker } = this.#owner.download;
    for (let piece = 0; piece < pieces.size; piece++) if (picker.needs(piece) && !pieces.has(piece)) return false;
    return true;
  }

  /** Closes the sessions, because the servers would otherwise still send all that they owe us. */
  #leaveToNeighbours(): void {
    const inUse = this.#inUse;
    for (const { seed, session } of this.#entries.values()) {
      // Without ranges, a new connection would transfer the file from its beginning.
      if (seed.hasRanges !== false) session?.close('neighbours send its pieces');
    }
    if (this.#inUse < inUse) this.#owner.planner.fillAll();
  }

  /** @param covered the pieces that are left to neighbours */
  #update(entry: Entry, covered: PieceSet | undefined): void {
    const { session } = entry;
    if (!session) return;
    const { bits } = session.pieces;
    session.askable = covered && { size: bits.size, has: (piece) => bits.has(piece) && !covered.has(piece) };
    entry.isExhausted = !session.pieces.isInteresting;
    if (entry.isExhausted) session.close('it has no piece that we need');
    else this.#owner.planner.update(session);
  }

  #open(entry: Entry): void {
    this.#inUse++;
    inProcess++;
    entry.session = new WebSession(this.#owner, {
      ...entry,
      urlOf: (file) => this.#urlOf(entry.seed, file),
      failed: () => this.#reviewSoon(),
      closed: () => {
        entry.session = undefined;
        this.#inUse--;
        inProcess--;
      },
    });
  }

  #urlOf(seed: WebSeed, file: number): URL {
    const { info } = this.#owner.download;
    this.#paths ??= webPaths(info.infoBytes);
    return webSeedUrl(seed.url, this.#paths[file], info.isFolder);
  }

  #seedOf(url: string): WebSeed {
    const known = this.#seeds.get(url);
    if (known) return known;
    const seed = new WebSeed(url, this.#owner.download.info, (problem) => {
      if (this.#entries.has(url)) this.#problems.sessionFailed(problem);
      else this.#problems.probeFailed(problem);
    });
    this.#seeds.set(url, seed);
    return seed;
  }

  /** Allows sessions with a web seed. */
  #enter(seed: WebSeed): void {
    if (this.#entries.has(seed.url)) return;
    const number = this.#options.newNumber();
    const judged = this.#options.judge.enterWatched(number, (piece) => {
      const lacking = seed.wrong(this.#owner.download.now(), piece);
      entry.session?.lose(lacking);
      this.#reviewSoon();
    });
    const entry: Entry = { seed, number, judged, session: undefined, isExhausted: false };
    this.#entries.set(seed.url, entry);
  }
}

/** Those in use come first, then those that have sent the most. */
function byUse(a: Entry, b: Entry): number {
  const sessions = Number(b.session !== undefined) - Number(a.session !== undefined);
  return sessions || b.seed.receivedBytes - a.seed.receivedBytes;
}
