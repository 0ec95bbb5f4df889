import type { Logger } from '../../runtime/logger.ts';
import { waitingText } from '../waiting-text.ts';
import type { Founding } from './founding.ts';

/** Instances that are started together find each other within this time, and need no warning. */
const PATIENCE_MS = 5_000;

/** Tells the operator what an instance without a cluster is waiting for, because no client gets an answer until then. */
export class AwaitedFounders {
  readonly #cluster: string;
  readonly #logger: Logger;
  readonly #warnAt: number;
  #awaited = 0;
  #logged = 0;
  #hasLoggedWait = false;

  /** @param now monotonic, ms */
  constructor(cluster: string, logger: Logger, now: number) {
    this.#cluster = cluster;
    this.#logger = logger;
    this.#warnAt = now + PATIENCE_MS;
  }

  /** @returns true if the number of awaited instances has changed since the last call */
  look({ awaited, awaitsCluster }: Pick<Founding, 'awaited' | 'awaitsCluster'>, now: number): boolean {
    if (awaitsCluster && !this.#hasLoggedWait && now >= this.#warnAt) {
      this.#hasLoggedWait = true;
      this.#logger.warn(
        `waiting for the cluster ${this.#cluster} of --member; to create a new one instead, add --expect`,
      );
    }
    if (awaited !== this.#logged && now >= this.#warnAt) {
      this.#logged = awaited;
      if (awaited > 0) {
        this.#logger.warn({ awaited }, `${waitingText(awaited)} ${this.#cluster}`);
      } else this.#logger.info('found the instances that were missing');
    }
    const changed = awaited !== this.#awaited;
    this.#awaited = awaited;
    return changed;
  }
}
