import { fileAt } from '../../../bittorrent/content-layout.ts';
import { hasBatchedCalls } from '../../../net/platform.ts';
import type { Timer } from '../../../runtime/clock.ts';

import type { Scope } from '../../../runtime/scope.ts';
import { machineOf } from '../../../runtime/threads/machine.ts';
import { ThreadCalls } from '../../../runtime/threads/thread-calls.ts';
import { workerUrl } from '../../../runtime/threads/worker-url.ts';
import type { FileRange } from '../../base/transport/peer-transport.ts';
import { type FileState, isSameState } from '../../disk/file-layer.ts';
import { type StateChanges, type StateTable, stateTable } from '../../disk/state-table.ts';
import { passInfo } from '../base/content-info.ts';
import type { FileStates, Seal } from '../base/sealed-files.ts';
import { type SealRange, Seals, sealsIn } from '../base/seals.ts';
import {
  type ContentLocation,
  notOpen,
  type ReadingCalls,
  type StoreThreadOptions,
  toStoreError,
} from '../messages/storage-messages.ts';
import { IDLE_MS } from '../pool/thread-pool.ts';
import { CachedFiles } from './cached-files.ts';

interface Readable {
  readonly content: ContentLocation;
  /** Reads from the page cache; undefined if the thread does all reads, and null before the first read. */
  cached: CachedFiles | undefined | null;
  readonly seals: Seals;
  /** Settles once the thread has opened the content; undefined if it has not been asked to. */
  opened?: Promise<unknown> | undefined;
}

/**
 * Reads contents for uploads: cached data on the calling thread, everything else on the reading thread, which is
 * started by the first read that needs it and ends after IDLE_MS without one. Buffers are in shared memory.
 */
export class Reading {
  readonly #scope: Scope;
  #thread: ThreadCalls<ReadingCalls>;
  #idleTimer: Timer | undefined;
  /** By sha1. */
  readonly #contents = new Map<string, Readable>();

