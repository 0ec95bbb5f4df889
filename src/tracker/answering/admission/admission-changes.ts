import { randomInt } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';
import { parseInfoHash } from '../../../bittorrent/info-hash.ts';
import { type ReplicatedLog, UncertainError } from '../../../cluster/replicated-log.ts';
import type { Queue } from '../../../runtime/queue.ts';
import { inSlices } from '../../../runtime/steps.ts';
import { formatBytes } from '../../../runtime/text/format-bytes.ts';
import {
  type AdmissionChange,
  AdmissionError,
  type AdmissionMode,
  type ImportPlan,
  type ImportResult,
  type ListChange,
  MAX_BLOCKED_NETWORKS,
  modeAfterAdding,
} from '../../base/admission.ts';
import {
  ADMISSION_NAMES,
  ADMISSION_OPERATION_BYTES,
  BATCH_HEADER_BYTES,
  BatchWriter,
  MAX_OPERATION_BYTES,
  OP_ADMISSION_ADD,
  OP_ADMISSION_REMOVE,
} from '../../base/log/operations.ts';
import { countOf, hashAt, type PackedHashes } from '../../base/packed-hashes.ts';
import type { TrackerState } from '../../state/tracker-state.ts';
import { type LogGroups, MAX_BATCH_BYTES } from '../log-group.ts';
import type { Shortages } from '../table-room.ts';
import { removeBlockedPeers } from './blocked-peers.ts';
import { differenceOf, type ListDifference, requireRoom } from './list-difference.ts';
import { Mastership } from './mastership.ts';

export interface AdmissionChangesOptions {
  readonly log: ReplicatedLog;
  readonly state: TrackerState;
  readonly groups: LogGroups;
  /** Has every change of the lists, so that each is checked against the result of all earlier ones. */
  readonly queue: Queue;
  readonly shortages: Shortages;
  /** Bounds a part of a draft. */
  readonly partBytes?: number;
}

/** How often an import looks whether the tables have caught up. */
const TABLES_POLL_MS = 20;
/** A change is held in the log, in the draft and for the tables. An entry stays in the list, and in its hash table. */
const BYTES_PER_CHANGE = 80;
const BYTES_PER_ENTRY = 45;
const NEGLIGIBLE_BYTES = 4 << 20;

/** Writes changes of the mode, the lists and the blocked networks to the log, on the master. */
export class AdmissionChanges {
  readonly #options: AdmissionChangesOptions;
  /** The term in which this instance has last tidied up after interrupted changes. */
  #tidiedTerm: bigint | undefined;

  constructor(options: AdmissionChangesOptions) {
    this.#options = options;
  }

