import { readFileSync, statSync } from 'node:fs';

/** Offsets of `nBackfill` and `nBackfillAttempted` in SQLite's WAL index. They differ while a checkpoint copies pages. */
const COPIED_AT = 96;
const ATTEMPTED_AT = 128;
/** Offset of `mxFrame`, the number of pages in the WAL. */
const WRITTEN_AT = 16;

/** Returns whether the main file of a database has all that its WAL has. */
export function isCheckpointed(database: string): boolean {
  const index = readFileSync(`${database}-shm`);
  return index.readUInt32LE(COPIED_AT) === index.readUInt32LE(WRITTEN_AT);
}

/**
 * Watches the SQLite database of another process, without a lock or a request that would change its work.
 * @returns a function that tells whether a checkpoint has ended since its last call
 */
export function watchCheckpoints(database: string): () => boolean {
  // Only a checkpoint writes to the main file.
  let writtenMs = statSync(database).mtimeMs;
  return () => {
    if (statSync(database).mtimeMs === writtenMs) return false;
    const index = readFileSync(`${database}-shm`);
    if (index.readUInt32LE(COPIED_AT) !== index.readUInt32LE(ATTEMPTED_AT)) return false;
    writtenMs = statSync(database).mtimeMs;
    return true;
  };
}
