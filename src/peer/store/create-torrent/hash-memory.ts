// Remembers the last torrent of each shared path, so that sharing it again reads only what has changed or moved. As for
// a restarted peer, a file counts as unchanged while its state is the one that was recorded before it was hashed
// (`FileState`).

import { hash } from 'node:crypto';
import { readdir, readFile, rm, stat, utimes } from 'node:fs/promises';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { indexesIn } from '../../../bittorrent/next-layout.ts';
import { padFile, withNamedPads } from '../../../bittorrent/pad-files.ts';
import type { Timer } from '../../../runtime/clock.ts';
import { makeFolder } from '../../../runtime/files/make-folder.ts';
import { PRIVATE_FOLDER } from '../../../runtime/files/private-files.ts';
import { replaceFile } from '../../../runtime/files/replace-file.ts';
import { Queue } from '../../../runtime/queue.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { machineOf } from '../../../runtime/threads/machine.ts';
import { filesIn } from '../../disk/tree/packed-files.ts';
import type { Source } from '../../disk/tree/source.ts';
import { filesOf, type Hashed, isSmall, unpack } from './torrent-plan.ts';

/** The folder in the folder of the user's peers. All of them use it. */
export const HASHES_FOLDER = 'hashes';
/** Another format gets another ending, so a release never reads the records of another. */
const ENDING = '.v3';
const RECORD_NAME = /^[0-9a-f]{40}(\.watched|\.sent)?\.v[23](\.copies)?$/;
/** A record that was not used for this long is deleted. */
export const KEPT_MS = 180 * 24 * 60 * 60 * 1_000;
/** The last torrent of a watched path stays in memory for this long. */
const HELD_MS = 60 * 60 * 1_000;
/** The files that a watcher has hashed without writing its record have at most this many bytes. */
const MAX_UNSAVED_BYTES = 16 << 20;
const CHECKSUM_BYTES = 20;

const USES = ['shared', 'sent', 'watched'] as const;
/** What a path is hashed for. */
export type PathUse = (typeof USES)[number];

/** The last torrent of a path. */
export interface Recalled {
  readonly hashed: Hashed;
  /** False if it was made for another use. */
  readonly isOwn: boolean;
}

/** On disk, it follows its SHA-1. */
interface HashRecord extends Omit<Hashed, 'batches' | 'entries' | 'lists'> {
  readonly batches: readonly string[];
  /** For each entry, the index of its file in the scan; for a pad file, its negative length. */
  readonly order: Int32Array;
  /** In the order of the pad files. Release 0.4.0 neither writes nor reads them. */
  readonly padNames?: readonly string[];
}

/**
 * One record for each path and use, because other shares of a watched or sent path must not change the order of its
 * versions. A record that is missing, damaged or unwritable costs the time to hash again, and a watcher
 * may publish the same files once more.
 */
export class HashMemory {
  readonly #folder: string;
  readonly #scope: Scope;
  /** By the file of the record. */
  readonly #held = new Map<string, { readonly hashed: Hashed; readonly unsavedBytes: number; readonly timer: Timer }>();
  /** Two shares may have the same path. */
  readonly #writes = new Queue();
  #hasForgottenUnused = false;

  constructor(folder: string, scope: Scope) {
    this.#folder = folder;
    this.#scope = scope;
    this.#scope.defer(() => this.#writes.drained());
  }

  /** @param path absolute */
  async recall(path: string, use: PathUse): Promise<Hashed | undefined> {
    const file = this.#fileOf(path, use);
    await this.#writes.drained();
    return this.#held.get(file)?.hashed ?? (await read(file, new Date(this.#unixMs())).catch(() => undefined));
  }

  /** Returns the record for this use, or else any other one of the path. Never rejects. */
  async recallBest(path: string, use: PathUse): Promise<Recalled | undefined> {
    for (const each of new Set([use, ...USES])) {
      const hashed = await this.recall(path, each);
      if (hashed) return { hashed, isOwn: each === use };
    }
    return undefined;
  }

