// Finds the received item that contains a path, in the database of the user's background peer.

import { join, sep } from 'node:path';
import { PEER_FILE } from './database-format.ts';
import { Statements } from './statements.ts';
import { readOtherDatabase } from './stored-downloads.ts';
import { PatchedBlobs, type StoredBlob } from './versions/patched-blobs.ts';

export interface StoredReceipts {
  readonly folder: string;
  readonly name: string;
  /** `EntryRecord.receipts` as JSON. */
  readonly receipts: string;
}

/** Returns the entries that have receipts, and that have the name of any part of a path. */
export function storedReceipts(dataFolder: string, path: string): StoredReceipts[] {
  const names = JSON.stringify(path.split(sep));
  const sql = `SELECT folder, name, state -> 'receipts' AS receipts FROM ENTRY
    WHERE name IN (SELECT value FROM json_each(?)) AND receipts IS NOT NULL`;
  return readOtherDatabase(dataFolder, (db) => db.prepare(sql).all(names)) as unknown as StoredReceipts[];
}

/** Returns undefined unless the database has both. */
export function storedVersion(
  dataFolder: string,
  sha1: string,
): { metainfo: Uint8Array; manifest: Uint8Array } | undefined {
  return readOtherDatabase(dataFolder, (db) => {
    const sql = new Statements(join(dataFolder, PEER_FILE), db, () => {});
    const blobs = new PatchedBlobs(sql);
    const read = (query: string) => sql.all<StoredBlob>(query, sha1).map((row) => blobs.unpack(row))[0];
    const metainfo = read(
      'SELECT metainfo AS bytes, torrent_base AS base FROM CONTENT JOIN TORRENT USING (sha1) WHERE sha1 = ?',
    );
    const manifest = read(
      'SELECT manifest AS bytes, manifest_base AS base FROM CONTENT JOIN MANIFEST USING (sha1) WHERE sha1 = ?',
    );
    return metainfo && manifest ? [{ metainfo, manifest }] : [];
  })[0];
}
