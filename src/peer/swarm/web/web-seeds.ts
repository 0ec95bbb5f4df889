import { webPaths, webSeedUrl } from '../../../bittorrent/bep19.ts';
import { boundByDescriptors } from '../../../net/descriptor-limit.ts';
import type { PieceSet } from '../../base/bitfield.ts';
import type { BlockSource } from '../block-source.ts';
import type { Judge } from '../judge.ts';
import type { PeerNumber } from '../picking/active-piece.ts';
import type { Random } from '../picking/availability.ts';
import type { JudgedPeer } from '../picking/trust.ts';
import { Sparing } from './sparing.ts';
import { shownUrl } from './web-error.ts';
import { WebSeed, type WebSeedProblem } from './web-seed.ts';
import { WebSession, type WebSessionOwner } from './web-session.ts';

/** Web seeds that one download uses at the same time, and that all downloads of the process use. */
export const MAX_IN_USE = 3;
const MAX_IN_PROCESS = boundByDescriptors(32, 1 / 40);
/** Different problems that the user is told of in one run of a download. */
export const MAX_PROBLEMS_TOLD = 20;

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

interface Entry {
  readonly seed: WebSeed;
  readonly number: PeerNumber;
  readonly judged: JudgedPeer;
  session: WebSession | undefined;
  /** True if it had no piece that we need when we last looked. */
  isExhausted: boolean;
}

/**
 * Decides which web seeds of a download are in use (BEP 19). It has no timers: `tick` drives all waiting. A web seed
 * that was never used costs only its URL.
 */
export class WebSeeds {
  readonly #owner: WebSessionOwner;
  readonly #options: WebSeedsOptions;
  /** By URL. */
  readonly #entries = new Map<string, Entry>();
  /** By message. */
  readonly #reported = new Map<string, WebSeedProblem>();
  /** The URL to try first. With many mirrors, not everybody should use the same ones. */
  readonly #first: number;
  /** The path of each file at a web seed, while the download runs. */
  #paths: readonly string[] | undefined;
  /** Defined while the download runs. */
  #sparing: Sparing | undefined;
  #neighbourBytes = 0;
  #inUse = 0;

  constructor(owner: WebSessionOwner, options: WebSeedsOptions) {
    this.#owner = owner;
    this.#options = options;
    const { urls, random } = options;
    this.#first = urls.length > MAX_IN_USE ? Math.floor(random() * urls.length) : 0;
  }

  /** The number of web seeds that may be used, now or later. */
  get allowed(): number {
    return this.#options.urls.length - this.statuses().filter(({ state }) => state === 'refused').length;
  }

  /** What `tell` has received since the download was started or resumed. */
  get problems(): WebSeedProblem[] {
    return [...this.#reported.values()];
  }

  /** Returns the web seeds that were tried. */
  statuses(): WebSeedStatus[] {
    const now = this.#owner.download.now();
    return [...this.#entries.values()].map(({ seed, session }) => {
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
    this.#sparing?.update(nowMs);
    this.#review(nowMs);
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
    for (const entry of this.#entries.values()) entry.seed.reset();
    this.#reported.clear();
  }

  disconnectAll(): void {
    for (const { session } of this.#entries.values()) session?.close('the content is not downloading');
    this.#paths = undefined;
    this.#sparing = undefined;
  }

  /** Closes the sessions that have nothing for us, and fills their slots. */
  #review(nowMs: number): void {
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
    const { urls } = this.#options;
    for (let i = 0; i < urls.length && this.#inUse < MAX_IN_USE && inProcess < MAX_IN_PROCESS; i++) {
      const entry = this.#entryOf(urls[(this.#first + i) % urls.length]);
      if (entry.session || entry.isExhausted || nowMs < entry.seed.restsUntilMs) continue;
      this.#open(entry);
      this.#update(entry, covered);
    }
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
    const { info } = this.#owner.download;
    this.#inUse++;
    inProcess++;
    entry.session = new WebSession(this.#owner, {
      ...entry,
      urlOf: (file) => {
        this.#paths ??= webPaths(info.infoBytes);
        return webSeedUrl(entry.seed.url, this.#paths[file], info.isFolder);
      },
      closed: () => {
        entry.session = undefined;
        this.#inUse--;
        inProcess--;
      },
    });
  }

  #entryOf(url: string): Entry {
    const known = this.#entries.get(url);
    if (known) return known;
    const { download } = this.#owner;
    const seed = new WebSeed(url, download.info, (problem) => this.#tell(problem));
    const number = this.#options.newNumber();
    const judged = this.#options.judge.enterWatched(number, (piece) => {
      const lacking = seed.wrong(download.now(), piece);
      entry.session?.lose(lacking);
    });
    const entry: Entry = { seed, number, judged, session: undefined, isExhausted: false };
    this.#entries.set(url, entry);
    return entry;
  }

  #tell(problem: WebSeedProblem): void {
    if (this.#reported.has(problem.message) || this.#reported.size > MAX_PROBLEMS_TOLD) return;
    const more = '. There are more problems with web seeds, which are not listed';
    const told = this.#reported.size < MAX_PROBLEMS_TOLD ? problem : { ...problem, message: problem.message + more };
    this.#reported.set(problem.message, told);
    this.#options.tell(told);
  }
}
