import type { DatabaseSync } from 'node:sqlite';
import { formatInfoHash, INFO_HASH_BYTES } from '../../../bittorrent/info-hash.ts';
import { formatIpv4, formatIpv6 } from '../../../net/address.ts';
import { freeBuffer } from '../../../runtime/free-buffer.ts';
import { cutoffAt, OP_EXPIRE } from '../../base/log/old-operations.ts';
import {
  ADDRESS_BYTES_4,
  ADDRESS_BYTES_6,
  BATCH_HEADER_BYTES,
  batchTime,
  draftPartAt,
  FLAG_COMPLETED,
  FLAG_FINISHED,
  FLAG_IPV6,
  isOnPeer,
  networkAt,
  OP_CATALOGUE,
  OP_CONTENT,
  OP_DOWNLOADS,
  OP_DRAFT,
  OP_FORGET,
  OP_NETWORK,
  OP_PRIVATE,
  OP_SECRET,
  OP_SHARED,
  OP_STOP,
  OP_TAKEOVERS,
  OP_TOUCH,
  operationLength,
  PEER_ADDRESS,
  PEER_FLAGS,
  PEER_INFO_HASH,
  takeoversAt,
  viewOf,
} from '../../base/log/operations.ts';
import { CatalogueWriter } from '../catalogue/catalogue-writer.ts';
import { PrivateWriter } from '../users/private-writer.ts';
import { AdmissionWriter } from './admission-tables.ts';
import { idHead, idTail, ipv4PeerId, ipv6PeerId, type PeerId } from './peer-id.ts';
import { SharingDates } from './sharing-dates.ts';
import { endOfRun, SEQUENCES, sequenceOf, sortBy, sortKey, sortValue } from './sort-keys.ts';
import { writeTakeovers } from './takeovers.ts';
import { prepareWriting, type WriterStatements } from './writer-statements.ts';

/**
 * Applies batches of operations to the tables (operations.ts says what each operation means).
 *
 * Rows of many batches are written in the order of the b-trees instead of the order of the log. So each page is written once
 * instead of once for each row, which is several times as fast. The result is the same: operations on one peer of one content
 * stay in the order of the log, and so do all operations on a content that is forgotten or imported in between. All others commute,
 * except those of the catalogue, which end a round.
 *
 * The caller opens the transaction.
 *
 * The cost is in the pages that are read, written and checkpointed. The calls into SQLite are about a seventh of it.
 */
export class DatabaseWriter {
  readonly #db: DatabaseSync;
  readonly #statements: WriterStatements;
  readonly #dates: SharingDates;
  readonly #admission: AdmissionWriter;
  readonly #private: PrivateWriter;
  readonly #catalogue: CatalogueWriter;
  readonly #maxOperations: number;
  /** The operations of a round by sequence number: batch, offset in it, and number of rows added to CONTENTS (-1, 0 or 1). */
  #batchOf = new Uint32Array();
  #atOf = new Uint32Array();
  #rowsOf = new Int8Array();
  /** IDs of IPv6 peers by sequence number. Each one costs a SHA-256, and both passes use it. */
  #ipv6IdOf = new BigInt64Array();
  /** See sort-keys.ts. */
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

  /** @param maxOperations to sort together, at most SEQUENCES. Further ones are applied in another round of the same transaction */
  constructor(db: DatabaseSync, maxOperations = SEQUENCES) {
    this.#db = db;
    this.#maxOperations = maxOperations;
    this.#statements = prepareWriting(db);
    this.#dates = new SharingDates(db);
    this.#admission = new AdmissionWriter(db);
    this.#private = new PrivateWriter(db);
    this.#catalogue = new CatalogueWriter(db);
  }

  /**
   * @returns cluster time of the last batch, milliseconds; undefined without batches
   * @throws {BatchError} if a newer program wrote the batch
   */
  apply(batches: readonly Uint8Array[]): number | undefined {
    for (const steps = this.applyInSteps(batches); ;) {
      const step = steps.next();
      if (step.done) return step.value;
    }
  }