  /** Closing the scope closes all files and ends the thread. */
  constructor(scope: Scope) {
    this.#scope = scope;
    this.#thread = readingThread(scope);
    scope.defer(() => this.#end());
  }

  /** @param found the states in which its files may be read. The caller must not use this table any more */
  open(content: ContentLocation, found: StateTable = stateTable(content.info.files.length)): void {
    const readable: Readable = { content, cached: null, seals: new Seals(found) };
    this.#contents.set(content.sha1, readable);
  }

  /**
   * Fills `into` with the content's bytes from `offset`, if they are all in the page cache.
   * @returns false if not; call `read` then
   */
  readCached(sha1: string, offset: number, into: Uint8Array): boolean {
    return this.#cachedFiles(this.#contents.get(sha1))?.read(offset, into) ?? false;
  }

  /** See `CachedFiles.range`. */
  cachedRange(sha1: string, offset: number, length: number): FileRange | undefined {
    return this.#cachedFiles(this.#contents.get(sha1))?.range(offset, length);
  }

  /**
   * Fills `into` from the disk, after `readCached` returned false.
   * @param catchUp as for `changed`
   * @throws {StoreError}
   */
  async read(sha1: string, offset: number, into: Uint8Array, catchUp?: () => Promise<void>): Promise<void> {
    const readable = this.#contents.get(sha1);
    if (!readable) throw notOpen(sha1);
    const cached = this.#cachedFiles(readable);
    // Finishing a file changes its state while peers still read it. That alone must not start the thread.
    const isStale = !readable.opened && cached?.hasChanged(offset, into.length);
    if (cached && (isStale || !CachedFiles.isReady)) {
      await CachedFiles.makeReady();
      if (isStale) await catchUp?.();
      if (this.#contents.get(sha1) !== readable) throw notOpen(sha1);
      if (cached.read(offset, into)) return;
    }
    await this.#openOnThread(readable);
    await this.#thread.call('read', sha1, sealsAt(readable, offset, into.length), offset, into);
  }

  /** From now on, reads these files only while they have these states. */
  seal(sha1: string, changes: StateChanges): void {
    this.#contents.get(sha1)?.seals.apply(changes);
  }

  /** The same for states that `changed` has returned. */
  accept(sha1: string, states: FileStates): void {
    this.#contents.get(sha1)?.seals.accept(states);
  }

  /**
   * Lets files change while this peer writes to them.
   * @returns a function to call after the write, once their new states are sealed
   */
  beginWrite(sha1: string, indexes: readonly number[]): () => void {
    const seals = this.#contents.get(sha1)?.seals;
    seals?.countWrites(indexes, 1);
    return () => seals?.countWrites(indexes, -1);
  }

  /** Returns the states in which some files may be read, except for those that are being written. */
  sealed(sha1: string, indexes: Iterable<number>): FileStates {
    const seals = this.#contents.get(sha1)?.seals;
    const states = new Map<number, FileState | undefined>();
    for (const index of seals ? indexes : []) {
      const seal = seals!.of(index);
      if (seal !== null && seal !== 'writing') states.set(index, seal);
    }
    return states;
  }

  /**
   * Returns which of these files another program has changed since they were sealed.
   * @param indexes ascending, and at least one
   * @param catchUp seals the files that this peer has changed by now without a write, for example by renaming them
   * @throws {StoreError}
   */
  async changed(sha1: string, indexes: readonly number[], catchUp?: () => Promise<void>): Promise<FileStates> {
    const readable = this.#contents.get(sha1);
    if (!readable) throw notOpen(sha1);
    await this.#openOnThread(readable);
    const { seals } = readable;
    const range = seals.range(indexes[0], indexes.at(-1)! + 1);
    const before = sealsIn(range);
    const changed = await this.#thread.call('changed', sha1, range, indexes);
    await catchUp?.();
    // The thread may have seen a write of this peer that began meanwhile.
    return new Map(changed.entries().filter(([index]) => isSameSeal(seals.of(index), before(index))));
  }

  /** Closes the files of a content until its next read. @throws {StoreError} */
  async forgetFiles(sha1: string): Promise<void> {
    const readable = this.#contents.get(sha1);
    readable?.cached?.close();
    if (readable?.opened) await this.#thread.call('forgetFiles', sha1);
  }

  /** @throws {StoreError} */
  async close(sha1: string): Promise<void> {
    const readable = this.#contents.get(sha1);
    if (!readable) return;
    this.#contents.delete(sha1);
    readable.cached?.close();
    if (readable.opened) await this.#thread.call('closeFiles', sha1);
  }

  async #end(): Promise<void> {
    for (const { cached } of this.#contents.values()) cached?.close();
    this.#contents.clear();
    await this.#thread.end();
  }

  #cachedFiles(readable: Readable | undefined): CachedFiles | undefined {
    if (readable?.cached !== null) return readable?.cached;
    const { now } = machineOf(this.#scope).clock;
    const { content, seals } = readable;
    readable.cached = hasBatchedCalls ? CachedFiles.open(content, (index) => seals.of(index), now) : undefined;
    return readable.cached;
  }

  /** Replaces the thread by one that has not started, unless it is still working. */
  #endIdleThread(): void {
    this.#idleTimer = undefined;
    if (this.#thread.waiting > 0) {
      this.#postponeEnd();
      return;
    }
    for (const readable of this.#contents.values()) readable.opened = undefined;
    this.#scope.logger.debug('the reading thread ends: it is idle');
    this.#scope.spawn(() => this.#thread.end());
    this.#thread = readingThread(this.#scope);
  }

  #postponeEnd(): void {
    this.#idleTimer?.cancel();
    this.#idleTimer = this.#scope.after(IDLE_MS, () => this.#endIdleThread()).unref();
  }

  async #openOnThread(readable: Readable): Promise<void> {
    this.#postponeEnd();
    const { content } = readable;
    readable.opened ??= this.#thread.call('openFiles', { ...content, info: passInfo(content.info) });
    const { opened } = readable;
    try {
      await opened;
    } catch (error) {
      // Let the next read try again, as the folder may be back by then. Another read may have done so already.
      if (readable.opened === opened) readable.opened = undefined;
      throw error;
    }
  }
}

function readingThread(scope: Scope): ThreadCalls<ReadingCalls> {
  return new ThreadCalls(workerUrl('./reading-thread', import.meta.url), {
    machine: machineOf(scope),
    workerData: { logging: scope.logger.settings } satisfies StoreThreadOptions,
    toError: toStoreError,
  });
}

/** Returns the seals of the files that have some of these bytes. */
function sealsAt({ content, seals }: Readable, offset: number, length: number): SealRange {
  const { files } = content.info;
  const first = fileAt(files, offset);
  return seals.range(first, Math.max(first, Math.min(files.length, fileAt(files, offset + length - 1) + 1)));
}

function isSameSeal(one: Seal | null, other: Seal | null): boolean {
  if (one === null || one === 'writing' || other === null || other === 'writing') return one === other;
  return isSameState(one, other);
}
