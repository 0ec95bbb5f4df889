import { DatabaseSync } from 'node:sqlite';
import { pathToFileURL } from 'node:url';
import { formatInfoHash, parseInfoHash } from '../../../bittorrent/info-hash.ts';
import { storageError } from '../../../runtime/files/sqlite-file.ts';
import {
  ADMISSION_ALLOW,
  ADMISSION_DENY,
  ADMISSION_PUBLISHED,
  BATCH_HEADER_BYTES,
  draftPartAt,
  OP_ADMISSION_ADD,
  OP_ADMISSION_MODE,
  OP_ADMISSION_REMOVE,
  OP_CATALOGUE,
  OP_DRAFT,
  operationLength,
} from '../../base/log/operations.ts';
import { completeTables } from '../migrations/complete-tables.ts';
import { prepareWithBigInts } from '../sql/statement.ts';
import { MAX_PREVIEW_ROWS } from './candidates.ts';
import { createNameIndex } from './contents-by-name.ts';
import { ContentsReader } from './contents-reader.ts';
import { DatabaseWriter, infoHashAt, prefix } from './database-writer.ts';
import { TABLES_FORMAT } from './schema.ts';
import { type IndexedBatch, visitOperations } from './visit-operations.ts';

// A preview shows a few contents as they will be once the backlog is written, without writing it. It copies their rows into a database in
// memory, and applies only their operations. The usual writer and reader do the work, so the answers are the same.

/**
 * Returns a reader that knows only these contents, or undefined if they have too many rows. Close it.
 * @param unwritten all batches that the tables at `path` lack, up to entry `through`
 * @throws {StorageError}
 */
export function openPreview(
  path: string,
  sha1s: ReadonlySet<string>,
  unwritten: readonly IndexedBatch[],
  through: bigint,
): ContentsReader | undefined {
  const batches = sha1s.size <= MAX_PREVIEW_ROWS && operationsOn(sha1s, unwritten);
  if (!batches) return undefined;
  const db = new DatabaseSync(':memory:');
  let reader: ContentsReader | undefined;
  try {
    db.exec(`PRAGMA temp_store = MEMORY; ${TABLES_FORMAT.schema}`);
    completeTables(db);
    createNameIndex(db);
    if (!copyRows(db, path, sha1s)) return undefined;
    db.exec('BEGIN');
    new DatabaseWriter(db).apply(batches);
    db.exec(`UPDATE META SET applied_index = ${through}; COMMIT`);
    reader = new ContentsReader(path, db, Number);
    return reader;
  } catch (error) {
    throw storageError(path, TABLES_FORMAT.what, error);
  } finally {
    if (reader === undefined) db.close();
  }
}

/** Returns false if there are too many. */
function copyRows(db: DatabaseSync, path: string, sha1s: ReadonlySet<string>): boolean {
  db.prepare('ATTACH ? AS stored').get(`${pathToFileURL(path).href}?mode=ro`);
  const wanted = JSON.stringify([...sha1s]);
  const copy = (table: string, rest = '') => {
    const rows = `SELECT * FROM stored.${table} WHERE sha1 IN (SELECT value FROM json_each(?)) ${rest}`;
    return prepareWithBigInts(db, `INSERT INTO main.${table} ${rows}`).run(wanted).changes;
  };
  if (copy('CONTENTS', `LIMIT ${MAX_PREVIEW_ROWS + 1}`) > MAX_PREVIEW_ROWS) return false;
  copy('SWARM');
  // Without the lists, SQLite could not use the key.
  copy('ADMISSION', `AND list IN (${ADMISSION_ALLOW}, ${ADMISSION_DENY}, ${ADMISSION_PUBLISHED})`);
  copy('SHARED');
  db.exec(`INSERT INTO main.PEER_INFO SELECT * FROM stored.PEER_INFO WHERE id IN (SELECT peer_id FROM main.CONTENTS);
    REPLACE INTO main.META SELECT * FROM stored.META;
    DETACH stored`);
  return true;
}

/** Returns the batches with only the operations that affect these contents, or undefined if there are too many. */
function operationsOn(sha1s: ReadonlySet<string>, unwritten: readonly IndexedBatch[]): Uint8Array[] | undefined {
  // Formatting every info hash would take most of the time.
  const prefixes = new Set([...sha1s].map((sha1) => prefix(parseInfoHash(sha1), 0)));
  const affects = (batch: Uint8Array, at: number) => {
    const code = batch[at];
    const hashAt = code === OP_ADMISSION_ADD || code === OP_ADMISSION_REMOVE ? at + 2 : infoHashAt(batch, at);
    if (hashAt < 0) return code === OP_ADMISSION_MODE;
    return prefixes.has(prefix(batch, hashAt)) && sha1s.has(formatInfoHash(batch, hashAt));
  };
  const parts = new Map<Uint8Array, Uint8Array[]>();
  let count = 0;
  visitOperations(unwritten, (batch, at) => {
    const needsAllTables = batch[at] === OP_CATALOGUE || (batch[at] === OP_DRAFT && draftPartAt(batch, at).isLast);
    if (needsAllTables) count = Number.POSITIVE_INFINITY;
    if (count > MAX_PREVIEW_ROWS || !affects(batch, at)) return;
    count++;
    if (!parts.has(batch)) parts.set(batch, [batch.subarray(0, BATCH_HEADER_BYTES)]);
    parts.get(batch)!.push(batch.subarray(at, at + operationLength(batch, at)));
  });
  return count > MAX_PREVIEW_ROWS ? undefined : [...parts.values()].map((each) => Buffer.concat(each));
}