  /** Does the same in short steps. Do not use this writer again if they are not all taken. */
  *applyInSteps(batches: readonly Uint8Array[]): Generator<void, number | undefined> {
    this.#count = 0;
    this.#sortable = 0;
    this.#batches = batches;
    this.#catalogue.begin();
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
      for (let at = BATCH_HEADER_BYTES; at < batch.length;) {
        const length = operationLength(batch, at);
        if (batch[at] === OP_CATALOGUE) yield* this.#finishRound();
        if (batch[at] === OP_DRAFT) yield* this.#admission.addPart(draftPartAt(batch, at));
        else this.#add(batch, number, at);
        if (this.#count === this.#maxOperations) yield* this.#finishRound();
        at += length;
      }
      if (number % STEP_BATCHES === 0) yield;
    }
    yield* this.#finishRound();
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
    if (isOnPeer(batch[at]) && batch[at + PEER_FLAGS] & FLAG_IPV6) {
      this.#ipv6IdOf[sequence] = ipv6PeerId(batch, at + PEER_ADDRESS);
    }
    this.#keys[this.#sortable++] = sortKey(prefix(batch, hashAt), sequence);
  }

  *#finishRound(): Generator<void, void> {
    if (this.#count === 0) return;
    const keys = this.#keys.subarray(0, this.#sortable).sort();
    for (let from = 0, to = 0; from < keys.length; from = to) {
      to = endOfRun(keys, from);
      if (to - from > SMALL_SWARM) this.#sortByPeer(keys.subarray(from, to));
      for (let i = from; i < to; i++) {
        this.#applyToSwarm(sequenceOf(keys[i]));
        if (i % STEP_ROWS === 0) yield;
      }
    }
    this.#leaveSwarm();
    yield* this.#writePeers();
    this.#count = 0;
    this.#sortable = 0;
  }

  /** Sorts the operations on one large swarm by peer, because its rows fill many pages. */
  #sortByPeer(run: Float64Array): void {
    const codeOf = (sequence: number) => this.#batches[this.#batchOf[sequence]][this.#atOf[sequence]];
    for (const key of run) {
      const code = codeOf(sequenceOf(key));
      if (code === OP_FORGET || code === OP_DOWNLOADS) return;
    }
    sortBy(run, (sequence) => (isOnPeer(codeOf(sequence)) ? idHead(this.#peerId(sequence)) : 0));
  }

  #peerId(sequence: number): PeerId {
    const batch = this.#batches[this.#batchOf[sequence]];
    const at = this.#atOf[sequence];
    return batch[at + PEER_FLAGS] & FLAG_IPV6 ? this.#ipv6IdOf[sequence] : ipv4PeerId(batch, at + PEER_ADDRESS);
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
        this.#statements.forget.run(this.#swarm.sha1);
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
    const { insert, update, touch, remove, expire, complete, open } = this.#statements;
    const swarm = this.#swarm;
    const flags = batch[at + PEER_FLAGS];
    const id = this.#peerId(sequence);
    const fieldAt = at + PEER_ADDRESS + (flags & FLAG_IPV6 ? ADDRESS_BYTES_6 : ADDRESS_BYTES_4);
    if (flags & FLAG_FINISHED && complete.run(seen, swarm.sha1, id).changes === 1n) swarm.completed++;
    switch (batch[at]) {
      case OP_STOP:
        return remove.run(swarm.sha1, id).changes === 0n ? 0 : -1;
      case OP_EXPIRE:
        return expire.run(swarm.sha1, id, cutoffAt(view, fieldAt)).changes === 0n ? 0 : -1;
      case OP_TOUCH:
        touch.run(storedLeft(view.getFloat64(fieldAt, true)), seen, swarm.sha1, id);
        return 0;
    }
    const left = storedLeft(view.getFloat64(fieldAt, true));
    const completes = left === 0 && (flags & FLAG_COMPLETED) !== 0;
    if (completes && complete.run(seen, swarm.sha1, id).changes === 1n) {
      swarm.completed++;
      return 0;
    }
    if (insert.run(swarm.sha1, id, left, seen).changes === 0n) {
      update.run(left, seen, swarm.sha1, id);
      return 0;
    }
    // Only a new row can be the first of its swarm.
    if (!swarm.isOpen) open.run(swarm.sha1);
    swarm.isOpen = true;
    if (completes) swarm.completed++;
    return 1;
  }

  #nameContent(batch: Uint8Array, at: number, view: DataView): void {
    const nameBytes = batch[at + 29];
    const size = view.getFloat64(at + 21, true);
    this.#statements.name.run(this.#swarm.sha1, batch.subarray(at + 30, at + 30 + nameBytes), size);
  }

