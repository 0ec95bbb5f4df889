import type { DatabaseSync } from 'node:sqlite';
import { IPV4_PEER_BYTES, IPV6_PEER_BYTES } from '../../../bittorrent/compact-peers.ts';
import { formatInfoHash, INFO_HASH_BYTES } from '../../../bittorrent/info-hash.ts';
import { IPV6_BYTES } from '../../../net/address.ts';
import { closeQuietly, corruption, openSqliteReader, storageError } from '../../../runtime/files/sqlite-file.ts';
import { ADMISSION_ALLOW, ADMISSION_DENY, type DraftPart } from '../../base/log/operations.ts';
import { HASH_WORDS } from '../../swarms/info-hash-index.ts';
import { JoinedColumn, joined } from '../sql/joined-column.ts';
import { readBlockedNetworks, readDraft } from './admission-tables.ts';
import { IPV4_ID_END } from './peer-id.ts';
import { TABLES_FORMAT } from './schema.ts';
import { readTakeovers } from './takeovers.ts';

/** All state that does not belong to a swarm. */
export interface TablesMeta {
  /** The last log entry in the tables. */
  readonly appliedIndex: bigint;
  /** Cluster time of that entry, milliseconds. */
  readonly clusterTimeMs: number;
  /** ADMISSION_OPEN, ADMISSION_ALLOW or ADMISSION_DENY. */
  readonly admissionMode: number;
  /** The key of connection IDs, 16 bytes; undefined until the cluster has one. */
  readonly secret: Uint8Array | undefined;
}

/**
 * Receives the tables, to load them into memory. Arrays are valid only during the call. Swarms and their peers both
 * come in the order of the info-hashes, which are given as five words.
 */
export interface TablesSink {
  /** Called first. */
  meta(meta: TablesMeta): void;
  takeovers(times: readonly number[]): void;
  /** Reads the tables of a private tracker itself, with pauses. */
  users?(db: DatabaseSync): Iterable<void>;
  /** The same for those of the catalogue. */
  catalogue?(db: DatabaseSync): Iterable<void>;
  admission(list: number, infoHash: Uint8Array): void;
  draft?(part: DraftPart): void;
  blockedNetwork?(network: string): void;
  /** @param name UTF-8; undefined if the content has no name */
  swarm(infoHash: Int32Array, completed: number, name: Uint8Array | undefined, size: number): void;
  /**
   * Peers of a swarm, after the call of `swarm` for it. A large swarm needs several calls.
   * @param addresses compact peers, 6 or 18 bytes each
   * @param lastSeen seconds of cluster time
   * @param seeders 1 for a seeder, 0 for a leecher
   */
  peers(
    infoHash: Int32Array,
    family: 4 | 6,
    count: number,
    addresses: Uint8Array,
    lastSeen: Uint32Array,
    seeders: Uint8Array,
  ): void;
}

/**
 * Reads a consistent state of all tables while another connection writes them.
 *
 * Fetching a row costs several times as much as reading it in SQLite. So SQLite joins each column of thousands of rows into one
 * value (joined-column.ts).
 * @throws {StorageError} if the file cannot be read or is damaged
 */
export function loadTables(path: string, sink: TablesSink): void {
  for (const _ of loadTablesInPages(path, sink));
}

/** The same, but with a pause after each page, which takes about ten milliseconds. All pages show the state at the start. */
export function* loadTablesInPages(path: string, sink: TablesSink): Generator<void, void> {
  const db = openSqliteReader(path, TABLES_FORMAT);
  try {
    // IPv6 peers are looked up one by one all over the table. Without mmap, copying its pages takes a third of the time.
    db.exec(`PRAGMA mmap_size = ${MAPPED_BYTES}`);
    db.exec('BEGIN');
    sink.meta(readMeta(db));
    sink.takeovers(readTakeovers(db));
    yield* sink.users?.(db) ?? [];
    yield* sink.catalogue?.(db) ?? [];
    yield* loadList(db, ADMISSION_ALLOW, sink);
    yield* loadList(db, ADMISSION_DENY, sink);
    for (const part of readDraft(db)) sink.draft?.(part);
    for (const network of readBlockedNetworks(db)) sink.blockedNetwork?.(network);
    yield* loadSwarms(db, sink);
    yield* loadPeers(db, sink);
    db.exec('COMMIT');
  } catch (error) {
    // Pass on errors of the sink unchanged.
    if (error instanceof Error && 'errcode' in error) throw storageError(path, TABLES_FORMAT.what, error);
    throw error;
  } finally {
    closeQuietly(db);
  }
}

