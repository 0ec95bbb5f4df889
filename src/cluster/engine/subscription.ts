import { LogFailedError, type StateMachine } from '../replicated-log.ts';
import { LogGapError } from './log-errors.ts';
import { type CreditWindow, type Grouping, KIND_BATCH } from './log-messages.ts';

/** A state machine that can also receive progress reports, restore snapshots and make them. */
export interface Subscriber extends StateMachine {
  /**
   * Called after the batches of one delivery. Everything up to `index` has been delivered, including the engine's own entries.
   */
  delivered?(index: bigint): void;
  /**
   * Called if the log no longer has the next entry that the subscriber needs. The file at `path` holds a state machine with
   * everything up to `index`, in the form that `snapshot` wrote on another instance. Delivery resumes after that index. The file
   * may be deleted when a newer snapshot arrives, so read what you need from it now. Without this method, a gap stops the client.
   */
  restore?(index: bigint, path: string): void;
  /**
   * Writes a copy of the state machine to a new file at `path`, for an instance that lacks the beginning of the log. The log then
   * owns the file. Only one call is in progress at a time.
   * @returns the index of the last entry included, at least the last index reported as `trimmable`
   */
  snapshot?(path: string): Promise<bigint>;
}

export interface SubscribeOptions {
  readonly window?: CreditWindow;
  /**
   * The subscriber calls `acknowledge` itself once it has processed the entries. By default, delivery counts as acknowledgement.
   */
  readonly acknowledge?: 'manual';
  /**
   * Delivers only entries that are also on this instance's disk. Use it for a state machine on that disk, which must not be ahead
   * of the log after a crash. Other subscribers receive entries as soon as a majority of disks has them, and do not wait for a
   * slow local disk.
   */
  readonly onDisk?: true;
  /** Delivers entries about ten times per second, so that the thread does not wake for each one. See `LogClient.hurry`. */
  readonly inGroups?: Grouping;
}

/** A subscriber's position in the log. */
export class Subscription {
  readonly #subscriber: Subscriber;
  readonly #window: CreditWindow;
  readonly #manual: boolean;
  readonly #send: (index: number) => void;
  #position: number;
  #unacknowledgedEntries = 0;
  #unacknowledgedBytes = 0;

  constructor(
    after: number,
    subscriber: Subscriber,
    window: CreditWindow,
    manual: boolean,
    send: (index: number) => void,
  ) {
    this.#position = after;
    this.#subscriber = subscriber;
    this.#window = window;
    this.#manual = manual;
    this.#send = send;
  }

  /** Index of the last entry delivered. */
  get position(): number {
    return this.#position;
  }

  /**
   * Reports that the entries up to `index` have been processed, which makes room for as many more. Only for `acknowledge:
   * 'manual'`.
   */
  acknowledge(index: bigint): void {
    this.#send(Number(index));
  }

  /** For LogClient: delivers the entries from `first` on. */
  deliver(first: number, kinds: readonly number[], batches: readonly Uint8Array[]): void {
    if (first !== this.#position + 1) throw new LogFailedError(`entry ${first} came after entry ${this.#position}`);
    for (let i = 0; i < batches.length; i++) {
      // Read the length first, because the subscriber may free the batch.
      const bytes = batches[i].length;
      if (kinds[i] === KIND_BATCH) this.#subscriber.apply(BigInt(first + i), batches[i]);
      this.#position = first + i;
      this.#unacknowledgedBytes += bytes;
    }
    this.#unacknowledgedEntries += batches.length;
    this.#subscriber.delivered?.(BigInt(this.#position));
    if (!this.#manual) this.#acknowledgeNowAndThen();
  }

  /** For LogClient: continues from a snapshot. */
  restore(index: number, path: string): void {
    if (!this.#subscriber.restore) {
      throw new LogGapError(`the log begins after entry ${index}, and this subscriber cannot restore a snapshot`);
    }
    this.#subscriber.restore(BigInt(index), path);
    this.#position = index;
    this.#subscriber.delivered?.(BigInt(index));
  }

  /** For LogClient: makes a copy of the state machine. */
  snapshot(path: string): Promise<bigint> {
    return this.#subscriber.snapshot!(path);
  }

  /** Sends one message per quarter of the window instead of one per entry. */
  #acknowledgeNowAndThen(): void {
    if (this.#unacknowledgedEntries * 4 < this.#window.entries && this.#unacknowledgedBytes * 4 < this.#window.bytes) {
      return;
    }
    this.#unacknowledgedEntries = 0;
    this.#unacknowledgedBytes = 0;
    this.#send(this.#position);
  }
}
