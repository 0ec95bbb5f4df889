import type { Timer } from '../../runtime/clock.ts';
import { LazyMap } from '../../runtime/lazy-collections.ts';
import { Bitfield } from '../base/bitfield.ts';
import type { BlockSource } from './block-source.ts';
import type { DownloadStatus } from './download-status.ts';
import { IntakeLoad } from './exchange/intake-load.ts';
import type { SpeedMeter } from './exchange/speed-meter.ts';
import type { PeerNumber } from './picking/active-piece.ts';
import { type Demand, encodeDemand, SUPER_SEEDING } from './session/exchange-messages.ts';
import type { PeerSession } from './session/peer-session.ts';
import type { WiredPreference } from './wireless/wired-preference.ts';

/** The other sources are judged at this interval. */
export const PERIOD_MS = 250;
/** Below this `IntakeLoad`, pieces spend nearly all their time in the network, so another source would help. */
const BUSY_LOAD = 0.08;
/**
 * The load falls at most by this factor in a period. In a busy crowd, neighbours often pause for a moment, for example
 * to finish their files. A seeder that is needed once supplies most of the rest, so one quiet period must not decide.
 */
const LOAD_DECAY = 0.5;
/**
 * In a crowd larger than this, each further machine makes a receiver wait longer before it needs the seeder. The larger
 * the crowd, the less the seeder can give each machine, and the more machines turn to it at the same moment.
 */
const SMALL_CROWD = 6;
const QUIET_PERIODS_PER_MACHINE = 2;
const MOST_QUIET_PERIODS = 16;

/** What `SeederDemand` needs from the connections of its download. */
export interface DemandOwner {
  readonly download: DownloadStatus;
  readonly sources: ReadonlyMap<PeerNumber, BlockSource>;
  /** Of all sources together. */
  readonly downMeter: Pick<SpeedMeter, 'total'>;
  readonly isMeeting: boolean;
  readonly planner: { mayRequest(): boolean; fill(source: BlockSource): void };
}

/** A seeder that assigns pieces, or has done so. */
interface Seeder {
  readonly session: PeerSession;
  demand: Demand;
  /** Defined once it has announced all pieces: those that it had assigned to us before. */
  assigned: Bitfield | undefined;
  /** Defined from the moment at which we first spare it. */
  watch: { readonly load: IntakeLoad; readonly timer: Timer } | undefined;
  /** True if the other sources have not kept us busy lately. */
  isNeeded: boolean;
}

/**
 * The receiver's rule: take from the seeder of the first copy only what it assigns, unless the other sources leave us
 * waiting. Only the receiver can tell. To the seeder, a machine that is short of CPU time looks like one with
 * slow neighbours, but more copies help only the second.
 */
export class SeederDemand {
  readonly #owner: DemandOwner;
  readonly #wired: Pick<WiredPreference, 'refusesAssignments'>;
  readonly #seeders = new LazyMap<BlockSource, Seeder>();

  constructor(owner: DemandOwner, wired: Pick<WiredPreference, 'refusesAssignments'>) {
    this.#owner = owner;
    this.#wired = wired;
  }

