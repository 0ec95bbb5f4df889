import type { Timer } from '../../../runtime/clock.ts';
import { LazyMap } from '../../../runtime/lazy-collections.ts';
import type { BlockSource } from '../block-source.ts';
import type { DownloadStatus } from '../download-status.ts';
import type { SpeedMeter } from '../exchange/speed-meter.ts';
import type { PeerNumber } from '../picking/active-piece.ts';
import type { PeerSession } from '../session/peer-session.ts';
import { WirelessTrials } from './wireless-trials.ts';

/** A wired neighbour that has just run out of pieces will soon have more. */
const SUPPLIED_MS = 1_000;

/** What `WiredPreference` needs from the connections of its download. */
export interface WiredPreferenceOwner {
  readonly download: DownloadStatus;
  readonly sessions: ReadonlyMap<PeerNumber, PeerSession>;
  readonly downMeter: Pick<SpeedMeter, 'bytesPerSecond'>;
  readonly planner: { update(source: BlockSource): void };
}

/** Requests to a wireless neighbour that must arrive before their timer fires. */
interface Batch {
  readonly bytes: number;
  readonly timer: Timer;
}

/**
 * The receiver's rule: take nothing from wireless neighbours while wired sources keep up. `WirelessTrials` judges that.
 */
export class WiredPreference {
  readonly #owner: WiredPreferenceOwner;
  readonly #isNeeded: (seeder: BlockSource) => boolean;
  /** The sessions with a wireless end. They are asked in this order, and one that was slow moves to the end. */
  readonly #wirelessSessions = new LazyMap<PeerNumber, PeerSession>();
  readonly #batches = new LazyMap<PeerNumber, Batch>();
  /** Defined once a wired source was asked while a session had a wireless end. */
  #trials: WirelessTrials | undefined;
  /** When a block last came from a wired source. */
  #suppliedMs = Number.NEGATIVE_INFINITY;

  /** @param isNeeded see `SeederDemand.isNeeded` */
  constructor(owner: WiredPreferenceOwner, isNeeded: (seeder: BlockSource) => boolean) {
    this.#owner = owner;
    this.#isNeeded = isNeeded;
  }

  /** Call this when an end of the session proves to be wireless. */
  enter(session: PeerSession): void {
    this.#wirelessSessions.set(session.number, session);
  }

  leave({ number }: PeerSession): void {
    this.#wirelessSessions.delete(number);
    this.#endBatch(number);
  }