  /** Replaces the record of a path. Never rejects. @param earlier what `recall` has returned */
  async remember(path: string, use: PathUse, hashed: Hashed, earlier: Hashed | undefined): Promise<void> {
    const isWatched = use === 'watched';
    if (!isWatched && isSmall(hashed.entries)) return;
    const file = this.#fileOf(path, use);
    const held = this.#held.get(file);
    const unsavedBytes = (held?.unsavedBytes ?? 0) + changedBytes(hashed, earlier);
    const isDue = unsavedBytes > (held ? MAX_UNSAVED_BYTES : 0);
    held?.timer.cancel();
    if (isWatched) {
      const letGo = async () => {
        if (!isDue) await this.#write(path, file, hashed);
        if (this.#held.get(file)?.hashed === hashed) this.#held.delete(file);
      };
      const timer = this.#scope.after(HELD_MS, () => this.#scope.spawn(letGo)).unref();
      this.#held.set(file, { hashed, unsavedBytes: isDue ? 0 : unsavedBytes, timer });
    }
    if (isDue) await this.#write(path, file, hashed);
  }

  /**
   * Makes the next torrent of a path hash all its files, because their bytes have changed while their states have not.
   * Never rejects.
   * @param path absolute
   */
  async forget(path: string): Promise<void> {
    const files = USES.map((use) => this.#fileOf(path, use));
    for (const file of files) {
      this.#held.get(file)?.timer.cancel();
      this.#held.delete(file);
    }
    try {
      await this.#writes.run(() => Promise.all(files.map((file) => rm(file, { force: true }))));
    } catch (error) {
      this.#scope.logger.warn(`cannot delete the stored hashes of ${path}: ${(error as Error).message}`);
    }
  }

  /** Returns the folder for copies of the busy files of a watched path. It expires like the records. */
  copiesOf(path: string): string {
    return `${this.#fileOf(path, 'watched')}.copies`;
  }

  async #write(path: string, file: string, hashed: Hashed): Promise<void> {
    await this.#writes.run(async () => {
      if (!this.#hasForgottenUnused) await this.#forgetUnused();
      try {
        makeFolder(this.#folder, PRIVATE_FOLDER);
        await replaceFile(file, recordOf(hashed), { isSynced: false, hasOtherWriters: true });
      } catch (error) {
        this.#scope.logger.warn(`${path} will be hashed again the next time: ${(error as Error).message}`);
      }
    });
  }

  async #forgetUnused(): Promise<void> {
    this.#hasForgottenUnused = true;
    for (const name of await readdir(this.#folder).catch(() => [])) {
      if (!RECORD_NAME.test(name)) continue;
      const file = join(this.#folder, name);
      // Another peer may delete it at the same time.
      await stat(file)
        .then(({ mtimeMs }) => (this.#unixMs() - mtimeMs > KEPT_MS ? rm(file, { recursive: true }) : undefined))
        .catch(() => {});
    }
  }

  #unixMs(): number {
    return machineOf(this.#scope).clock.unixMs();
  }

  #fileOf(path: string, use: PathUse): string {
    const infix = use === 'shared' ? '' : `.${use}`;
    return join(this.#folder, `${hash('sha1', path)}${infix}${ENDING}`);
  }
}

/** Returns whether a source is one file that is too small to get a record, so that looking for one is of no use. */
export function isSmallFile({ files }: Source): boolean {
  return files.count === 1 && isSmall([...filesIn(files)]);
}

/**
 * Returns the bytes of the files that have changed; Infinity unless the earlier record still leads to the same order of
 * the files.
 */
function changedBytes({ entries, pieceLength }: Hashed, earlier: Hashed | undefined): number {
  if (earlier?.pieceLength !== pieceLength || earlier.entries.length !== entries.length) return Infinity;
  let bytes = 0;
  for (let index = 0; index < entries.length; index++) {
    const entry = entries[index];
    const before = earlier.entries[index];
    if (entry === before) continue;
    const isInPlace = entry.length === before.length || index === entries.length - 1;
    if (!isInPlace || !isDeepStrictEqual(entry.path, before.path)) return Infinity;
    bytes += entry.length;
  }
  return bytes;
}

function recordOf({ batches, entries, pieceLength, chunkScale, hashes, chunks }: Hashed): Uint8Array {
  const order = indexesIn(filesOf(batches), entries).map((index, at) => (index < 0 ? -entries[at].length : index));
  const padNames = entries.filter(({ isPad }) => isPad).map(({ path }) => path[1]);
  const record: HashRecord = { batches: [...batches.keys()], order, padNames, pieceLength, chunkScale, hashes, chunks };
  // Leave room for the checksum, which saves a copy of many megabytes.
  const serializer = new (v8().DefaultSerializer)();
  serializer.writeRawBytes(new Uint8Array(CHECKSUM_BYTES));
  serializer.writeHeader();
  serializer.writeValue(record);
  const whole = serializer.releaseBuffer();
  whole.set(hash('sha1', whole.subarray(CHECKSUM_BYTES), 'buffer'));
  return whole;
}

async function read(file: string, now: Date): Promise<Hashed | undefined> {
  const whole = await readFile(file);
  const bytes = whole.subarray(CHECKSUM_BYTES);
  if (!hash('sha1', bytes, 'buffer').equals(whole.subarray(0, CHECKSUM_BYTES))) return undefined;
  await utimes(file, now, now).catch(() => {});
  const { order, padNames = [], ...record } = v8().deserialize(bytes) as HashRecord;
  const batches = unpack(record.batches);
  const files = filesOf(batches);
  const names = padNames.values();
  const entries = Array.from(order, (index) => (index < 0 ? padFile(-index, names.next().value) : files[index]));
  return { ...record, batches, entries: withNamedPads(entries) };
}

/** Loading it takes milliseconds, and many peers share nothing. */
function v8(): typeof import('node:v8') {
  return process.getBuiltinModule('node:v8');
}
