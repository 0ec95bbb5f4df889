import type { DatabaseSync } from 'node:sqlite';

/** A commit writes whole pages to the WAL. Those of a small one should fit into one block of the disk. */
export const LOG_PAGE_BYTES = 512;
/** Changing the page size copies the log in memory. A longer log keeps its pages until a later start. */
const MOST_CONVERTED_BYTES = 64 << 20;

/**
 * Gives small pages to a log that a release up to 0.7.0 has created. It is one transaction, and every release reads both kinds.
 * A log that cannot be converted, for example on a full disk, stays as it is.
 */
export function useSmallPages(db: DatabaseSync): void {
  const { pageBytes, usedBytes } = db
    .prepare(
      `SELECT page_size AS pageBytes, (page_count - freelist_count) * page_size AS usedBytes
       FROM pragma_page_size, pragma_page_count, pragma_freelist_count`,
    )
    .get() as Record<'pageBytes' | 'usedBytes', number>;
  if (pageBytes === LOG_PAGE_BYTES || usedBytes > MOST_CONVERTED_BYTES) return;
  try {
    db.exec(`PRAGMA journal_mode = DELETE; PRAGMA page_size = ${LOG_PAGE_BYTES}; VACUUM`);
  } catch {
    // Large pages only cost more. If the file is damaged or the disk fails, the next statements report it.
  }
  db.exec('PRAGMA journal_mode = WAL');
}
