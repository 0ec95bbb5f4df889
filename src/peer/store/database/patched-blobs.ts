import { withBytes } from '../../../runtime/free-buffer.ts';
import { applyPatch, LEAST_PATCHED_BYTES, patchOf } from '../../../runtime/patch.ts';
import { NEW_KEY } from './database-format.ts';
import type { Statements } from './statements.ts';

/** A torrent or a manifest as its table has it. */
export interface StoredBlob {
  /** The key of a row in BASE. Null if `bytes` is the whole, and no patch. */
  readonly base: string | null;
  readonly bytes: Uint8Array;
}

/** The table BASE. Versions of a large folder have almost the same torrent and manifest, so they store only patches. */
export class PatchedBlobs {
  readonly #sql: Statements;

  constructor(sql: Statements) {
    this.#sql = sql;
  }

  /** Returns what to store for a later version, and adds a base if necessary. @param base that of the version before */
  pack(bytes: Uint8Array, base: string | null): StoredBlob {
    if (bytes.length < LEAST_PATCHED_BYTES) return { base: null, bytes };
    const patch = base === null ? undefined : withBytes(this.#base(base), (stored) => patchOf(stored, bytes));
    if (patch) return { base, bytes: patch };
    const added = this.#sql.value<string>(`INSERT INTO BASE VALUES (${NEW_KEY}, ?) RETURNING key`, bytes)!;
    return { base: added, bytes: patchOf(bytes, bytes)! };
  }

  unpack({ base, bytes }: StoredBlob): Uint8Array {
    if (base === null) return bytes;
    return this.#sql.guard(() => withBytes(this.#base(base), (stored) => applyPatch(stored, bytes)));
  }

  /** Deletes those of these bases that no content needs any more. */
  release(...bases: (string | null)[]): void {
    const remove = `DELETE FROM BASE WHERE key = ?
      AND NOT EXISTS (SELECT 1 FROM CONTENT WHERE key IN (torrent_base, manifest_base))`;
    for (const base of bases) if (base !== null) this.#sql.run(remove, base);
  }

  #base(key: string): Uint8Array {
    return this.#sql.value('SELECT bytes FROM BASE WHERE key = ?', key) ?? new Uint8Array(0);
  }
}
