import type { DatabaseSync } from 'node:sqlite';
import { formatInfoHash, INFO_HASH_BYTES } from '../../bittorrent/info-hash.ts';
import { formatIpv4, formatIpv6 } from '../../net/address.ts';
import { freeBuffer } from '../../runtime/free-buffer.ts';
import {
  ADDRESS_BYTES_4,
  ADDRESS_BYTES_6,
  ADMISSION_ALLOW,
  ADMISSION_DENY,
  BATCH_HEADER_BYTES,
  batchTime,
  FLAG_COMPLETED,
  FLAG_IPV6,
  OP_ADMISSION_ADD,
  OP_ADMISSION_MODE,
  OP_ADMISSION_REMOVE,
  OP_CONTENT,
  OP_DOWNLOADS,
  OP_EXPIRE,
  OP_FORGET,
  OP_PRIVATE,
  OP_SECRET,
  OP_SHARED,
  OP_STOP,
  OP_TOUCH,
  operationLength,
  PEER_ADDRESS,
  PEER_FLAGS,
  PEER_INFO_HASH,
  viewOf,
} from '../state/operations.ts';
import { PrivateWriter } from '../users/tables/private-writer.ts';
import { ipv4Locality, ipv4PeerId, ipv6Locality, ipv6PeerId } from './peer-id.ts';
import { SharingDates } from './sharing-dates.ts';
import { prepareWithBigInts } from './statement.ts';

/** Operations to sort and apply together. Further ones are applied in another round of the same transaction. */
export const MAX_OPERATIONS_PER_ROUND = 1 << 22;

/**
 * Applies batches of operations to the tables (operations.ts says what each operation means).
 *
 * Rows of many batches are written in the order of the b-trees instead of the order of the log. So each page is written once
 * instead of once for each row, which is several times as fast. The result is the same: operations on one peer of one content
 * stay in the order of the log, and so do all operations on a content that is forgotten or imported in between. All others commute.
 *
 * The caller opens the transaction.
 */
export class DatabaseWriter {
  readonly #statements: Statements;
  readonly #dates: SharingDates;
  readonly #private: PrivateWriter;
  readonly #maxOperations: number;
  /** The operations of a round by sequence number: batch, offset in it, and number of rows added to CONTENTS (-1, 0 or 1). */
  #batchOf = new Uint32Array();
  #atOf = new Uint32Array();
  #rowsOf = new Int8Array();
  /** IDs of IPv6 peers by sequence number. Each one costs a SHA-256, and both passes use it. */
  #ipv6IdOf = new BigInt64Array();
  /**
   * Sort keys: the value to sort by, times MAX_OPERATIONS_PER_ROUND, plus the sequence number. Exact, since it has 31 + 22
   * bits.
   */
  #keys = new Float64Array();
  #batches: readonly Uint8Array[] = [];
  #views: DataView[] = [];
  /** Cluster time of each batch, seconds. */
  #seen: number[] = [];
  /** Operations in this round. */
  #count = 0;
  /** Operations on peers and contents, which are sorted. */
  #sortable = 0;
  readonly #swarm = new CurrentSwarm();

  /** @param maxOperations of a round, at most MAX_OPERATIONS_PER_ROUND */
  constructor(db: DatabaseSync, maxOperations = MAX_OPERATIONS_PER_ROUND) {
    this.#maxOperations = maxOperations;
    this.#statements = prepare(db);
    this.#dates = new SharingDates(db);
    this.#private = new PrivateWriter(db);
  }

  /** True once it has written to the tables of a private tracker. */
  get writesTotals(): boolean {
    return this.#private.isInUse;
  }

  /**
   * @returns cluster time of the last batch, milliseconds; undefined without batches
   * @throws {BatchError} if a newer program wrote the batch
   */
  apply(batches: readonly Uint8Array[]): number | undefined {
    this.#count = 0;
    this.#sortable = 0;
    this.#batches = batches;
    const bytes = batches.reduce((sum, batch) => sum + batch.length, 0);
    this.#allocate(Math.min(Math.ceil(bytes / SHORTEST_OPERATION_BYTES), this.#maxOperations));
    this.#views = batches.map(viewOf);
    let time: number | undefined;
    this.#seen = batches.map((batch, i) => {
      time = batchTime(batch, this.#views[i]);
      return Math.floor(time / 1000);
    });
    for (let number = 0; number < batches.length; number++) {
      const batch = batches[number];
      for (let at = BATCH_HEADER_BYTES; at < batch.length; ) {
        const length = operationLength(batch, at);
        this.#add(batch, number, at);
        if (this.#count === this.#maxOperations) this.#finishRound();
        at += length;
      }
    }
    this.#finishRound();
    this.#private.finish();
    this.#batches = [];
    this.#views = [];
    this.#allocate(0);
    return time;
  }

