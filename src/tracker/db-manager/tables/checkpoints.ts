import type { TrackerDatabase } from './database.ts';
import { REMINDER_MS } from './lock-watch.ts';

/** A checkpoint follows this long after a transaction, since the log can only be trimmed up to the last one. */
export const CHECKPOINT_MS = 10_000;
/** It follows immediately if a transaction leaves more than this in the WAL. */
const CHECKPOINT_WAL_BYTES = 8 << 20;

export interface CheckpointListener {
  /** `TrackerDatabase.durableIndex` has advanced. */
  durable(): void;
  /** A reader has prevented checkpoints for long. */
  blocked(): void;
  failed(error: unknown): void;
}

/** Decides when the tables are synced. It has no timer while they are durable. */
export class Checkpoints {
  readonly #db: TrackerDatabase;
  readonly #listener: CheckpointListener;
  #timer: NodeJS.Timeout | undefined;
  /** Whether the timer ran out during a transaction. */
  #isOverdue = false;
  #blockedSince: number | undefined;

  constructor(db: TrackerDatabase, listener: CheckpointListener) {
    this.#db = db;
    this.#listener = listener;
    this.#plan();
  }

  /** Call this after each transaction. */
  written(): void {
    if (this.#isOverdue || this.#db.walBytes > CHECKPOINT_WAL_BYTES) this.make();
    else this.#plan();
  }

  /** Makes a checkpoint now, or as soon as possible. */
  make(): void {
    this.cancel();
    this.#isOverdue = this.#db.isWriting;
    if (this.#isOverdue) return;
    try {
      if (this.#isDurable || this.#db.checkpoint()) {
        this.#blockedSince = undefined;
        this.#listener.durable();
      } else this.#blocked();
    } catch (error) {
      this.#listener.failed(error);
    }
  }

  cancel(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }

  get #isDurable(): boolean {
    return this.#db.durableIndex === this.#db.appliedIndex;
  }

  #plan(): void {
    if (!this.#isDurable) this.#timer ??= setTimeout(() => this.make(), CHECKPOINT_MS);
  }

  #blocked(): void {
    this.#plan();
    const now = performance.now();
    this.#blockedSince ??= now;
    if (now - this.#blockedSince < REMINDER_MS) return;
    this.#blockedSince = now;
    this.#listener.blocked();
  }
}
