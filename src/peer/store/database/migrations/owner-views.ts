import type { DatabaseSync } from 'node:sqlite';

/** Lets a read-only connection see CONTENT and MADE with today's column `owner`. Up to release 0.4.0, that was the sha1. */
export function viewWithOwners(db: DatabaseSync): void {
  if (db.prepare("SELECT 1 FROM pragma_table_info('CONTENT') WHERE name = 'owner'").get()) return;
  db.exec(`PRAGMA temp_store = MEMORY;
    CREATE TEMP VIEW CONTENT AS SELECT sha1 AS owner, * FROM main.CONTENT;
    CREATE TEMP VIEW MADE AS SELECT sha1 AS owner, * FROM main.MADE;`);
}
