import type { ReplicatedLog } from '../../cluster/replicated-log.ts';
import { BatchWriter } from '../base/log/operations.ts';
import type { ClusterClock } from '../state/cluster-clock.ts';
import { BatchPace } from './batch-pace.ts';
import { ChangesUnderWay } from './changes-under-way.ts';

/** Called without an error when a group's operations are durable and applied, or with the reason why they may not be. */
export type Settled = (error: Error | undefined) => void;

/** The same for every group. Group numbers run from 0 to GROUPS - 1 and are reused. */
export type GroupSettled = (group: number, error: Error | undefined) => void;

/**
 * Group commit on the tracker's side. Operations are collected in a batch while the previous batch is being written to the
 * disks of a quorum. Once a batch is committed, all replies that wait for it are sent together.
 *
 * At most MAX_BATCHES_UNDER_WAY batches are in flight, each of at most MAX_BATCH_BYTES. Beyond that `hasRoom` is false, and
 * callers must refuse or drop requests.
 */
export class LogGroups {
  /** Changes that are written but not applied yet. Code that writes a change must add it here. */
  readonly underWay = new ChangesUnderWay();
  readonly #log: ReplicatedLog;
  readonly #clock: ClusterClock;
  readonly #everyGroup = new Set<GroupSettled>();
  readonly #writers: BatchWriter[] = [];
  readonly #listeners: Settled[][] = [];
  readonly #pace: Pace;
  readonly #free: number[] = [];
  /** The groups in flight, oldest first. */
  readonly #inFlight: number[] = [];
  #open: number;
  #willSend = false;
  #hasNews = false;
  /** How many operations of the open group are touches, and when the first was written, in milliseconds of `performance.now`. */
  #touches = 0;
  #firstTouchAt = 0;
  /** When each group was first ready to be proposed, in milliseconds of `performance.now`; 0 if it is not ready yet. */
  readonly #waitingSince = new Float64Array(GROUPS);
  /** When each group was last proposed; same clock. */
  readonly #proposedAt = new Float64Array(GROUPS);
  /** Batches proposed since the start. */
  proposed = 0;

  /** @param pace for a simulation, which has no timers */
  constructor(log: ReplicatedLog, clock: ClusterClock, pace?: Pace) {
    this.#pace = pace ?? new BatchPace(() => this.send());
    this.#log = log;
    this.#clock = clock;
    for (let group = 0; group < GROUPS; group++) {
      this.#writers.push(new BatchWriter(MAX_BATCH_BYTES));
      this.#listeners.push([]);
      this.#free.push(group);
    }
    this.#open = this.#free.pop() as number;
  }

  /** Says which operations may be written. */
  get featureLevel(): number {
    return this.#log.status.featureLevel;
  }

  /** The number of the group that is open for operations. */
  get group(): number {
    return this.#open;
  }

  /** The groups in flight and the open one, oldest first. */
  get unsettled(): number[] {
    return [...this.#inFlight, this.#open];
  }

  /** The writer for operations. Check `hasRoom` before each one. */
  get writer(): BatchWriter {
    return this.#writers[this.#open];
  }

  get hasRoom(): boolean {
    return this.#writers[this.#open].hasRoom;
  }

  /** True while many operations wait for the groups in flight, unless those seem to be stuck. */
  get isCrowded(): boolean {
    const since = this.#waitingSince[this.#open];
    return this.writer.bytes > MAX_BATCH_BYTES / 4 && performance.now() - since < STUCK_MS;
  }

  /** When a proposed group was first ready to be proposed, in milliseconds of `performance.now`. */
  waitingSince(group: number): number {
    return this.#waitingSince[group];
  }

  /** When a group was proposed, in milliseconds of `performance.now`. */
  proposedAt(group: number): number {
    return this.#proposedAt[group];
  }

  /** Returns a function that removes the listener. */
  onSettled(listener: GroupSettled): () => void {
    this.#everyGroup.add(listener);
    return () => this.#everyGroup.delete(listener);
  }

  /** Calls back once the operations written so far into the open group are settled. */
  whenSettled(listener: Settled): void {
    this.#listeners[this.#open].push(listener);
  }

  /** Resolves once all changes written so far are settled, apart from touches. */
  settled(): Promise<unknown> {
    const group = this.writer.operations > this.#touches ? this.#open : this.#inFlight.at(-1);
    if (group === undefined) return Promise.resolve();
    return new Promise((resolve) => this.#listeners[group].push(resolve));
  }

  /** Marks the last operation as one that no reply waits for. It travels with the next change, or with `sendOldTouches`. */
  noteTouch(): void {
    if (this.#touches++ === 0) this.#firstTouchAt = performance.now();
  }

  /** Proposes the open group if a touch has waited in it for at least `ageMs`. */
  sendOldTouches(ageMs: number): void {
    if (this.#touches === 0 || performance.now() - this.#firstTouchAt < ageMs) return;
    this.#touches = 0;
    this.send();
  }

  /** Lets the open group gather longer, see `BatchPace`. */
  noteBacklog(lastsMs?: number): void {
    this.#pace.noteBacklog(performance.now(), lastsMs);
  }

  /** Proposes the open group, unless it has nothing but a few touches, too many are in flight, or it should gather more. Call this after each batch of requests. */
  send(): void {
    const group = this.#open;
    const writer = this.#writers[group];
    if (writer.operations === this.#touches && this.#touches < ENOUGH_TOUCHES) return;
    const now = performance.now();
    if (this.#waitingSince[group] === 0) this.#waitingSince[group] = now;
    if (this.#free.length === 0 || !this.#pace.admits(writer.operations, now)) return;
    this.#open = this.#free.pop() as number;
    this.#touches = 0;
    this.#inFlight.push(group);
    this.#proposedAt[group] = now;
    this.proposed++;
    const number = this.underWay.nextGroup();
    this.#log.propose(writer.take(this.#clock.now())).then(
      () => {
        this.underWay.applied(number);
        this.#settle(group, undefined);
      },
      (error: Error) => this.#settle(group, error),
    );
  }

  /**
   * Calls `send` after the requests that have arrived already, so that they share a batch. A turn of the event loop reads only some of
   * them, so this waits for a turn that brings none, but at most MAX_GATHERING_TURNS.
   */
  sendSoon(): void {
    this.#hasNews = true;
    if (this.#willSend) return;
    this.#willSend = true;
    const afterTurn = (turns: number) => {
      if (this.#hasNews && turns < MAX_GATHERING_TURNS) {
        this.#hasNews = false;
        setImmediate(afterTurn, turns + 1);
        return;
      }
      this.#willSend = false;
      this.send();
    };
    setImmediate(afterTurn, 1);
  }

  #settle(group: number, error: Error | undefined): void {
    for (const listener of this.#everyGroup) listener(group, error);
    const listeners = this.#listeners[group];
    this.#listeners[group] = [];
    this.#waitingSince[group] = 0;
    this.#inFlight.splice(this.#inFlight.indexOf(group), 1);
    this.#free.push(group);
    for (const listener of listeners) listener(error);
    if (!this.#willSend) this.send();
  }
}

type Pace = Pick<BatchPace, 'admits' | 'noteBacklog'>;

/** Maximum number of batches in flight. */
export const MAX_BATCHES_UNDER_WAY = 2;
/** One more, which is being filled. */
export const GROUPS = MAX_BATCHES_UNDER_WAY + 1;
export const MAX_BATCH_BYTES = 256 << 10;
/** This many touches are worth a sync, and leave most of the batch to changes. */
export const ENOUGH_TOUCHES = 512;
const MAX_GATHERING_TURNS = 4;
const STUCK_MS = 500;
