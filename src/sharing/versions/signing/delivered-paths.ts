// A machine knows a delivery only by the key of its source path. To replace it from another folder, the sender must
// sign with that key, and so must remember the path. All peers of a user share these notes. Each delivered name has a
// folder with two files for each key, so that commands which run at the same time lose none: KEY has the path, and the
// empty KEY.SHA1 names what it has delivered last.

import { hash } from 'node:crypto';
import { mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { codeOf } from '../../../runtime/coded-error.ts';
import { PRIVATE_FILE, PRIVATE_FOLDER } from '../../../runtime/files/private-files.ts';
import { replaceFile } from '../../../runtime/files/replace-file.ts';
import { KeyedQueue } from '../../../runtime/queue.ts';
import type { Scope } from '../../../runtime/scope.ts';

/** It is part of the names of the folders, so that no release writes to those of another format. */
const FORMAT = 1;
const KEY_PATTERN = /^[0-9a-f]{64}$/;
const MARK_PATTERN = /^([0-9a-f]{64})\.([0-9a-f]{40})$/;
/** The file with the `DeliveryNote` of the latest command. */
const LAST = 'last';

export interface DeliveredName {
  readonly name: string;
  readonly audience: 'public' | 'sent';
}

export interface DeliveryNote {
  readonly path: string;
  readonly to: readonly string[];
  /** Rises with each delivery of the name, from whatever folder. */
  readonly sequence: number;
}

interface NewDelivery extends Pick<DeliveryNote, 'path' | 'to'> {
  /** Of the path, 64 digits. */
  readonly key: string;
  readonly sha1: string;
}

/** No method rejects. If the disk fails, the log says so, and each path still updates its own deliveries. */
export class DeliveredPaths {
  readonly #folder: string;
  readonly #scope: Scope;
  readonly #writes = new KeyedQueue<string>();

  constructor(folder: string, scope: Scope) {
    this.#folder = folder;
    this.#scope = scope;
  }

  /** @returns the sequence number of this delivery, and the note of the one before it */
  note(name: DeliveredName, delivery: NewDelivery): Promise<{ sequence: number; previous: DeliveryNote | undefined }> {
    const folder = this.#folderOf(name);
    return this.#writes.run(folder, async () => {
      const previous = parseNote(await this.#read(join(folder, LAST)));
      // The clock covers a lost note, and the note covers a clock that was set back.
      const sequence = Math.max(Math.floor(this.#scope.clock.unixMs()), (previous?.sequence ?? 0) + 1);
      await this.#write(folder, delivery, sequence).catch(this.#warn);
      return { sequence, previous };
    });
  }

  /** Returns the keys of all paths from which a name was delivered. */
  async keysOf(name: DeliveredName): Promise<string[]> {
    const files = await readdir(this.#folderOf(name)).catch(this.#warn);
    return files?.filter((file) => KEY_PATTERN.test(file)) ?? [];
  }

  /** Returns the sha1 that each path has delivered last, by its key. */
  async lastSha1s(name: DeliveredName): Promise<Map<string, string>> {
    const files = (await readdir(this.#folderOf(name)).catch(this.#warn)) ?? [];
    const marks = files.map((file) => MARK_PATTERN.exec(file)).filter((mark) => mark !== null);
    return new Map(marks.map(([, key, sha1]) => [key, sha1]));
  }

  /** @param key 64 digits */
  pathOf(name: DeliveredName, key: string): Promise<string | undefined> {
    return this.#read(join(this.#folderOf(name), key));
  }

  async #write(folder: string, { key, sha1, path, to }: NewDelivery, sequence: number): Promise<void> {
    await mkdir(folder, { recursive: true, mode: PRIVATE_FOLDER });
    const file = join(folder, key);
    if ((await this.#read(file)) !== path) await replaceFile(file, path, { isSynced: true, hasOtherWriters: true });
    const mark = `${key}.${sha1}`;
    const outdated = (await readdir(folder)).filter((each) => MARK_PATTERN.exec(each)?.[1] === key && each !== mark);
    for (const each of outdated) await rm(join(folder, each), { force: true });
    await writeFile(join(folder, mark), '', { mode: PRIVATE_FILE });
    const note: DeliveryNote = { path, to, sequence };
    await replaceFile(join(folder, LAST), JSON.stringify(note), { isSynced: false, hasOtherWriters: true });
  }

  #folderOf({ name, audience }: DeliveredName): string {
    return join(this.#folder, `${hash('sha256', name)}.${audience}.paths.${FORMAT}`);
  }

  #read(file: string): Promise<string | undefined> {
    return readFile(file, 'utf8').catch(this.#warn);
  }

  readonly #warn = (error: Error): undefined => {
    if (codeOf(error) === 'ENOENT') return;
    this.#scope.logger.warn(`cannot use ${this.#folder}, so an update from another folder may fail: ${error.message}`);
  };
}

/** Returns undefined if the text is damaged. */
function parseNote(text = ''): DeliveryNote | undefined {
  try {
    const note = JSON.parse(text);
    const areTexts = Array.isArray(note.to) && [note.path, ...note.to].every((each) => typeof each === 'string');
    return areTexts && Number.isSafeInteger(note.sequence) ? note : undefined;
  } catch {
    return undefined;
  }
}