export function readMeta(db: DatabaseSync): TablesMeta {
  const row = db.prepare('SELECT applied_index, cluster_time, admission_mode, secret FROM META').get() as {
    applied_index: number;
    cluster_time: number;
    admission_mode: number;
    secret: Uint8Array | null;
  };
  return {
    appliedIndex: BigInt(row.applied_index),
    clusterTimeMs: row.cluster_time,
    admissionMode: row.admission_mode,
    secret: row.secret ?? undefined,
  };
}

/** At most this much of the file is mapped; the rest is read as usual. */
const MAPPED_BYTES = 1 << 30;
/** Rows to read in one step. */
const PAGE_ROWS = 1 << 13;

function* loadList(db: DatabaseSync, list: number, sink: TablesSink): Generator<void, void> {
  const statement = db.prepare(
    `SELECT count(*), ${JOINED_HASHES}
     FROM (SELECT sha1 FROM ADMISSION WHERE list = ${list} AND sha1 > ? ORDER BY sha1 LIMIT ${PAGE_ROWS})`,
  );
  statement.setReturnArrays(true);
  const infoHash = new Int32Array(HASH_WORDS);
  const bytes = new Uint8Array(infoHash.buffer);
  for (let after = ''; ; after = sha1Of(infoHash)) {
    const [count, column] = statement.get(after) as unknown as Page;
    const hashes = checkedHashes(column, count);
    for (let row = 0; row < count; row++) {
      takeHash(hashes, row, infoHash);
      sink.admission(list, bytes);
    }
    if (count < PAGE_ROWS) return;
    yield;
  }
}

function* loadSwarms(db: DatabaseSync, sink: TablesSink): Generator<void, void> {
  const statement = db.prepare(
    `SELECT count(*), ${JOINED_HASHES}, ${joined('2 * completed + (name IS NOT NULL)')},
       CAST(group_concat(name, '') FILTER (WHERE name IS NOT NULL) AS BLOB),
       ${joined(`octet_length(name) || ',' || ${EXACT_SIZE}`, 'name IS NOT NULL')}
     FROM (SELECT sha1, completed, name, size FROM SWARM WHERE sha1 > ? ORDER BY sha1 LIMIT ${PAGE_ROWS})`,
  );
  statement.setReturnArrays(true);
  const infoHash = new Int32Array(HASH_WORDS);
  for (let rows = PAGE_ROWS, after = ''; rows === PAGE_ROWS; after = sha1Of(infoHash)) {
    const [count, ...columns] = statement.get(after) as unknown as Page;
    rows = count;
    const hashes = checkedHashes(columns[0], count);
    const states = new JoinedColumn(columns[1]);
    const names = columns[2] ?? new Uint8Array();
    const lengthsAndSizes = new JoinedColumn(columns[3]);
    for (let row = 0, nameAt = 0; row < count; row++) {
      takeHash(hashes, row, infoHash);
      const state = states.number();
      const name = state & 1 ? names.subarray(nameAt, nameAt + lengthsAndSizes.number()) : undefined;
      nameAt += name?.length ?? 0;
      sink.swarm(infoHash, Math.floor(state / 2), name, name ? lengthsAndSizes.number() : Number.NaN);
    }
    yield;
  }
}

