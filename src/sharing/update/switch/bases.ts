import { hash } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, rmdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { lstat } from '../../../peer/disk/real-tree.ts';
import { removeFile } from '../../../runtime/files/remove-file.ts';
import { replaceFileSync } from '../../../runtime/files/replace-file.ts';
import { syncFolder } from '../../../runtime/files/sync-to-disk.ts';
import { withBytes } from '../../../runtime/free-buffer.ts';
import { applyPatch, LEAST_PATCHED_BYTES, patchOf } from '../../../runtime/patch.ts';
import type { JournalVersion } from './journal.ts';
import { UpdateError } from './update-error.ts';

/** Short bytes in base64; long ones as the SHA-256 of a base, and a patch for it. */
export type PatchedBytes = JournalVersion['metainfo'];

/** It is the ending of the file of a base. */
type Part = 'torrent' | 'manifest';

/**
 * The torrents and manifests that the records of a work folder name by their hashes. Many versions share one, so an
 * update rarely writes any.
 */
export class Bases {
  readonly #folder: string;
  /** The bases whose hashes this update has checked. It saves two versions, which mostly have the same base. */
  readonly #whole = new Set<string>();

  constructor(folder: string) {
    this.#folder = folder;
  }

  /** Returns what a record must hold. If no base is similar, the bytes become one, durably. */
  save(part: Part, bytes: Uint8Array): PatchedBytes {
    if (bytes.length < LEAST_PATCHED_BYTES) return textOf(bytes);
    for (const name of this.#names().filter((each) => each.endsWith(`.${part}`))) {
      const base = name.slice(0, name.indexOf('.'));
      // The patch is made for what the file holds. If that is damaged, the record could never be read.
      const patchIfWhole = (stored: Uint8Array) => this.#isWhole(base, stored) && patchOf(stored, bytes);
      const patch = withBytes(readFileSync(join(this.#folder, name)), patchIfWhole);
      if (patch) return { base, patch: textOf(patch) };
    }
    const base = hash('sha256', bytes);
    mkdirSync(this.#folder, { recursive: true });
    replaceFileSync(join(this.#folder, `${base}.${part}`), bytes);
    for (const folder of [this.#folder, dirname(this.#folder)]) syncFolder(folder);
    return { base, patch: textOf(patchOf(bytes, bytes)!) };
  }

  /** @throws {UpdateError} BAD_WORK_FOLDER */
  read(part: Part, stored: PatchedBytes): Uint8Array {
    if (typeof stored === 'string') return bytesOf(stored);
    const path = join(this.#folder, `${stored.base}.${part}`);
    try {
      const base = readFileSync(path);
      if (hash('sha256', base) !== stored.base) throw new Error('it has another hash');
      return applyPatch(base, bytesOf(stored.patch));
    } catch (cause) {
      const advice = `look for files of yours in ${dirname(this.#folder)}, then move that folder away`;
      throw new UpdateError('BAD_WORK_FOLDER', `${path} is missing or damaged; ${advice}`, { cause });
    }
  }

  /** Deletes all that these records do not name. @param records their paths */
  keepOnly(records: readonly string[]): void {
    const names = this.#names();
    if (names.length === 0) return;
    const texts = records.map((path) => readFileSync(path, 'utf8'));
    const unused = names.filter((name) => !texts.some((text) => text.includes(`"${name.replace(/\.\w+$/, '')}"`)));
    for (const name of unused) removeFile(join(this.#folder, name));
    if (unused.length === names.length) rmdirSync(this.#folder);
  }

  #isWhole(base: string, stored: Uint8Array): boolean {
    if (!this.#whole.has(base) && hash('sha256', stored) === base) this.#whole.add(base);
    return this.#whole.has(base);
  }

  #names(): string[] {
    return lstat(this.#folder) ? readdirSync(this.#folder) : [];
  }
}

export function textOf(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('base64');
}

export function bytesOf(text: string): Uint8Array {
  return new Uint8Array(Buffer.from(text, 'base64'));
}