  /** Replaces the arrays of a round. */
  #allocate(operations: number): void {
    for (const { buffer } of [this.#batchOf, this.#atOf, this.#rowsOf, this.#ipv6IdOf, this.#keys]) {
      freeBuffer(new Uint8Array(buffer));
    }
    this.#batchOf = new Uint32Array(operations);
    this.#atOf = new Uint32Array(operations);
    this.#rowsOf = new Int8Array(operations);
    this.#ipv6IdOf = new BigInt64Array(operations);
    this.#keys = new Float64Array(operations);
  }

  #add(batch: Uint8Array, number: number, at: number): void {
    const hashAt = infoHashAt(batch, at);
    if (hashAt < 0) {
      this.#applySetting(batch, at);
      return;
    }
    const sequence = this.#count++;
    this.#batchOf[sequence] = number;
    this.#atOf[sequence] = at;
    this.#rowsOf[sequence] = 0;
    if (batch[at] <= OP_EXPIRE && batch[at + PEER_FLAGS] & FLAG_IPV6) {
      this.#ipv6IdOf[sequence] = ipv6PeerId(batch, at + PEER_ADDRESS);
    }
    this.#keys[this.#sortable++] = prefix(batch, hashAt) * MAX_OPERATIONS_PER_ROUND + sequence;
  }

  #finishRound(): void {
    if (this.#count === 0) return;
    const keys = this.#keys.subarray(0, this.#sortable).sort();
    for (let from = 0, to = 0; from < keys.length; from = to) {
      const swarm = Math.floor(keys[from] / MAX_OPERATIONS_PER_ROUND);
      let keepsOrder = false;
      for (to = from; to < keys.length && Math.floor(keys[to] / MAX_OPERATIONS_PER_ROUND) === swarm; to++) {
        const sequence = keys[to] % MAX_OPERATIONS_PER_ROUND;
        const code = this.#batches[this.#batchOf[sequence]][this.#atOf[sequence]];
        keepsOrder ||= code === OP_FORGET || code === OP_DOWNLOADS;
      }
      const run = keys.subarray(from, to);
      if (run.length > SMALL_SWARM && !keepsOrder) this.#sortByPeer(run);
      for (let i = 0; i < run.length; i++) this.#applyToSwarm(run[i] % MAX_OPERATIONS_PER_ROUND);
    }
    this.#leaveSwarm();
    this.#writePeers();
    this.#count = 0;
    this.#sortable = 0;
  }

  /** Sorts the operations on one large swarm by peer, because its rows fill many pages. */
  #sortByPeer(run: Float64Array): void {
    for (let i = 0; i < run.length; i++) run[i] = this.#peerKey(run[i] % MAX_OPERATIONS_PER_ROUND);
    run.sort();
  }

  #peerKey(sequence: number): number {
    const batch = this.#batches[this.#batchOf[sequence]];
    const at = this.#atOf[sequence];
    if (batch[at] > OP_EXPIRE) return sequence;
    const ipv6 = batch[at + PEER_FLAGS] & FLAG_IPV6;
    const locality = ipv6 ? ipv6Locality(this.#ipv6IdOf[sequence]) : ipv4Locality(batch, at + PEER_ADDRESS);
    return Math.floor(locality / 4) * MAX_OPERATIONS_PER_ROUND + sequence;
  }

  #applyToSwarm(sequence: number): void {
    const number = this.#batchOf[sequence];
    const batch = this.#batches[number];
    const at = this.#atOf[sequence];
    const hashAt = infoHashAt(batch, at);
    if (!this.#swarm.is(batch, hashAt)) {
      this.#leaveSwarm();
      this.#swarm.enter(batch, hashAt);
    }
    switch (batch[at]) {
      case OP_CONTENT:
        this.#nameContent(batch, at, this.#views[number]);
        break;
      case OP_FORGET:
        this.#leaveSwarm();
        this.#statements.forget.run(this.#swarm.sha1, this.#swarm.sha1);
        this.#dates.forget(this.#swarm.sha1);
        break;
      case OP_DOWNLOADS:
        this.#leaveSwarm();
        this.#statements.downloads.run(this.#swarm.sha1, this.#views[number].getUint32(at + 21, true));
        break;
      case OP_SHARED:
        this.#dates.apply(this.#swarm.sha1, batch, at, this.#views[number], this.#seen[number]);
        break;
      default:
        this.#rowsOf[sequence] = this.#applyToPeer(sequence, batch, at, this.#views[number], this.#seen[number]);
    }
  }

  /** Returns the rows added to CONTENTS: -1, 0 or 1. */
  #applyToPeer(sequence: number, batch: Uint8Array, at: number, view: DataView, seen: number): number {
    const { insert, update, touch, remove, expire, left: selectLeft, open } = this.#statements;
    const swarm = this.#swarm;
    const flags = batch[at + PEER_FLAGS];
    const ipv6 = (flags & FLAG_IPV6) !== 0;
    const id = ipv6 ? this.#ipv6IdOf[sequence] : ipv4PeerId(batch, at + PEER_ADDRESS);
    const fieldAt = at + PEER_ADDRESS + (ipv6 ? ADDRESS_BYTES_6 : ADDRESS_BYTES_4);
    switch (batch[at]) {
      case OP_STOP:
        return remove.run(swarm.sha1, id).changes === 0n ? 0 : -1;
      case OP_EXPIRE:
        return expire.run(swarm.sha1, id, view.getUint32(fieldAt, true)).changes === 0n ? 0 : -1;
      case OP_TOUCH:
        touch.run(storedLeft(view.getFloat64(fieldAt, true)), seen, swarm.sha1, id);
        return 0;
    }
    if (!swarm.isOpen) {
      open.run(swarm.sha1);
      swarm.isOpen = true;
    }
    const left = storedLeft(view.getFloat64(fieldAt, true));
    if (left === 0 && flags & FLAG_COMPLETED) {
      const before = selectLeft.get(swarm.sha1, id) as { left: bigint } | undefined;
      if (before?.left !== 0n) swarm.completed++;
    }
    if (insert.run(swarm.sha1, id, left, seen).changes === 1n) return 1;
    update.run(left, seen, swarm.sha1, id);
    return 0;
  }

  #nameContent(batch: Uint8Array, at: number, view: DataView): void {
    const nameBytes = batch[at + 29];
    const size = view.getFloat64(at + 21, true);
    this.#statements.name.run(this.#swarm.sha1, batch.subarray(at + 30, at + 30 + nameBytes), size);
  }

  #leaveSwarm(): void {
    const swarm = this.#swarm;
    if (swarm.completed > 0) this.#statements.completed.run(swarm.completed, swarm.sha1);
    swarm.completed = 0;
    swarm.isOpen = false;
  }

  /** Updates PEER_INFO after rows of CONTENTS were added and removed, in the order of the IDs. */
  #writePeers(): void {
    let changed = 0;
    for (let sequence = 0; sequence < this.#count; sequence++) {
      if (this.#rowsOf[sequence] !== 0) this.#keys[changed++] = this.#peerKey(sequence);
    }
    const keys = this.#keys.subarray(0, changed).sort();
    const { addPeer, dropPeer, losePeer } = this.#statements;
    for (let i = 0; i < keys.length; i++) {
      const sequence = keys[i] % MAX_OPERATIONS_PER_ROUND;
      const batch = this.#batches[this.#batchOf[sequence]];
      const flagsAt = this.#atOf[sequence] + PEER_FLAGS;
      const ipv6 = (batch[flagsAt] & FLAG_IPV6) !== 0;
      const at = this.#atOf[sequence] + PEER_ADDRESS;
      const id = ipv6 ? this.#ipv6IdOf[sequence] : ipv4PeerId(batch, at);
      if (this.#rowsOf[sequence] > 0) {
        const portAt = at + (ipv6 ? ADDRESS_BYTES_6 : ADDRESS_BYTES_4) - 2;
        const host = ipv6 ? formatIpv6(batch, at) : formatIpv4(batch, at);
        addPeer.run(id, host, (batch[portAt] << 8) | batch[portAt + 1]);
      } else if (dropPeer.run(id).changes === 0n) losePeer.run(id);
    }
  }

  /** Applies an operation that belongs to no swarm immediately, since it commutes with all operations on swarms. */
  #applySetting(batch: Uint8Array, at: number): void {
    switch (batch[at]) {
      case OP_ADMISSION_MODE:
        this.#statements.mode.run(batch[at + 1]);
        break;
      case OP_ADMISSION_ADD:
        this.#statements.list.run(listOf(batch, at), formatInfoHash(batch, at + 2));
        break;
      case OP_ADMISSION_REMOVE:
        this.#statements.unlist.run(listOf(batch, at), formatInfoHash(batch, at + 2));
        break;
      case OP_PRIVATE:
        this.#private.add(batch, at);
        break;
      case OP_SECRET:
        this.#statements.secret.run(batch.subarray(at + 1, at + 17));
        break;
    }
  }
}

