// A command that delivers a folder with its own peer may need several versions of it, if files change on the way. Each
// try is an ordinary delivery of the next version, which lacks those files.

import { SteadyFiles } from '../../../peer/store/create-torrent/steady-files.ts';
import type { Deliveries } from './deliveries.ts';
import type { DeliveryRecord } from './delivery-record.ts';

export interface TryOptions {
  /** The same for all tries of a path. It implies `leaveOutChanging`. */
  readonly steady?: SteadyFiles | undefined;
  readonly lastTry?: DeliveryRecord | undefined;
}

/** The tries of one path in one command. */
export class DeliveryTries {
  readonly #deliveries: Deliveries;
  readonly #steady = new SteadyFiles();

  constructor(deliveries: Deliveries) {
    this.#deliveries = deliveries;
  }

  /** Returns whether changed files have stopped this try, some machine still needs it, and another try is allowed. */
  isDue(sha1: string): boolean {
    return this.#steady.mayRetry && this.#deliveries.hasChangedSource(sha1) && this.#deliveries.isStillNeeded(sha1);
  }

  /** Returns the options for `share`, `send` and `offer`. @param lastSha1 undefined for the first try */
  next(lastSha1?: string): TryOptions {
    return { steady: this.#steady, lastTry: lastSha1 === undefined ? undefined : this.#deliveries.recordOf(lastSha1) };
  }
}
