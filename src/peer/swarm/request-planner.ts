import { type ContentLayout, pieceBytes } from '../../bittorrent/content-layout.ts';
import type { Timer } from '../../runtime/clock.ts';
import { LazySet } from '../../runtime/lazy-collections.ts';
import type { PieceSet } from '../base/bitfield.ts';
import type { BlockSource } from './block-source.ts';
import type { DownloadStatus } from './download-status.ts';
import { type RequestBudget, requestBudget } from './exchange/request-budget.ts';
import type { SpeedMeter } from './exchange/speed-meter.ts';
import type { Judge } from './judge.ts';
import type { PeerNumber } from './picking/active-piece.ts';
import { LONG_SECONDS, type PickFor } from './picking/piece-picker.ts';
import type { SeederDemand } from './seeder-demand.ts';
import { SLOW_BLOCK_MS } from './session/block-arrival.ts';
import type { WiredPreference } from './wireless/wired-preference.ts';

/** A peer that has had no blocks of its own to send for this long may be asked for those that slower peers still owe us. */
export const STARVING_MS = 2_000;
/**
 * If slower peers occupy all the memory for pieces this long, and the idle peer does not have those pieces, one of them is given up.
 * Its data is lost, so the next wait is twice as long, until the peers that sent it are fast again or gone.
 */
export const FIRST_BLOCKED_MS = 10_000;

/** At the end, a peer waits this long before it is asked for what others owe us. Most of that arrives meanwhile. */
export const ENDGAME_MS = 250;

/**
 * All machines request compressed data in blocks of this size, so that a frame suits each of them. Longer blocks would
 * shrink a little more, and pass through a crowd more slowly.
 */
const COMPRESSED_BLOCK_BYTES = 128 * 1024;

/** The weight of the latest turn in the usual burst. */
const LATEST_WEIGHT = 1 / 8;

type Demand = Pick<SeederDemand, 'update' | 'intakeChanged' | 'askable' | 'isAssigning' | 'isNeeded'>;
type Wired = Pick<WiredPreference, 'room' | 'isLeftOut' | 'takesAll' | 'goesInOrder' | 'asked'>;

/** Decides which sources we are interested in, and how much to request from each. `PiecePicker` chooses the blocks. */
export class RequestPlanner {
  readonly #download: DownloadStatus;
  readonly #sources: ReadonlyMap<PeerNumber, BlockSource>;
  readonly #judge: Judge;
  readonly #downMeter: SpeedMeter;
  readonly #demand: Demand;
  readonly #wired: Wired;
  #endgame: Timer | undefined;
  /** Sources whose blocks have arrived in this turn of the event loop. */
  readonly #delivering = new LazySet<BlockSource>();
  #deliveredBytes = 0;
  /** The bytes of such a turn, as a moving average. */
  #burstBytes = 0;
  /** True if a source lacked memory since the last `fillAll`, or waits for the verdict on its pieces. */
  #waitsForStore = false;
  #seenReopenings = 0;
  #blockedMs = FIRST_BLOCKED_MS;
  /** Slow peers whose pieces were given up. After another short wait, they might lose the next ones too. */
  readonly #overtaken = new LazySet<PeerNumber>();

  /**
   * @param downMeter measures the data from all peers
   * @param demand says which of its pieces a source may be asked for now
   * @param wired keeps requests away from wireless sources
   */
  constructor(
    download: DownloadStatus,
    sources: ReadonlyMap<PeerNumber, BlockSource>,
    judge: Judge,
    downMeter: SpeedMeter,
    demand: Demand,
    wired: Wired,
  ) {
    this.#wired = wired;
    this.#demand = demand;
    this.#downMeter = downMeter;
    this.#download = download;
    this.#sources = sources;
    this.#judge = judge;
  }

