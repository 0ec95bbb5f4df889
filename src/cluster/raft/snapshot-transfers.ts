import type { Logger } from '../../runtime/logger.ts';
import { Queue } from '../../runtime/queue.ts';
import type { Core } from '../consensus/core.ts';
import type { Effect } from '../consensus/effects.ts';
import type { Event } from '../consensus/events.ts';
import type { MemberId } from '../consensus/identity.ts';
import type { SnapshotMeta } from '../consensus/messages.ts';
import type { SnapshotFiles } from '../engine/snapshot-files.ts';
import { LogFailedError, type MemberProblem } from '../replicated-log.ts';

export interface SnapshotTransfersOptions {
  readonly files: SnapshotFiles;
  /** Lets the state machine write itself to a file. Returns the index of the last entry included. */
  readonly make: (path: string) => Promise<number>;
  readonly step: (event: Event) => void;
  readonly core: () => Core;
  readonly fail: (error: LogFailedError) => void;
  /** The last part of a snapshot was read for `to`, `ms` after the first. */
  readonly onSent: (to: MemberId, ms: number) => void;
  readonly logger: Logger;
}

/**
 * Performs the core's snapshot effects on files. Slow work runs in the background, one task after the other, and its
 * results return as events.
 */
export class SnapshotTransfers {
  readonly #options: SnapshotTransfersOptions;
  #making: Promise<SnapshotMeta | null> | undefined;
  /** Describes the snapshot that can be read. */
  #meta: SnapshotMeta | null = null;
  readonly #staging = new Queue();
  /** When the current transfer to each member began. */
  readonly #since = new Map<MemberId, number>();
  /** The next failure to make a snapshot is not reported before this time. */
  #warnAt = 0;
  /** Why the last attempt to read a snapshot failed, and when. */
  #failure: { readonly problem: MemberProblem; readonly at: number } | undefined;

  constructor(options: SnapshotTransfersOptions) {
    this.#options = options;
  }

  /** Says why a member gets no snapshot. That ends with the first success, or when no member asks any more. */
  get problems(): MemberProblem[] {
    if (this.#making === undefined && performance.now() > (this.#failure?.at ?? 0) + WANTED_MS)
      this.#failure = undefined;
    return this.#failure ? [this.#failure.problem] : [];
  }

  read(effect: Extract<Effect, { type: 'read-snapshot' }>): void {
    const { to, transfer } = effect;
    void this.#read(effect).then((chunk) => this.#options.step({ type: 'snapshot-read', to, transfer, chunk }));
  }

  stage({ meta, offset, data, last }: Extract<Effect, { type: 'stage-chunk' }>): void {
    const { files, step, fail } = this.#options;
    void this.#staging.run(async () => {
      try {
        const outcome = await files.stage(meta.index, offset, data, last);
        step({ type: 'chunk-staged', index: meta.index, next: offset + data.length, outcome });
      } catch (cause) {
        const reason = cause instanceof Error ? cause.message : String(cause);
        fail(new LogFailedError(`a snapshot cannot be written: ${reason}; check the disk`, { cause }));
      }
    });
  }

  async #read({ to, index, offset, maxBytes }: Extract<Effect, { type: 'read-snapshot' }>) {
    try {
      if (offset === 0) this.#since.set(to, performance.now());
      const meta = index === null ? await this.#newest() : this.#meta;
      if (meta === null || (index !== null && meta.index !== index)) return null;
      const piece = await this.#options.files.read(meta.index, offset, maxBytes);
      this.#failure = undefined;
      if (piece?.last) this.#sent(to);
      return piece === null ? null : { meta, offset, ...piece };
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      const isFull = code === 'DISK_FULL' || code === 'ENOSPC' || code === 'EDQUOT';
      this.#failure = { problem: isFull ? 'no-room-to-copy' : 'cannot-copy', at: performance.now() };
      this.#warn(error instanceof Error ? error.message : String(error));
      // Pause first, because the core asks again immediately.
      await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
      return null;
    }
  }

  /** Attempts may fail for hours, for example while the disk is almost full. */
  #warn(reason: string): void {
    if (performance.now() < this.#warnAt) return;
    this.#warnAt = performance.now() + REPEAT_MS;
    this.#options.logger.warn(`cannot make a snapshot for an instance that needs one: ${reason}`);
  }

  #sent(to: MemberId): void {
    const since = this.#since.get(to);
    // The last part may be read twice.
    if (since === undefined) return;
    this.#since.delete(to);
    this.#options.onSent(to, performance.now() - since);
  }

  /** Returns a snapshot that the log can continue from. Makes one if necessary. */
  #newest(): Promise<SnapshotMeta | null> {
    if (this.#meta !== null && this.#meta.index >= this.#options.core().log.base.index) {
      return Promise.resolve(this.#meta);
    }
    this.#making ??= this.#make().finally(() => {
      this.#making = undefined;
    });
    return this.#making;
  }

  async #make(): Promise<SnapshotMeta | null> {
    const index = await this.#options.files.make(this.#options.make);
    this.#meta = metaAt(this.#options.core().log, index);
    return this.#meta;
  }
}

const RETRY_MS = 1_000;
/** While a member needs a snapshot, the next attempt begins within this time. */
const WANTED_MS = 5 * RETRY_MS;
const REPEAT_MS = 60_000;

/** Returns term and membership as of an entry; null if the log was trimmed past it. */
function metaAt(log: Core['log'], index: number): SnapshotMeta | null {
  const term = log.termAt(index);
  if (term === null) return null;
  for (let at = index; at > log.base.index; at--) {
    const { membership } = log.entry(at);
    if (membership !== null) return { index, term, membership };
  }
  return { index, term, membership: log.base.membership };
}