/** Of those on a swarm: FORGET. */
const SHORTEST_OPERATION_BYTES = 1 + INFO_HASH_BYTES;

/** Up to this many operations on a swarm are not sorted by peer, since they touch only a few pages. */
const SMALL_SWARM = 64;

/** The swarm whose operations are being applied, with the work that is done once for all of them. */
class CurrentSwarm {
  sha1 = '';
  /** Whether its row in SWARM is known to exist. */
  isOpen = false;
  /** Completed downloads that are not written yet. */
  completed = 0;
  readonly #infoHash = new Uint8Array(INFO_HASH_BYTES);

  is(batch: Uint8Array, hashAt: number): boolean {
    if (this.sha1 === '') return false;
    for (let i = 0; i < INFO_HASH_BYTES; i++) if (this.#infoHash[i] !== batch[hashAt + i]) return false;
    return true;
  }

  enter(batch: Uint8Array, hashAt: number): void {
    for (let i = 0; i < INFO_HASH_BYTES; i++) this.#infoHash[i] = batch[hashAt + i];
    this.sha1 = formatInfoHash(this.#infoHash);
  }
}

type Statements = ReturnType<typeof prepare>;

function prepare(db: DatabaseSync) {
  const sql = (text: string) => prepareWithBigInts(db, text);
  return {
    insert: sql('INSERT OR IGNORE INTO CONTENTS (sha1, peer_id, "left", last_seen) VALUES (?, ?, ?, ?)'),
    update: sql('UPDATE CONTENTS SET "left" = ?, last_seen = ? WHERE sha1 = ? AND peer_id = ?'),
    // A touch never turns a leecher into a seeder; only an announce does.
    touch: sql(
      `UPDATE CONTENTS SET "left" = iif((?1 = 0) = ("left" = 0), ?1, "left"), last_seen = ?2 WHERE sha1 = ?3 AND peer_id = ?4`,
    ),
    remove: sql('DELETE FROM CONTENTS WHERE sha1 = ? AND peer_id = ?'),
    expire: sql('DELETE FROM CONTENTS WHERE sha1 = ? AND peer_id = ? AND last_seen <= ?'),
    left: sql('SELECT "left" FROM CONTENTS WHERE sha1 = ? AND peer_id = ?'),
    open: sql('INSERT OR IGNORE INTO SWARM (sha1, completed) VALUES (?, 0)'),
    completed: sql('UPDATE SWARM SET completed = completed + ? WHERE sha1 = ?'),
    downloads: sql(
      `INSERT INTO SWARM (sha1, completed) VALUES (?, ?)
       ON CONFLICT (sha1) DO UPDATE SET completed = excluded.completed WHERE completed < excluded.completed`,
    ),
    // The cast keeps the original bytes, even if they are not valid UTF-8.
    name: sql(
      `INSERT INTO SWARM (sha1, name, size, completed) VALUES (?, CAST(? AS TEXT), ?, 0)
       ON CONFLICT (sha1) DO UPDATE SET name = excluded.name, size = excluded.size WHERE name IS NULL`,
    ),
    forget: sql('DELETE FROM SWARM WHERE sha1 = ? AND NOT EXISTS (SELECT 1 FROM CONTENTS WHERE sha1 = ?)'),
    addPeer: sql(
      `INSERT INTO PEER_INFO (id, host, port, contents) VALUES (?, ?, ?, 1)
       ON CONFLICT (id) DO UPDATE SET contents = contents + 1`,
    ),
    dropPeer: sql('DELETE FROM PEER_INFO WHERE id = ? AND contents = 1'),
    losePeer: sql('UPDATE PEER_INFO SET contents = contents - 1 WHERE id = ?'),
    mode: sql('UPDATE META SET admission_mode = ?'),
    secret: sql('UPDATE META SET secret = ?'),
    list: sql('INSERT OR IGNORE INTO ADMISSION (list, sha1) VALUES (?, ?)'),
    unlist: sql('DELETE FROM ADMISSION WHERE list = ? AND sha1 = ?'),
  };
}

/** The offset of the info-hash in an operation on a swarm; -1 for other operations. */
function infoHashAt(batch: Uint8Array, at: number): number {
  const code = batch[at];
  if (code <= OP_EXPIRE) return at + PEER_INFO_HASH;
  return code <= OP_FORGET || code === OP_SHARED || code === OP_DOWNLOADS ? at + 1 : -1;
}

/** Returns the first 31 bits of an info-hash. */
function prefix(bytes: Uint8Array, at: number): number {
  return ((bytes[at] << 24) | (bytes[at + 1] << 16) | (bytes[at + 2] << 8) | bytes[at + 3]) >>> 1;
}

/** Converts `left` for its column, where 0 must mean a seeder. */
function storedLeft(left: number): number {
  if (left === 0) return 0;
  return left > 0 ? Math.min(Math.ceil(left), Number.MAX_SAFE_INTEGER) : Number.MAX_SAFE_INTEGER;
}

function listOf(batch: Uint8Array, at: number): number {
  return batch[at + 1] === ADMISSION_DENY ? ADMISSION_DENY : ADMISSION_ALLOW;
}
