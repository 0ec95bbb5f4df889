import { statSync } from 'node:fs';
import { setImmediate as nextTurn, setTimeout as pause } from 'node:timers/promises';
import type { ReplicatedLog } from '../../../cluster/replicated-log.ts';

/**
 * Lets the master load its tables first. Instances that start together may share a machine. Loading large tables keeps a
 * processor busy for a second or more, and replaying the log takes as long again. Clients wait only for the master, so an
 * instance that learns of another master pauses until that one has finished. Until there is a master, all instances load,
 * since any of them may be elected.
 */
export class LoadOrder {
  readonly #log: Pick<ReplicatedLog, 'status'>;
  readonly #large: boolean;
  /** When to stop waiting for the master. Set when another master is first seen. */
  #until = 0;

  /** @param tables path of the tables to load */
  constructor(log: Pick<ReplicatedLog, 'status'>, tables: string) {
    this.#log = log;
    this.#large = (statSync(tables, { throwIfNoEntry: false })?.size ?? 0) >= LARGE_BYTES;
  }

  /** Resolves when this instance may continue to load. */
  async turn(): Promise<void> {
    if (!this.#large) return;
    // News about the master arrives as a message, so let pending messages be processed.
    await nextTurn();
    for (; this.#masterLoads(); await pause(POLL_MS)) {
      if (this.#until === 0) this.#until = performance.now() + HEAD_START_MS;
      if (performance.now() >= this.#until) return;
    }
  }

  #masterLoads(): boolean {
    const { master, self, members } = this.#log.status;
    if (master === undefined || master === self) return false;
    const { stateHash = '', lag = 0n } = members.find(({ id }) => id === master) ?? {};
    return stateHash === '' || lag > CAUGHT_UP_ENTRIES;
  }
}

/** About 100,000 peers. More may be in the WAL. */
export const LARGE_BYTES = 16 << 20;
/** A master with no more than this lag has finished loading. */
const CAUGHT_UP_ENTRIES = 256n;
/** Enough to load a million peers and replay a long log. */
const HEAD_START_MS = 2_000;
const POLL_MS = 10;