  /** Call this every second. Releases the requests to peers that stopped sending. */
  tick(nowMs: number): void {
    for (const source of this.#sources.values()) {
      const { requests } = source;
      if (requests.pipeline.isStalled(nowMs)) requests.stalled();
      // Whether we still need a banned peer depends on the time and on the other peers.
      this.#setInterest(source);
    }
    this.#forgetFast(nowMs);
    this.fillAll();
  }

  /** Call this after a change of the peer's pieces, of those that we need, or of what it lets us request. */
  update(source: BlockSource): void {
    if (source.isClosed) return;
    // In a crowd, a peer has new pieces again within moments. So only the tick notices that it has none.
    if (this.#isInteresting(source) || this.#download.state !== 'downloading') this.#setInterest(source);
    this.fill(source);
  }

  /** Requests more once for all blocks that arrive together. */
  blockArrived(source: BlockSource, bytes: number): void {
    if (this.#delivering.size === 0) this.#download.scope.soon(() => this.#refill());
    this.#delivering.add(source);
    this.#deliveredBytes += bytes;
  }

  /** Call this after pieces were verified and written, or have failed. Most sources do not wait for that. */
  piecesStored(): void {
    const { picker } = this.#download;
    this.#demand.intakeChanged();
    if (this.#waitsForStore || picker.reopenings !== this.#seenReopenings) this.fillAll();
    else if (picker.availability.openCount === 0 && !picker.isDone) this.#planEndgame();
  }

  fillAll(): void {
    this.#waitsForStore = false;
    this.#seenReopenings = this.#download.picker.reopenings;
    const sources = [...this.#sources.values()];
    // If only one more piece can begin, the fastest peer gets it. A slower one would keep the memory for longer.
    if (this.#download.picker.room <= 1) {
      const now = this.#download.now();
      sources.sort((a, b) => b.downMeter.bytesPerSecond(now) - a.downMeter.bytesPerSecond(now));
    }
    for (const source of sources) this.fill(source);
  }

  /** False while requests wait for the publisher, the manifest, or the search in earlier versions. It starts these. */
  mayRequest(): boolean {
    const { publisher, manifest, filler } = this.#download;
    return !publisher?.holds() && !manifest?.holdsRequests() && filler?.mayRequest() !== false;
  }

  /** Sends more requests if the peer has room for them. */
  fill(source: BlockSource): void {
    const { requests } = source;
    const { state, info, picker } = this.#download;
    if (state !== 'downloading' || source.isClosed) return;
    this.#demand.update(source);
    if (picker.urgent.size > 0 && source.hidesPieces) this.#findUrgent(source);
    const isInteresting = this.#isInteresting(source);
    if (!isInteresting) requests.idleSinceMs = undefined;
    if (!requests.amInterested || !isInteresting) return;
    if ((requests.isChoking && requests.allowedPieces.size === 0) || !this.mayRequest()) return;
    const now = this.#download.now();
    const takesAll = this.#wired.takesAll(source);
    const isAssigned = !takesAll && this.#demand.isAssigning(source);
    const wirelessRoom = isAssigned ? Number.POSITIVE_INFINITY : this.#wired.room(source);
    if (wirelessRoom === 0) return;
    const budget = this.#budgetOf(source, now, isAssigned);
    const capped = { ...budget, bytes: Math.min(budget.bytes, wirelessRoom) };
    const { bytes: room, requestBytes } = this.#suitedTo(source, capped);
    if (room <= 0) return;
    const allowance = this.#judge.allowance(source, this.#sources);
    // Otherwise a suspect could send any amount before the first verdict.
    const unverified = Number.isFinite(allowance) ? picker.unverifiedOf(source.number) : 0;
    const allowed = (allowance - unverified) * info.pieceLength - requests.pipeline.bytes;
    const bytes = Math.min(room, allowed);
    this.#waitsForStore ||= Number.isFinite(allowance);
    if (bytes <= 0) return;
    const wanted = {
      peer: source.number,
      has: takesAll ? allOf(info) : (source.askable ?? source.pieces.withPartial(this.#demand.askable(source))),
      bytes,
      maxRequestBytes: requestBytes,
      isExact: source.isExact,
      only: requests.isChoking ? requests.allowedPieces : undefined,
      isSuspect: Number.isFinite(allowance),
      isLate: (sender: PeerNumber) => isLate(this.#sources.get(sender), now),
      run: source.run,
      isInOrder: this.#wired.goesInOrder(source),
    };
    const blocks = picker.pick(wanted);
    this.#waitsForStore ||= picker.room <= 0;
    if (blocks.length > 0) requests.idleSinceMs = undefined;
    else if (requests.pipeline.requests === 0) requests.idleSinceMs ??= now;
    // A peer that takes over from slower ones continues until there are other blocks to request. If it had to wait again after each
    // batch, a few peers that send next to nothing could hold up a piece for minutes.
    const idleMs = now - (requests.idleSinceMs ?? now);
    const isEndgame = requests.idleSinceMs !== undefined && picker.isEndgame;
    const mayRepeat = idleMs >= (isEndgame ? ENDGAME_MS : STARVING_MS);
    const asked = mayRepeat ? picker.pickAgain(wanted) : blocks;
    requests.send(now, asked);
    if (asked.length > 0) this.#wired.asked(source, isAssigned);
    if (isEndgame && !mayRepeat) this.#planEndgame();
    const isBlocked = idleMs >= this.#blockedMs && requests.pipeline.requests === 0 && !wanted.isSuspect;
    if (isBlocked) this.#makeRoom(source, wanted);
  }

  #refill(): void {
    this.#burstBytes += (this.#deliveredBytes - this.#burstBytes) * (this.#burstBytes === 0 ? 1 : LATEST_WEIGHT);
    this.#deliveredBytes = 0;
    this.#demand.intakeChanged();
    for (const source of this.#delivering) this.fill(source);
    this.#delivering.clear();
  }

  #budgetOf(source: BlockSource, nowMs: number, isAssigned: boolean): RequestBudget {
    const { pipeline, isSnubbing } = source.requests;
    // The seeder limits its assignments itself, and the whole crowd waits for them. Its recent speed to us means
    // little.
    if (isAssigned && !isSnubbing) {
      const { requestBytes } = source;
      const room = source.room(nowMs, Number.POSITIVE_INFINITY, requestBytes);
      return { bytes: Math.max(room, pipeline.room(undefined, requestBytes)), requestBytes };
    }
    const pending = this.#pending(nowMs, source.isNearby);
    const budget = requestBudget({
      bytesPerSecond: this.#downMeter.bytesPerSecond(nowMs),
      burstBytes: this.#burstBytes,
      isNearby: source.isNearby,
      pending,
      pendingHere: pipeline.bytes,
    });
    const requestBytes = Math.min(source.requestBytes, budget.requestBytes);
    // With several peers, ask each for at most half its share of the missing bytes. Later requests can then go to peers
    // that got the pieces meanwhile, and the slowest peer does not hold up the download.
    const peers = pending.length;
    const missing = this.#download.picker.bytesLeft;
    const share = peers === 1 ? missing : Math.max(missing / (2 * peers), this.#burstBytes);
    // The slow neighbours that make us need a seeder would leave it nothing of the budget.
    const mostBytes = this.#demand.isNeeded(source) ? Math.max(budget.bytes, share - pipeline.bytes) : budget.bytes;
    const fairBytes = Math.min(mostBytes, Math.ceil(share / requestBytes) * requestBytes);
    return { bytes: source.room(nowMs, fairBytes, requestBytes), requestBytes };
  }

  #suitedTo(source: BlockSource, { bytes, requestBytes }: RequestBudget): RequestBudget {
    const room = Math.min(bytes, roomInFirstWindow(source));
    if (!source.isCompressing) return { bytes: room, requestBytes };
    const blockBytes = Math.min(COMPRESSED_BLOCK_BYTES, source.requestBytes, this.#download.info.pieceLength);
    return { bytes: Math.ceil(room / blockBytes) * blockBytes, requestBytes: blockBytes };
  }

  #planEndgame(): void {
    if (this.#sources.size === 1) return;
    this.#endgame ??= this.#download.scope.after(ENDGAME_MS / 2, () => {
      this.#endgame = undefined;
      this.fillAll();
    });
  }

  /** Distant peers have a larger budget, which would leave nothing of the budget for nearby ones. */
  #pending(nowMs: number, isNearby: boolean): number[] {
    const pending: number[] = [];
    for (const source of this.#sources.values()) {
      if (!this.#wired.isLeftOut(source)) pending.push(isNearby && !source.isNearby ? 0 : source.counted(nowMs));
    }
    return pending;
  }

  /** Gives up a piece that slower peers send, and requests another from this one. */
  #makeRoom({ requests }: BlockSource, wanted: PickFor): void {
    const { info, picker } = this.#download;
    const now = this.#download.now();
    const speedOf = (sender: PeerNumber) => this.#sources.get(sender)?.downMeter.bytesPerSecond(now) ?? 0;
    const piece = picker.makeRoom(wanted, speedOf);
    if (piece === undefined) return;
    this.#blockedMs *= 2;
    requests.idleSinceMs = undefined;
    const block = { piece, begin: 0, length: pieceBytes(info, piece) };
    for (const each of this.#sources.values()) {
      if (each.requests.pipeline.within(block).length > 0) this.#overtaken.add(each.number);
      each.requests.cancel(block);
    }
    requests.send(now, picker.pick(wanted));
  }

  #forgetFast(nowMs: number): void {
    if (this.#blockedMs === FIRST_BLOCKED_MS) return;
    const fast = this.#download.info.pieceLength / LONG_SECONDS;
    for (const number of this.#overtaken) {
      const source = this.#sources.get(number);
      const isSlow = source?.requests.amInterested && source.downMeter.bytesPerSecond(nowMs) < fast;
      if (!isSlow) this.#overtaken.delete(number);
    }
    if (this.#overtaken.size === 0) this.#blockedMs = FIRST_BLOCKED_MS;
  }

  /** A seeder that has not announced all its pieces yet sends any piece on request, but we ask only for those that a reader awaits. */
  #findUrgent(source: BlockSource): void {
    const { picker } = this.#download;
    const isInteresting = source.pieces.isInteresting;
    for (const { first, end } of picker.urgent) {
      for (let piece = first; piece < end; piece++) if (picker.needs(piece)) source.pieces.add(piece);
    }
    if (!isInteresting && source.pieces.isInteresting) this.#setInterest(source);
  }

  #isInteresting(source: BlockSource): boolean {
    return source.pieces.isInteresting || this.#wired.takesAll(source);
  }

  #setInterest(source: BlockSource): void {
    const { state } = this.#download;
    const isTrusted = this.#judge.allowance(source, this.#sources) > 0;
    source.requests.setInterested(state === 'downloading' && this.#isInteresting(source) && isTrusted);
  }
}

function roomInFirstWindow({ firstWindow = Number.POSITIVE_INFINITY, requests }: BlockSource): number {
  const pending = requests.pipeline.bytes;
  // Requests leave in batches.
  return pending > firstWindow / 2 ? 0 : firstWindow - pending;
}

function allOf({ pieceCount }: ContentLayout): PieceSet {
  return { size: pieceCount, has: () => true };
}

/** Returns whether a source takes too long for the blocks that it owes us, sends nothing at all, or has left. */
function isLate(source: BlockSource | undefined, nowMs: number): boolean {
  return !source || source.isDripping || source.requests.pipeline.isStalled(nowMs, SLOW_BLOCK_MS);
}