  /** The peer has named its extensions. */
  introduced(session: PeerSession): void {
    if (!session.hidesPieces || session.pieces.bits.isFull || !session.extensions.supports(SUPER_SEEDING)) return;
    this.#seeders.set(session, { session, demand: 'nothing', assigned: undefined, watch: undefined, isNeeded: false });
    for (const source of this.#seeders.keys()) this.#owner.planner.fill(source);
  }

  /** Call this before the pieces of a HAVE ALL are counted. */
  revealed(session: PeerSession): void {
    const seeder = this.#seeders.get(session);
    if (seeder) seeder.assigned = Bitfield.fromWire(session.pieces.bits.bytes, session.pieces.bits.size);
  }

  leave(source: BlockSource): void {
    this.#seeders.get(source)?.watch?.timer.cancel();
    this.#seeders.delete(source);
  }

  /** Call this after pieces have arrived or were stored. */
  intakeChanged(): void {
    const { download } = this.#owner;
    const { picker } = download;
    for (const { watch } of this.#seeders.values())
      watch?.load.record(download.now(), picker.arrivedCount, picker.activeCount);
  }

  /** Tells a seeder what we want from it now, if that has changed. Call this only while downloading. */
  update(source: BlockSource): void {
    const seeder = this.#seeders.get(source);
    if (!seeder || !this.#owner.planner.mayRequest()) return;
    const demand = this.#demandOf(seeder);
    const mustTell = demand !== seeder.demand && !seeder.assigned;
    if (mustTell) seeder.session.extensions.send(SUPER_SEEDING, encodeDemand(demand));
    seeder.demand = demand;
    if (demand === 'everything') this.leave(source);
    else if (demand === 'nothing' || seeder.assigned) seeder.watch ??= this.#watch(seeder);
  }

  /** Returns whether all that we may request from a source was assigned only to us. Others wait for such pieces. */
  isAssigning(source: BlockSource): boolean {
    const seeder = this.#seeders.get(source);
    return seeder !== undefined && !seeder.assigned;
  }

  /** Returns whether a source is a seeder that makes up for slow neighbours. */
  isNeeded(source: BlockSource): boolean {
    return this.#seeders.get(source)?.isNeeded ?? false;
  }

  /** Returns the pieces that we may request from a source now. */
  askable(source: BlockSource): Bitfield {
    const seeder = this.#seeders.get(source);
    if (!seeder?.assigned || seeder.isNeeded) return source.pieces.bits;
    const { download, sources } = this.#owner;
    const isAlone = sources.size === 1 && !this.#owner.isMeeting;
    // An assigned piece may also have been withdrawn.
    const isSpared = !isAlone && download.picker.urgent.size === 0 && source.pieces.bits.isFull;
    return isSpared ? seeder.assigned : source.pieces.bits;
  }

  #demandOf({ session, isNeeded }: Seeder): Demand {
    const { download, sources } = this.#owner;
    if (!download.picker.wantsAll) return 'everything';
    let hasOtherSeeder = false;
    for (const source of sources.values()) {
      if (source === session) continue;
      // Two seeders would assign the same pieces.
      if (source.hidesPieces && !source.pieces.bits.isFull) return 'everything';
      // Pieces are assigned in the order in which a web seed sends them, so we would have requested each already.
      if (source.run && source.downMeter.total > 0) return 'everything';
      hasOtherSeeder ||= source.pieces.bits.isFull && !source.run;
    }
    if (this.#wired.refusesAssignments(session)) return 'nothing';
    return hasOtherSeeder && !isNeeded ? 'nothing' : 'assigned';
  }

  #watch(seeder: Seeder): Seeder['watch'] {
    const { download, downMeter, planner } = this.#owner;
    const { session } = seeder;
    const load = new IntakeLoad(download.now());
    load.record(download.now(), download.picker.arrivedCount, download.picker.activeCount);
    let allBefore = downMeter.total;
    let seederBefore = session.downMeter.total;
    let recentLoad = 0;
    let quietPeriods = 0;
    const timer = download.scope.every(PERIOD_MS, () => {
      const seederShare = (session.downMeter.total - seederBefore) / Math.max(1, downMeter.total - allBefore);
      allBefore = downMeter.total;
      seederBefore = session.downMeter.total;
      const loadByOthers = load.take(download.now(), PERIOD_MS) * Math.max(0, 1 - seederShare);
      recentLoad = Math.max(loadByOthers, recentLoad * LOAD_DECAY);
      quietPeriods = recentLoad < BUSY_LOAD ? quietPeriods + 1 : 0;
      const isNeeded = quietPeriods > quietPeriodsFor(crowdSize(this.#owner, session));
      if (isNeeded !== seeder.isNeeded) {
        download.scope.logger.debug(`${download.info.name}: the seeder is ${isNeeded ? 'needed' : 'spared'}`);
      }
      seeder.isNeeded = isNeeded;
      planner.fill(session);
      if (download.state === 'downloading') return;
      timer.cancel();
      seeder.watch = undefined;
    });
    return { load, timer };
  }
}

/** Estimates how many machines download together. A receiver has only a few neighbours in a crowd of any size. */
function crowdSize({ sources, downMeter }: DemandOwner, seeder: PeerSession): number {
  const fromSeeder = seeder.downMeter.total;
  // Others took the whole first copy, so the crowd is probably larger than we can see. Twice as large is a guess.
  if (fromSeeder === 0) return 2 * sources.size;
  // The seeder divides the first copy among all that ask in time.
  return Math.max(sources.size, downMeter.total / fromSeeder);
}

/** Returns the quiet periods that a receiver waits before it needs the seeder. */
function quietPeriodsFor(crowd: number): number {
  return Math.min(Math.max(0, crowd - SMALL_CROWD) * QUIET_PERIODS_PER_MACHINE, MOST_QUIET_PERIODS);
}
