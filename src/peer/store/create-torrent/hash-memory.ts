// Remembers the last torrent of each shared path, so that sharing it again reads only what has changed or moved. As for
// a restarted peer, a file counts as unchanged while its state is the one that was recorded before it was hashed
// (`FileState`). So damage by a failing disk is never hashed into a new version.

import { hash } from 'node:crypto';
import { readdir, readFile, rm, stat, utimes } from 'node:fs/promises';
import { join } from 'node:path';

import type { Timer } from '../../../runtime/clock.ts';
import { makeFolder } from '../../../runtime/files/make-folder.ts';
import { PRIVATE_FOLDER } from '../../../runtime/files/private-files.ts';
import { replaceFile } from '../../../runtime/files/replace-file.ts';
import { Queue } from '../../../runtime/queue.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { machineOf } from '../../../runtime/threads/machine.ts';

import type { Source } from '../../disk/tree/source.ts';
import { decodeRecord, ENDING, encodeRecord } from './hash-record.ts';
import { type Hashed, isSmall } from './torrent-plan.ts';

/** The folder in the folder of the user's peers. All of them use it. */
export const HASHES_FOLDER = 'hashes';

const COPIES_ENDING = '.v3.copies';
const RECORD_NAME = /^[0-9a-f]{40}(\.watched|\.sent)?\.v[234](\.copies)?$/;
/** A record that was not used for this long is deleted. */
export const KEPT_MS = 180 * 24 * 60 * 60 * 1_000;
/** The last torrent of a watched path stays in memory for this long. */
const HELD_MS = 60 * 60 * 1_000;
/** The files that a watcher has hashed without writing its record have at most this many bytes. */
const MAX_UNSAVED_BYTES = 16 << 20;

const USES = ['shared', 'sent', 'watched'] as const;
/** What a path is hashed for. */
export type PathUse = (typeof USES)[number];

/** The last torrent of a path. */
export interface Recalled {
  readonly hashed: Hashed;
  /** False if it was made for another use. */
  readonly isOwn: boolean;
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
    const held = this.#held.get(file);
    if (held) return held.hashed;
    await this.#migrate(file).catch(({ message }) =>
      this.#scope.logger.warn(`${path} may be hashed again: ${message}`),
    );
    return await read(file + ENDING, new Date(this.#unixMs()));
  }

  /** Returns the record for this use, or else any other one of the path. Never rejects. */
  async recallBest(path: string, use: PathUse): Promise<Recalled | undefined> {
    for (const each of new Set([use, ...USES])) {
      const hashed = await this.recall(path, each);
      if (hashed) return { hashed, isOwn: each === use };
    }
    return undefined;
  }

  /** Replaces the record of a path. Never rejects. @param changedBytes see `TorrentPlan` */
  async remember(path: string, use: PathUse, hashed: Hashed, changedBytes: number): Promise<void> {
    const isWatched = use === 'watched';
    if (!isWatched && isSmall(hashed.files.table)) return;
    const file = this.#fileOf(path, use);
    const held = this.#held.get(file);
    const unsavedBytes = (held?.unsavedBytes ?? 0) + changedBytes;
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

  /** Returns the folder for copies of the busy files of a watched path. It expires like the records. */
  copiesOf(path: string): string {
    return `${this.#fileOf(path, 'watched')}${COPIES_ENDING}`;
  }

  async #migrate(file: string): Promise<void> {
    const { migrateRecord } = await migrations();
    await this.#writes.run(() => migrateRecord(file));
  }

  async #write(path: string, file: string, hashed: Hashed): Promise<void> {
    await this.#writes.run(async () => {
      if (!this.#hasForgottenUnused) await this.#forgetUnused();
      try {
        makeFolder(this.#folder, PRIVATE_FOLDER);
        await replaceFile(file + ENDING, encodeRecord(hashed), { isSynced: false, hasOtherWriters: true });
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

  /** Returns the path of a record without its ending. */
  #fileOf(path: string, use: PathUse): string {
    const infix = use === 'shared' ? '' : `.${use}`;
    return join(this.#folder, `${hash('sha1', path)}${infix}`);
  }
}

/** Returns whether a source is one file that is too small to get a record, so that a lookup is pointless. */
export function isSmallFile({ files }: Source): boolean {
  return files.table.length === 1 && isSmall(files.table);
}

/** A peer that shares nothing does not need them. */
function migrations() {
  return import('./migrations/v3-record.ts');
}

async function read(file: string, now: Date): Promise<Hashed | undefined> {
  const hashed = await readFile(file)
    .then(decodeRecord)
    .catch(() => undefined);
  if (hashed) await utimes(file, now, now).catch(() => {});
  return hashed;
}