  #leaveSwarm(): void {
    const swarm = this.#swarm;
    if (swarm.completed > 0) {
      this.#statements.completed.run(swarm.completed, swarm.sha1);
      this.#catalogue.count(swarm.sha1, swarm.completed);
    }
    swarm.completed = 0;
    swarm.isOpen = false;
  }

  /**
   * Updates PEER_INFO after rows of CONTENTS were added and removed, in the order of the IDs. Each peer is written once, and not at all
   * if it has left as many contents as it has joined.
   */
  *#writePeers(): Generator<void, void> {
    let changed = 0;
    for (let sequence = 0; sequence < this.#count; sequence++) {
      if (this.#rowsOf[sequence] !== 0) this.#keys[changed++] = sortKey(idHead(this.#peerId(sequence)), sequence);
    }
    const keys = this.#keys.subarray(0, changed).sort();
    for (let from = 0, to = 0; from < keys.length; from = to) {
      to = endOfRun(keys, from);
      if (to - from > 1) sortBy(keys.subarray(from, to), (sequence) => idTail(this.#peerId(sequence)));
      for (let i = from, rows = 0; i < to; i++) {
        if (i % STEP_ROWS === 0) yield;
        rows += this.#rowsOf[sequenceOf(keys[i])];
        if (i + 1 < to && sortValue(keys[i + 1]) === sortValue(keys[i])) continue;
        if (rows !== 0) this.#writePeer(sequenceOf(keys[i]), rows);
        rows = 0;
      }
    }
  }

  /** @param rows how many the peer of this operation has gained in CONTENTS; negative if it has lost some */
  #writePeer(sequence: number, rows: number): void {
    const { addPeer, dropPeer, losePeer } = this.#statements;
    const id = this.#peerId(sequence);
    if (rows < 0) {
      if (dropPeer.run(id, -rows).changes === 0n) losePeer.run(-rows, id);
      return;
    }
    const batch = this.#batches[this.#batchOf[sequence]];
    const at = this.#atOf[sequence] + PEER_ADDRESS;
    const ipv6 = typeof id === 'bigint';
    const portAt = at + (ipv6 ? ADDRESS_BYTES_6 : ADDRESS_BYTES_4) - 2;
    const host = ipv6 ? formatIpv6(batch, at) : formatIpv4(batch, at);
    addPeer.run(id, host, (batch[portAt] << 8) | batch[portAt + 1], rows);
  }

  /** Applies an operation that belongs to no swarm immediately. */
  #applySetting(batch: Uint8Array, at: number): void {
    switch (batch[at]) {
      case OP_CATALOGUE:
        this.#catalogue.apply(batch, at);
        break;
      case OP_NETWORK:
        this.#admission.setNetwork(networkAt(batch, at));
        break;
      case OP_PRIVATE:
        this.#private.add(batch, at);
        break;
      case OP_TAKEOVERS:
        writeTakeovers(this.#db, takeoversAt(batch, at));
        break;
      case OP_SECRET:
        this.#statements.secret.run(batch.subarray(at + 1, at + 17));
        break;
      default:
        this.#admission.apply(batch, at);
    }
  }
}

/** The size of a step of `applyInSteps`. */
const STEP_ROWS = 512;
const STEP_BATCHES = 64;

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

/** The offset of the info-hash in an operation on a swarm; -1 for other operations. */
export function infoHashAt(batch: Uint8Array, at: number): number {
  const code = batch[at];
  if (isOnPeer(code)) return at + PEER_INFO_HASH;
  return code <= OP_FORGET || code === OP_SHARED || code === OP_DOWNLOADS ? at + 1 : -1;
}

/** Returns the first 31 bits of an info-hash. */
export function prefix(bytes: Uint8Array, at: number): number {
  return ((bytes[at] << 24) | (bytes[at + 1] << 16) | (bytes[at + 2] << 8) | bytes[at + 3]) >>> 1;
}

/** Converts `left` for its column, where 0 must mean a seeder. */
function storedLeft(left: number): number {
  if (left === 0) return 0;
  return left > 0 ? Math.min(Math.ceil(left), Number.MAX_SAFE_INTEGER) : Number.MAX_SAFE_INTEGER;
}
