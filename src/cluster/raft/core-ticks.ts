import { Alarm } from '../alarm.ts';
import { chores, LATEST_CHORES_MS } from '../chores.ts';

export interface CoreTicksOptions {
  /** Called at the time last given to `planFor`, and in each round of chores. It must call `planFor`. */
  readonly tick: () => void;
  /** Called in each round of chores, before `tick`. */
  readonly doChores: () => void;
  readonly onStall: (ms: number, endedAt: number) => void;
  /** Monotonic time, in milliseconds. */
  readonly now: () => number;
}

/** Wakes the engine when it has work, and lets it sleep otherwise. */
export class CoreTicks {
  readonly #options: CoreTicksOptions;
  readonly #alarm: Alarm;
  readonly #stopChores: () => void;
  #ranAt: number;
  #tickedAt: number;

  constructor(options: CoreTicksOptions) {
    this.#options = options;
    this.#ranAt = options.now();
    this.#tickedAt = this.#ranAt;
    const ring = () => {
      options.tick();
      chores.runIfNearlyDue();
    };
    const round = () => {
      options.doChores();
      options.tick();
    };
    this.#alarm = new Alarm(() => this.#run(ring));
    this.#stopChores = chores.add(() => this.#run(round));
  }

  planFor(tickAt: number, now: number): void {
    this.#noticeStall(now);
    this.#alarm.setFor(tickAt, now);
  }

  close(): void {
    this.#alarm.close();
    this.#stopChores();
  }

  /** After a stall, read queued messages first. Otherwise living members look silent, or this instance looks like a duplicate. */
  #run(work: () => void): void {
    const now = this.#options.now();
    this.#noticeStall(now);
    const start = () => {
      this.#tickedAt = this.#options.now();
      work();
    };
    if (now - this.#tickedAt > STALL_MS) setImmediate(start);
    else start();
  }

  /** After a stall, either a timer or a message may come first. */
  #noticeStall(now: number): void {
    if (now - this.#ranAt > STALL_MS) this.#options.onStall(now - this.#ranAt, now);
    this.#ranAt = now;
  }
}

/** A longer pause means that the thread was stalled. */
const STALL_MS = LATEST_CHORES_MS + 20;