  /** Returns how many bytes may be requested from a source now; Infinity unless it is spared. */
  room(source: BlockSource): number {
    const trials = this.#trialsFor(source);
    if (!trials) return Number.POSITIVE_INFINITY;
    const now = this.#owner.download.now();
    const isBusy = source.requests.pipeline.requests > 0 || this.#batches.has(source.number);
    if (isBusy || this.#batches.size >= trials.mostBatches(now)) return 0;
    return trials.batchBytes(this.#owner.downMeter.bytesPerSecond(now));
  }

  /** Returns whether a source gets no requests for now, so that it needs no share of them. */
  isLeftOut(source: BlockSource): boolean {
    return this.#isFull && source.medium === 'wireless' && this.#hasWiredSupply;
  }

  /** Returns whether we may ask this seeder for any piece, whether or not it has announced it. */
  takesAll(source: BlockSource): boolean {
    const session = this.#wirelessSessions.get(source.number);
    if (!session?.hasAllPieces || this.#trials?.isFree) return false;
    // A wireless seeder whose assignments we refuse must still get its trials.
    if (!isWiredSeeder(session)) return this.#trialsFor(source) !== undefined && this.refusesAssignments(session);
    if (this.#isNeeded(source)) return true;
    // The wired machines of a mixed room need the seeder's link for their first copy, and pass that on to us.
    return !this.#owner.sessions.values().some((each) => isWiredReceiver(each) && each.pieces.isInteresting);
  }

  /** Returns whether to refuse a seeder's assignments. Others would have to fetch those pieces from us, over Wi-Fi. */
  refusesAssignments(seeder: PeerSession): boolean {
    if (!seeder.extensions.medium.isWirelessHere || this.#trials?.isFree) return false;
    return isWiredSeeder(seeder) || this.#owner.download.now() - this.#suppliedMs < SUPPLIED_MS;
  }

  /** Returns whether to fetch pieces in order. Then a seeder compresses each block once for a whole room. */
  goesInOrder(source: BlockSource): boolean {
    if (!source.isCompressing || !this.takesAll(source)) return false;
    // A trial needs a neighbour with other pieces than ours.
    return this.#isFull || !this.#wirelessSessions.values().some(({ medium }) => medium === 'wireless');
  }

  /** Call this after requests were sent. @param isAssigned true if a seeder has assigned these pieces only to us */
  asked(source: BlockSource, isAssigned: boolean): void {
    const { download } = this.#owner;
    if (this.#wirelessSessions.size === 0) return;
    if (source.medium === 'wired') this.#trials ??= new WirelessTrials(download.now());
    const trials = this.#trialsFor(source);
    if (!trials || isAssigned) return;
    const { number, requests } = source;
    const { bytes } = requests.pipeline;
    const timer = download.scope.after(trials.quickMs(download.now(), bytes), () => this.#judge(number, false));
    this.#batches.set(number, { bytes, timer });
  }

  blockArrived(source: BlockSource, bytes: number): void {
    if (!this.#trials) return;
    if (source.medium === 'wired') {
      this.#suppliedMs = this.#owner.download.now();
      this.#trials.wiredArrived(this.#suppliedMs, bytes);
      if (this.#batches.size === 0 && this.#trials.mostBatches(this.#suppliedMs) > 0) this.#planAgain();
    } else if (this.#batches.has(source.number) && source.requests.pipeline.requests === 0) {
      this.#judge(source.number, true);
    }
  }

  get #isFull(): boolean {
    return this.#trials?.isFull(this.#owner.download.now()) ?? false;
  }

  get #hasWiredSupply(): boolean {
    return this.#owner.sessions.values().some(isWiredSupply);
  }

  /** Returns undefined unless the source is spared. */
  #trialsFor(source: BlockSource): WirelessTrials | undefined {
    return this.#trials && source.medium === 'wireless' && this.#hasWiredSupply ? this.#trials : undefined;
  }

  #judge(number: PeerNumber, isQuick: boolean): void {
    const { download } = this.#owner;
    const trials = this.#trials!;
    const wasFree = trials.isFree;
    if (isQuick) trials.wasQuick(download.now());
    else trials.wasSlow(download.now(), this.#batches.get(number)!.bytes);
    this.#endBatch(number);
    if (!isQuick) this.#moveToEnd(number);
    if (trials.isFree !== wasFree) {
      download.scope.logger.debug(`${download.info.name}: wireless neighbours are ${wasFree ? 'spared' : 'needed'}`);
    }
    this.#planAgain();
  }

  #moveToEnd(number: PeerNumber): void {
    const session = this.#wirelessSessions.get(number)!;
    this.#wirelessSessions.delete(number);
    this.#wirelessSessions.set(number, session);
  }

  #endBatch(number: PeerNumber): void {
    this.#batches.get(number)?.timer.cancel();
    this.#batches.delete(number);
  }

  #planAgain(): void {
    for (const session of [...this.#wirelessSessions.values()]) this.#owner.planner.update(session);
  }
}

/** A wired seeder that we reach through our own wireless card. */
function isWiredSeeder(session: PeerSession): boolean {
  return session.extensions.medium.isWirelessHere && session.medium === 'wired' && session.hasAllPieces;
}

function isWiredReceiver(session: PeerSession): boolean {
  return session.medium === 'wired' && !session.hasAllPieces && isWorking(session);
}

/** A wired source that sends us blocks now, or would at any time. */
function isWiredSupply(session: PeerSession): boolean {
  if (session.medium !== 'wired' || !isWorking(session)) return false;
  return session.requests.pipeline.requests > 0 || isWiredSeeder(session);
}

function isWorking({ requests, health }: PeerSession): boolean {
  const isRefused = requests.amInterested && requests.isChoking;
  return !isRefused && !requests.isSnubbing && !health.isSilent;
}
