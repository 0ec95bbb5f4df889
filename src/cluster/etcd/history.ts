import { setTimeout as pause } from 'node:timers/promises';
import type { Logger } from '../../runtime/logger.ts';
import type { RestoredSnapshot } from '../engine/log-engine.ts';
import type { SnapshotFiles } from '../engine/snapshot-files.ts';
import type { LogEntry } from '../storage/log-entry.ts';
import { type EtcdClient, now } from './etcd-client.ts';
import { read, transaction } from './key-value.ts';
import type { Keys } from './keys.ts';
import type { MemoryLog } from './memory-log.ts';
import { decodeRecord, entriesOf } from './records.ts';

/** Describes the newest complete snapshot in etcd. The pieces are numbered from 0. */
export interface SnapshotInfo {
  /** The last log entry included. */
  readonly index: number;
  readonly pieces: number;
  readonly bytes: number;
  /** `LogHead.bytes` when it was made. */
  readonly logBytes: number;
}

export interface HistoryOptions {
  readonly client: EtcdClient;
  readonly keys: Keys;
  readonly log: MemoryLog;
  readonly files: SnapshotFiles;
  readonly newest: () => SnapshotInfo | undefined;
  /** `log` has older entries than before. */
  readonly onLoaded: () => void;
  /** The same, and the entries before them are in a snapshot. */
  readonly onRestored: (snapshot: RestoredSnapshot) => void;
  readonly logger: Logger;
}

/** Fetches older entries from etcd that a client of this instance lacks, after a restart for example, and a snapshot if they were deleted. */
export class History {
  readonly #options: HistoryOptions;
  /** Entries after this one are wanted. */
  #wanted = Number.POSITIVE_INFINITY;
  /** When to tell the operator if attempts still fail. */
  #warnAt: number | undefined;
  #isRunning = false;
  #isOver = false;

  constructor(options: HistoryOptions) {
    this.#options = options;
  }

  /** Fetches the entries between `after` and those in memory. */
  obtain(after: number): void {
    this.#wanted = Math.min(this.#wanted, after);
    void this.#run();
  }

  close(): void {
    this.#isOver = true;
  }

  async #run(): Promise<void> {
    if (this.#isRunning) return;
    this.#isRunning = true;
    while (this.#wanted < this.#options.log.base && !this.#isOver) {
      try {
        await this.#fetch(this.#wanted);
        this.#warnAt = undefined;
      } catch (error) {
        this.#failed(error as Error);
        await pause(RETRY_MS);
      }
    }
    this.#isRunning = false;
  }

  /** Attempts may fail while the master stores a new snapshot, but not for long. */
  #failed({ message }: Error): void {
    const { logger } = this.#options;
    const text = `cannot get older changes from etcd: ${message}`;
    this.#warnAt ??= now() + PATIENCE_MS;
    if (now() < this.#warnAt) {
      logger.debug(text);
      return;
    }
    this.#warnAt = now() + REPEAT_MS;
    logger.warn(text);
  }

  async #fetch(after: number): Promise<void> {
    const { log, files, onLoaded, onRestored } = this.#options;
    const { base } = log;
    const entries = await this.#read(after, base);
    const before = (entries[0]?.index ?? base + 1) - 1;
    const snapshot = before > after ? await this.#download(before) : undefined;
    // The log may have been reset in the meantime.
    if (log.base !== base || this.#isOver) return;
    log.prepend(entries);
    // Clients that still lack entries ask again.
    this.#wanted = Number.POSITIVE_INFINITY;
    if (snapshot === undefined) onLoaded();
    else onRestored(files.installed(snapshot));
  }

  /** Returns the entries from `after` (exclusive) to `upTo` that etcd still has. */
  async #read(after: number, upTo: number): Promise<LogEntry[]> {
    const { client, keys } = this.#options;
    const entries: LogEntry[] = [];
    let limit = FIRST_RECORDS;
    for (let last = after; last < upTo;) {
      const { read: found } = await transaction(client, [], [read(keys.record(last + 1), keys.log.to, limit)]);
      const [records] = found;
      if (records.length === 0) throw new Error(`etcd lacks log entry ${last + 1}`);
      for (const { value } of records) {
        const next = entriesOf(decodeRecord(value)).filter(({ index }) => index > after && index <= upTo);
        if (next.length === 0) continue;
        if (entries.length > 0 && next[0].index !== last + 1) throw new Error('entries were deleted in the meantime');
        for (const entry of next) entries.push(entry);
        last = next[next.length - 1].index;
      }
      if (this.#isOver) throw new Error('this instance stops');
      const bytes = records.reduce((sum, { value }) => sum + value.length, 0);
      limit = Math.max(1, Math.min(MOST_RECORDS, Math.floor((limit * REPLY_BYTES) / Math.max(bytes, 1))));
    }
    return entries;
  }

  /** Downloads the newest snapshot. @returns its index, at least `least` */
  async #download(least: number): Promise<number> {
    const { client, keys, files, newest } = this.#options;
    const info = newest();
    if (info === undefined || info.index < least) throw new Error(`there is no snapshot with entry ${least}`);
    let offset = 0;
    for (let number = 0; number < info.pieces; number++) {
      const { read: found } = await transaction(client, [], [read(keys.piece(info.index, number))]);
      const piece = found[0][0]?.value;
      if (piece === undefined) throw new Error('a newer snapshot has replaced this one');
      const isLast = number === info.pieces - 1;
      const outcome = await files.stage(info.index, offset, piece, isLast);
      if (outcome !== (isLast ? 'complete' : 'partial')) throw new Error('the snapshot is damaged');
      offset += piece.length;
    }
    return info.index;
  }
}

const RETRY_MS = 100;
const PATIENCE_MS = 5_000;
const REPEAT_MS = 60_000;
const FIRST_RECORDS = 16;
const MOST_RECORDS = 1_024;
/** About this much is read in one request. */
const REPLY_BYTES = 2 << 20;
