import { type ContentFile, fileSpans } from '../../../bittorrent/content-layout.ts';
import { hasBatchedCalls } from '../../../net/platform.ts';
import type { Timer } from '../../../runtime/clock.ts';
import { LazyMap } from '../../../runtime/lazy-collections.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { machineOf } from '../../../runtime/threads/machine.ts';
import { ThreadCalls } from '../../../runtime/threads/thread-calls.ts';
import { workerUrl } from '../../../runtime/threads/worker-url.ts';
import type { FileRange } from '../../base/transport/peer-transport.ts';
import type { FileState } from '../../disk/file-layer.ts';
import { CachedFiles } from '../cached-files.ts';
import { infoSavedAs } from '../known-info.ts';
import { readMetainfo } from '../local-metainfo.ts';
import type { FileStates, Seal } from '../ownership/sealed-files.ts';
import { listStates, type StateList, stateIn } from '../ownership/state-list.ts';
import { partTag } from '../part-names.ts';
import { packFiles } from './files-to-read.ts';
import {
  type ContentToRead,
  notOpen,
  type PlacedContent,
  type ReadingCalls,
  type StoreThreadOptions,
  toStoreError,
} from './storage-messages.ts';
import { IDLE_MS } from './thread-pool.ts';

const NO_STATES = listStates(0, () => null);

interface Readable {
  readonly content: PlacedContent;
  /** Reads from the page cache; undefined if the thread does all reads, and null before the first read. */
  cached: CachedFiles | undefined | null;
  /**
   * The states in which its files may be read: those from its opening, and by file index those that have replaced them.
   */
  readonly found: StateList;
  readonly states: Map<number, FileState | undefined>;
  /** The number of unfinished writes to each file that has any. */
  readonly writes: LazyMap<number, number>;
  /** With the paths that they have on this disk; undefined until the thread needs them. */
  files?: readonly ContentFile[];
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

  /** @param found seals these files, as `seal` does */
  open(content: PlacedContent, found = NO_STATES): void {
    const readable: Readable = { content, cached: null, found, states: new Map(), writes: new LazyMap() };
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
    const indexes = fileSpans(filesOf(readable), offset, offset + into.length).map(({ file }) => file);
    await this.#thread.call('read', sha1, packed(readable, indexes), offset, into);
  }

  /** From now on, reads these files only while they have these states. */
  seal(sha1: string, states: FileStates): void {
    const readable = this.#contents.get(sha1);
    if (!readable) return;
    for (const [index, state] of states) readable.states.set(index, state);
    updateSeals(readable, states.keys());
  }

  /**
   * Lets files change while this peer writes to them.
   * @returns a function to call after the write, once their new states are sealed
   */
  beginWrite(sha1: string, indexes: readonly number[]): () => void {
    const readable = this.#contents.get(sha1);
    if (!readable) return () => {};
    const count = (step: number) => {
      for (const index of indexes) {
        const writes = (readable.writes.get(index) ?? 0) + step;
        if (writes > 0) readable.writes.set(index, writes);
        else readable.writes.delete(index);
      }
      updateSeals(readable, indexes);
    };
    count(1);
    return () => count(-1);
  }

  /** Returns the states in which its files may be read, except for files that are being written. */
  sealed(sha1: string): FileStates {
    const readable = this.#contents.get(sha1);
    const states = new Map<number, FileState | undefined>();
    for (const [index, seal] of readable ? sealsOf(readable) : []) if (seal !== 'writing') states.set(index, seal);
    return states;
  }

  /**
   * Returns which of these files another program has changed since they were sealed.
   * @param catchUp seals the files that this peer has changed by now without a write, for example by renaming them
   * @throws {StoreError}
   */
  async changed(sha1: string, indexes: readonly number[], catchUp?: () => Promise<void>): Promise<FileStates> {
    const readable = this.#contents.get(sha1);
    if (!readable) throw notOpen(sha1);
    await this.#openOnThread(readable);
    const laterSeal = (index: number) =>
      readable.writes.has(index) ? 'writing' : readable.states.has(index) ? readable.states.get(index) : 'as found';
    const before = new Map(indexes.map((index) => [index, laterSeal(index)]));
    const changed = await this.#thread.call('changed', sha1, packed(readable, indexes));
    await catchUp?.();
    // The thread may have seen a write of this peer that began meanwhile.
    return new Map(changed.entries().filter(([index]) => laterSeal(index) === before.get(index)));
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
    readable.cached = hasBatchedCalls ? CachedFiles.open(readable.content, now) : undefined;
    readable.cached?.seal(sealsOf(readable));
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
    readable.opened ??= this.#thread.call('openFiles', contentToRead(readable));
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

/** Returns null if the file was never sealed. */
function stateOf({ found, states }: Readable, index: number): FileState | undefined | null {
  return states.has(index) ? states.get(index) : stateIn(found, index);
}

function sealOf(readable: Readable, index: number): Seal | null {
  return readable.writes.has(index) ? 'writing' : stateOf(readable, index);
}

function* sealsOf(readable: Readable): Generator<[number, Seal]> {
  for (const index of readMetainfo(readable.content.metainfo).info.files.keys()) {
    const seal = sealOf(readable, index);
    if (seal !== null) yield [index, seal];
  }
}

function updateSeals(readable: Readable, indexes: Iterable<number>): void {
  if (!readable.cached) return;
  for (const index of indexes) readable.cached.seal([[index, sealOf(readable, index) ?? undefined]]);
}

function filesOf(readable: Readable): readonly ContentFile[] {
  const { metainfo, savedAs, renamed } = readable.content;
  readable.files ??= infoSavedAs(readMetainfo(metainfo).info, savedAs, renamed).files;
  return readable.files;
}

function contentToRead(readable: Readable): ContentToRead {
  const { sha1, folder, follows, copies, parts } = readable.content;
  const files = filesOf(readable);
  return { sha1, folder, follows, copies, parts, fileCount: files.length, partTag: partTag(files, sha1) };
}

function packed(readable: Readable, indexes: readonly number[]): string {
  return packFiles(filesOf(readable), indexes, (index) => sealOf(readable, index));
}