  /**
   * Resolves with a log index that includes the change, once it is durable and applied.
   * @throws {AdmissionError}; {@link InfoHashError}; the errors of `ReplicatedLog.propose`
   */
  make(change: AdmissionChange): Promise<bigint> {
    return this.#inTurn((mastership) => {
      if ('list' in change) return mastership.propose(this.#batchOf(change));
      if ('blockNetworks' in change) return this.#block(mastership, change.blockNetworks);
      if ('unblockNetworks' in change) return mastership.propose(networksBatch(change.unblockNetworks, false));
      const writer = new BatchWriter(2 * MAX_OPERATION_BYTES);
      writer.admissionMode(ADMISSION_NAMES.indexOf(change.mode));
      return mastership.propose(writer);
    });
  }

  /** Does the same for a list of any length. @param hashes each once, in ascending order */
  import(plan: ImportPlan, hashes: PackedHashes): Promise<ImportResult & { readonly index: bigint }> {
    return this.#inTurn(async (mastership) => {
      const { admission } = this.#options.state;
      const listed = admission[plan.list];
      const difference = await inSlices(differenceOf(listed, plan, hashes));
      this.#requireMemory(difference);
      const mode = modeAfterImport(plan, hashes, admission.modeName);
      const index = await this.#writeDraft(mastership, this.#partsOf(plan, hashes, difference, mode));
      return { added: difference.added.length, removed: difference.removed.length, size: listed.size, mode, index };
    });
  }

  /** Drops an unfinished draft, and removes blocked peers that are still listed. Call this several times a second. */
  turn(): void {
    const { log, state, groups } = this.#options;
    if (!log.mayAnswer() || this.#tidiedTerm === log.status.term) return;
    this.#tidiedTerm = log.status.term;
    const tidied = this.#inTurn(async (mastership) => {
      if (state.draft.open !== undefined) await this.#writePart(mastership, 0, true, true, new Uint8Array(0));
      if (state.blockedNetworks.all.size > 0) await removeBlockedPeers(mastership, state, groups);
    });
    // The next turn tries again.
    tidied.catch(() => {});
  }

  async #inTurn<Result>(work: (mastership: Mastership) => Promise<Result>): Promise<Result> {
    const { queue, log, state } = this.#options;
    try {
      return await queue.run(() => work(new Mastership(log, state.clock)));
    } catch (error) {
      // If only the lease was lost, no other master tidies up.
      this.#tidiedTerm = undefined;
      throw error;
    }
  }

  #batchOf({ list, add = [], remove = [] }: ListChange): BatchWriter {
    const { admission } = this.#options.state;
    const isNew = (sha1: string) => admission[list].find(new Int32Array(parseInfoHash(sha1).buffer), 0) < 0;
    const fresh = new Set(add.filter(isNew)).size;
    if (fresh > 0) requireRoom(list, admission[list].size + fresh);
    const code = ADMISSION_NAMES.indexOf(list);
    const writer = new BatchWriter(2 * MAX_OPERATION_BYTES + (add.length + remove.length) * ADMISSION_OPERATION_BYTES);
    for (const sha1 of add) writer.admission(OP_ADMISSION_ADD, code, parseInfoHash(sha1));
    for (const sha1 of remove) writer.admission(OP_ADMISSION_REMOVE, code, parseInfoHash(sha1));
    if (add.length > 0) this.#writeMode(writer, modeAfterAdding(list, admission.modeName));
    return writer;
  }

  #requireMemory({ added, removed }: ListDifference): void {
    const { shortages } = this.#options;
    const growth = Math.max(0, added.length - removed.length);
    const bytes = (added.length + removed.length) * BYTES_PER_CHANGE + growth * BYTES_PER_ENTRY;
    if (bytes < NEGLIGIBLE_BYTES || (bytes < shortages.spareBytes() && shortages.memory() !== 'full')) return;
    const problem = `this change of the list needs ${formatBytes(bytes)} of memory, which an instance lacks`;
    throw new AdmissionError(
      'ADMISSION_LIST_FULL',
      `${problem}; nothing was changed, so raise its limit, or change less`,
    );
  }

  #writeMode(writer: BatchWriter, mode: AdmissionMode): void {
    if (mode !== this.#options.state.admission.modeName) writer.admissionMode(ADMISSION_NAMES.indexOf(mode));
  }

  /** Yields the same writer whenever it is full. It has the rest of the operations at the end. */
  *#partsOf(
    { list }: ImportPlan,
    hashes: PackedHashes,
    { added, removed }: ListDifference,
    mode: AdmissionMode,
  ): Generator<BatchWriter, BatchWriter> {
    const code = ADMISSION_NAMES.indexOf(list);
    const listed = this.#options.state.admission[list];
    const writer = new BatchWriter(this.#options.partBytes ?? MAX_BATCH_BYTES);
    // Removals come first, so that the additions reuse their memory.
    for (const id of removed) {
      writer.admission(OP_ADMISSION_REMOVE, code, hashAt(listed.bytes, id));
      if (!writer.hasRoom) yield writer;
    }
    for (const number of added) {
      writer.admission(OP_ADMISSION_ADD, code, hashAt(hashes, number));
      if (!writer.hasRoom) yield writer;
    }
    this.#writeMode(writer, mode);
    return writer;
  }

  async #writeDraft(mastership: Mastership, parts: Generator<BatchWriter, BatchWriter>): Promise<bigint> {
    const { state, shortages } = this.#options;
    const draft = randomInt(1, 2 ** 32);
    for (let isFirst = true; ; isFirst = false) {
      const { value: writer, done: isLast = false } = parts.next();
      if (isFirst && isLast) return await mastership.propose(writer);
      // The log holds in memory what the tables lack.
      for (; shortages.tablesAreBehind(); mastership.require()) await pause(TABLES_POLL_MS);
      const index = await this.#writePart(
        mastership,
        draft,
        isFirst,
        isLast,
        writer.take(0).subarray(BATCH_HEADER_BYTES),
      );
      if (!isLast) continue;
      if (state.draft.applied !== draft) throw new UncertainError('another master has interrupted the import');
      return index;
    }
  }

  #writePart(mastership: Mastership, draft: number, isFirst: boolean, isLast: boolean, operations: Uint8Array) {
    const writer = new BatchWriter(MAX_OPERATION_BYTES + operations.length);
    writer.draft({ draft, isFirst, isLast, operations });
    return mastership.propose(writer);
  }

  async #block(mastership: Mastership, networks: readonly string[]): Promise<bigint> {
    const { state, groups } = this.#options;
    if (state.blockedNetworks.all.union(new Set(networks)).size > MAX_BLOCKED_NETWORKS) {
      const problem = `a cluster blocks at most ${MAX_BLOCKED_NETWORKS} networks; block larger ones instead`;
      throw new AdmissionError('ADMISSION_LIST_FULL', problem);
    }
    await mastership.propose(networksBatch(networks, true));
    return await removeBlockedPeers(mastership, state, groups);
  }
}

export function modeAfterImport({ list, action, setsMode }: ImportPlan, hashes: PackedHashes, mode: AdmissionMode) {
  if (setsMode) return list;
  return action !== 'remove' && countOf(hashes) > 0 ? modeAfterAdding(list, mode) : mode;
}

function networksBatch(networks: readonly string[], isBlocked: boolean): BatchWriter {
  const writer = new BatchWriter((networks.length + 1) * MAX_OPERATION_BYTES);
  for (const network of networks) writer.network(network, isBlocked);
  return writer;
}
