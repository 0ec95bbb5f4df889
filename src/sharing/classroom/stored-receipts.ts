// Finds the received item that contains a path, in the database of the user's background peer.

import { join, sep } from 'node:path';
import { PEER_FILE } from '../../peer/base/peer-file.ts';
import { TOP_FOLDER } from '../../peer/store/base/made-record.ts';
import { FileEntries } from '../../peer/store/database/file-entries.ts';
import { PatchedBlobs, type StoredBlob } from '../../peer/store/database/patched-blobs.ts';
import { Statements } from '../../peer/store/database/statements.ts';
import { readOtherDatabase } from '../../peer/store/database/stored-downloads.ts';

export interface StoredReceipts {
  readonly folder: string;
  readonly name: string;
  /** `EntryRecord.receipts` as JSON. */
  readonly receipts: string;
}

export interface StoredVersion {
  readonly metainfo: Uint8Array;
  readonly manifest: Uint8Array;
}

/** Returns the entries that have receipts, and that have the name of any part of a path. */
export function storedReceipts(dataFolder: string, path: string): StoredReceipts[] {
  const names = JSON.stringify(path.split(sep));
  const sql = `SELECT folder, name, state -> 'receipts' AS receipts FROM ENTRY
    WHERE name IN (SELECT value FROM json_each(?)) AND receipts IS NOT NULL`;
  return readOtherDatabase(dataFolder, (db) => db.prepare(sql).all(names)) as unknown as StoredReceipts[];
}

/** Returns undefined unless the database has both. */
export function storedVersion(dataFolder: string, sha1: string): StoredVersion | undefined {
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

/** Returns whether the folder of a download was new or empty. Only then can the peer have put hidden files there. */
export function hasCreatedFolder(dataFolder: string, sha1: string): boolean {
  const records = readOtherDatabase(dataFolder, (db) => {
    const sql = new Statements(join(dataFolder, PEER_FILE), db, () => {});
    const owner = sql.value<string>('SELECT owner FROM CONTENT WHERE sha1 = ?', sha1) ?? sha1;
    return [new FileEntries(sql, 'MADE').reader({ owner, slots: undefined })(TOP_FOLDER)];
  });
  return records[0] !== undefined;
}