/** The ID of an IPv4 peer is its address. That of an IPv6 peer needs a lookup. */
function* loadPeers(db: DatabaseSync, sink: TablesSink): Generator<void, void> {
  const endpoint = `(SELECT host || ',' || port FROM PEER_INFO WHERE id = peer_id)`;
  const statement = db.prepare(
    `SELECT count(*), ${JOINED_HASHES}, ${joined('peer_id')}, ${joined('state')},
       ${joined(endpoint, `peer_id >= ${IPV4_ID_END}`)}
     FROM (SELECT sha1, peer_id, 2 * last_seen + ("left" = 0) AS state FROM CONTENTS
           WHERE (sha1, peer_id) > (?, ?) ORDER BY sha1, peer_id LIMIT ${PAGE_ROWS})`,
  );
  statement.setReturnArrays(true);
  const infoHash = new Int32Array(HASH_WORDS);
  const addresses = new Uint8Array(PAGE_ROWS * IPV6_PEER_BYTES);
  const lastSeen = new Uint32Array(PAGE_ROWS);
  const seeders = new Uint8Array(PAGE_ROWS);
  let after: [string, bigint] = ['', 0n];
  for (;;) {
    const [count, ...columns] = statement.get(...after) as unknown as Page;
    const hashes = checkedHashes(columns[0], count);
    const [ids, states, endpoints] = [1, 2, 3].map((column) => new JoinedColumn(columns[column]));
    // The peers that were read since the last call of the sink.
    let peers = 0;
    let family: 4 | 6 = 4;
    for (let row = 0; row < count; row++) {
      const id = ids.number();
      const ownFamily = id < IPV4_ID_END ? 4 : 6;
      if (peers > 0 && (ownFamily !== family || !isHash(hashes, row, infoHash))) {
        sink.peers(infoHash, family, peers, addresses, lastSeen, seeders);
        peers = 0;
      }
      if (peers === 0) takeHash(hashes, row, infoHash);
      family = ownFamily;
      if (family === 4) writeIpv4Peer(id, addresses, peers * IPV4_PEER_BYTES);
      else writeIpv6Peer(endpoints, addresses, peers * IPV6_PEER_BYTES);
      const state = states.number();
      lastSeen[peers] = state / 2;
      seeders[peers++] = state & 1;
    }
    if (peers > 0) sink.peers(infoHash, family, peers, addresses, lastSeen, seeders);
    if (count < PAGE_ROWS) return;
    after = [sha1Of(infoHash), BigInt(ids.last)];
    yield;
  }
}

/** The number of rows, and their joined columns. */
type Page = [number, ...(Uint8Array | null)[]];

/** NULL if a sha1 is not hexadecimal. */
const JOINED_HASHES = `unhex(group_concat(sha1, ''))`;

/** Sizes are float64 in the log. SQLite keeps one as a REAL if it is no 64-bit integer, and by default prints only 15 digits of it. */
const EXACT_SIZE = `iif(typeof(size) = 'real', format('%!.20e', size), ifnull(size, 'NaN'))`;

function checkedHashes(column: Uint8Array | null, count: number): Int32Array {
  const hashes = column ?? new Uint8Array();
  if (hashes.length !== count * INFO_HASH_BYTES) throw corruption('a sha1 is not 40 hexadecimal digits');
  return new Int32Array(hashes.buffer, hashes.byteOffset, count * HASH_WORDS);
}

function takeHash(hashes: Int32Array, row: number, infoHash: Int32Array): void {
  for (let word = 0; word < HASH_WORDS; word++) infoHash[word] = hashes[row * HASH_WORDS + word];
}

function isHash(hashes: Int32Array, row: number, infoHash: Int32Array): boolean {
  for (let word = 0; word < HASH_WORDS; word++) if (infoHash[word] !== hashes[row * HASH_WORDS + word]) return false;
  return true;
}

function sha1Of(infoHash: Int32Array): string {
  return formatInfoHash(new Uint8Array(infoHash.buffer));
}

function writeIpv4Peer(id: number, out: Uint8Array, at: number): void {
  const host = Math.floor(id / 0x1_0000);
  out[at] = host >>> 24;
  out[at + 1] = host >>> 16;
  out[at + 2] = host >>> 8;
  out[at + 3] = host;
  writePort(id - host * 0x1_0000, out, at + 4);
}

function writeIpv6Peer(endpoints: JoinedColumn, out: Uint8Array, at: number): void {
  readIpv6(endpoints.text(), out.subarray(at, at + IPV6_BYTES));
  writePort(endpoints.number(), out, at + IPV6_BYTES);
}

function writePort(port: number, out: Uint8Array, at: number): void {
  out[at] = port >>> 8;
  out[at + 1] = port;
}

/**
 * Parses the output of `formatIpv6`. `parseIp` accepts more forms, and for a million peers it takes as long as the query. It
 * also turns a mapped address into IPv4, while the peer must stay an IPv6 peer here.
 */
function readIpv6(host: string, out: Uint8Array): void {
  if (host.startsWith('::ffff:') && host.includes('.')) {
    out.fill(0, 0, 10).fill(0xff, 10, 12);
    for (const [i, byte] of host.slice('::ffff:'.length).split('.').entries()) out[12 + i] = Number(byte);
    return;
  }
  const groups = host.split(':');
  // Empty groups come from `::`, which replaces the missing zero groups.
  let present = 0;
  for (const group of groups) if (group !== '') present++;
  out.fill(0);
  let at = 0;
  let gap = IPV6_BYTES - 2 * present;
  for (const group of groups) {
    if (group === '') {
      at += gap;
      gap = 0;
      continue;
    }
    const value = Number.parseInt(group, 16);
    out[at++] = value >>> 8;
    out[at++] = value;
  }
}
