import { randomInt } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';
import { parseInfoHash } from '../../../bittorrent/info-hash.ts';
import { type ReplicatedLog, UncertainError } from '../../../cluster/replicated-log.ts';
import { CodedError } from '../../../runtime/coded-error.ts';
import { Queue } from '../../../runtime/queue.ts';
import {
  type CatalogueChange,
  MAX_PUBLISHED,
  PART_BYTES,
  type PublishOutcome,
  type StoredTorrent,
} from '../../base/catalogue.ts';
import { type CatalogueOperation, encodeCatalogue, readCatalogue } from '../../base/log/catalogue-operations.ts';
import { BatchWriter, MAX_OPERATION_BYTES } from '../../base/log/operations.ts';
import type { TrackerState } from '../../state/tracker-state.ts';
import { DEFAULT_LIMITS } from '../../swarms/swarm-table.ts';
import { Mastership } from '../admission/mastership.ts';
import type { Shortages } from '../table-room.ts';

export interface CatalogueChangesOptions {
  readonly log: ReplicatedLog;
  readonly state: TrackerState;
  readonly shortages: Shortages;
}

/** A torrent was refused before anything changed. */
export class CatalogueError extends CodedError<'BLOCKED' | 'CATALOGUE_FULL'> {
  override readonly name = 'CatalogueError';
}

/** How often a change looks whether the tables have caught up. */
const TABLES_POLL_MS = 20;
/** The rest of the table is for announces, so that no replica runs out of room. */
const SHARE_OF_TABLE = 0.9;

/** Writes changes of the catalogue to the log on the master, one at a time. Its methods also throw the errors of `ReplicatedLog.propose`. */
export class CatalogueChanges {
  readonly #options: CatalogueChangesOptions;
  readonly #queue = new Queue();

  constructor(options: CatalogueChangesOptions) {
    this.#options = options;
  }

  /** Resolves with a log index that includes the torrent, once that is durable and applied. @throws {CatalogueError} */
  publish(torrent: StoredTorrent, file: Uint8Array): Promise<{ outcome: PublishOutcome; index: bigint }> {
    const { log, state } = this.#options;
    return this.#inTurn(async (mastership) => {
      this.#requireUnblocked(torrent);
      if (state.catalogue.hasExactly(torrent)) return { outcome: 'unchanged', index: log.status.commitIndex };
      const outcome = state.catalogue.has(torrent.sha1) ? 'updated' : 'added';
      if (outcome === 'added') this.#requireRoom();
      const draft = randomInt(1, 2 ** 32);
      let at = 0;
      for (; file.length - at > PART_BYTES; at += PART_BYTES) {
        await this.#write(mastership, { type: 'part', draft, at }, file.subarray(at, at + PART_BYTES));
      }
      const last = { type: 'publish', draft, at, torrent, unixMs: Date.now() } as const;
      const index = await this.#write(mastership, last, file.subarray(at));
      if (!state.catalogue.hasExactly(torrent)) throw new UncertainError('another master has interrupted the change');
      return { outcome, index };
    });
  }

  /** Does the same for the other changes. */
  make(change: CatalogueChange): Promise<bigint> {
    const { log, state } = this.#options;
    return this.#inTurn(async (mastership) => {
      if ('announceUrls' in change)
        return this.#write(mastership, { type: 'announce-urls', urls: change.announceUrls });
      if (!state.catalogue.has(change.retire)) return log.status.commitIndex;
      return this.#write(mastership, { type: 'retire', sha1: change.retire, unixMs: Date.now() });
    });
  }

  #inTurn<Result>(work: (mastership: Mastership) => Promise<Result>): Promise<Result> {
    const { log, state } = this.#options;
    return this.#queue.run(() => work(new Mastership(log, state.clock)));
  }

  async #write(mastership: Mastership, operation: CatalogueOperation, bytes?: Uint8Array): Promise<bigint> {
    // The log holds in memory what the tables lack.
    for (; bytes && this.#options.shortages.tablesAreBehind(); mastership.require()) await pause(TABLES_POLL_MS);
    const encoded = encodeCatalogue(operation, bytes);
    // In the log, an operation that cannot be read would stop every instance.
    readCatalogue(encoded, 0);
    const writer = new BatchWriter(MAX_OPERATION_BYTES + encoded.length);
    writer.encoded(encoded, encoded.length);
    return await mastership.propose(writer);
  }

  #requireUnblocked({ sha1 }: StoredTorrent): void {
    if (!this.#options.state.admission.blocks(new Int32Array(parseInfoHash(sha1).buffer), 0)) return;
    throw new CatalogueError('BLOCKED', `${sha1} is on the deny-list, or the site has removed it; undo that first`);
  }

  #requireRoom(): void {
    const { state, shortages } = this.#options;
    if (state.catalogue.torrents.size >= MAX_PUBLISHED) {
      throw new CatalogueError('CATALOGUE_FULL', `a cluster publishes at most ${MAX_PUBLISHED} torrents; retire some`);
    }
    if (shortages.memory() === 'full' || state.table.swarms.size >= DEFAULT_LIMITS.swarms * SHARE_OF_TABLE) {
      throw new CatalogueError(
        'CATALOGUE_FULL',
        'the tracker has no room for another content; see `swarmkeeper status`',
      );
    }
  }
}
