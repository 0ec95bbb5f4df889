/**
 * The state machine's operations, packed into the bytes of a log entry.
 *
 * A batch consists of a header (version, cluster time) and operations back to back, each a code byte and fixed fields.
 * It holds everything a replica needs, so applying the same batches gives the same state on every instance. All
 * integers are little-endian; addresses stay in network order.
 *
 * ```
 * code             fields after the code                            effect
 * ANNOUNCE         flags 1, info-hash 20, address 6 or 18, left 8   adds the peer or changes its state
 * TOUCH            flags 1, info-hash 20, address 6 or 18, left 8   marks an existing peer as seen; never adds one
 * STOP             flags 1, info-hash 20, address 6 or 18           removes the peer
 * CONTENT          info-hash 20, size 8, name length 1, name        names the content if it has no name yet
 * FORGET           info-hash 20                                     drops a swarm without peers, unless it is published
 * ADMISSION_MODE   mode 1                                           open, allow-list or deny-list
 * ADMISSION_ADD    list 1, info-hash 20                             puts the info-hash on the list
 * ADMISSION_REMOVE list 1, info-hash 20                             removes it from the list
 * DOWNLOADS        info-hash 20, count 4                            adds the content; raises its downloads to this
 * SECRET           key 16                                           the key of connection IDs
 * SHARED           info-hash 20, flags 1,                           the date of the content, and the place where it
 *                  then if published: place 32, time 8              is shared (tables/sharing-dates.ts)
 * PRIVATE          kind 1, length 4, the rest                       users and traffic (private-operations.ts)
 * TAKEOVERS        count 1, as many times 4                         replaces the times of takeovers (lifetimes.ts)
 * DRAFT            flags 1, length 4, draft 4, admission operations a part of a change too large for one batch (`DraftPart`)
 * NETWORK          blocked 1, length 1, the network as text         blocks a network, or unblocks it
 * CATALOGUE        version 1, length 4, the rest                    published torrents (catalogue-operations.ts)
 * DOWNLOADER       digest 8                                         a client whose download counts (download-counter.ts)
 * ```
 *
 * A stored log may also have those of old-operations.ts. A program stops at an operation that it does not know, so write a new one
 * only from a new feature level on, see feature-levels.ts.
 *
 * Sizes are float64 (exact to 2^53; `left` beyond that is clamped). Times are seconds of cluster time.
 */

import { PATH_KEY_BYTES, PUBLICATION_SIGNATURE } from '../../../bittorrent/publication.ts';
import { CodedError } from '../../../runtime/coded-error.ts';
import { CUTOFF_BYTES, OP_EXPIRE } from './old-operations.ts';

export const BATCH_VERSION = 1;
/** version 1, reserved 7 (zero), cluster time 8 (float64 milliseconds). */
export const BATCH_HEADER_BYTES = 16;

export const OP_ANNOUNCE = 1;
export const OP_TOUCH = 2;
export const OP_STOP = 3;
export const OP_CONTENT = 5;
export const OP_FORGET = 6;
export const OP_ADMISSION_MODE = 7;
export const OP_ADMISSION_ADD = 8;
export const OP_ADMISSION_REMOVE = 9;
export const OP_SECRET = 10;
export const OP_SHARED = 11;
export const OP_DOWNLOADS = 12;
export const OP_PRIVATE = 13;
export const OP_TAKEOVERS = 14;
export const OP_DRAFT = 15;
export const OP_NETWORK = 16;
export const OP_CATALOGUE = 17;
export const OP_DOWNLOADER = 18;

/** Bytes of ADMISSION_ADD and ADMISSION_REMOVE. */
export const ADMISSION_OPERATION_BYTES = 22;
const DRAFT_HEAD_BYTES = 10;
const DRAFT_FIRST = 1;
const DRAFT_LAST = 2;

/**
 * A replica stores the parts of one draft, and applies all their operations together with the last part. A first part drops the stored
 * ones. Any other part is ignored unless it belongs to the stored draft, so the parts of two masters never mix.
 */
export interface DraftPart {
  /** A random number of 32 bits. */
  readonly draft: number;
  readonly isFirst: boolean;
  readonly isLast: boolean;
  /** Back to back, without the header of a batch. */
  readonly operations: Uint8Array;
}

/** The most times in TAKEOVERS. */
export const MAX_TAKEOVERS = 64;

/** Bytes of PRIVATE up to the end of its length, which includes them. */
export const PRIVATE_HEAD_BYTES = 6;

/** Flags of the operations on peers. */
export const FLAG_IPV6 = 1;
/** The peer reported `completed`. This counts as a download if it was not a seeder before. */
export const FLAG_COMPLETED = 2;
/** The peer has nothing left, in an ANNOUNCE or a STOP. This counts as a download if it is listed as a leecher. */
export const FLAG_FINISHED = 4;

/** Flags of SHARED. */
/** The announce came from the peer that brought the content to the tracker. */
export const SHARED_FIRST = 1;
/** Place and time of a publication follow. Its signature was valid. */
export const SHARED_PUBLISHED = 2;

/** Offsets of the fields of SHARED, from its code byte. */
export const SHARED_FLAGS = 21;
export const SHARED_PLACE = 22;
export const SHARED_TIME = SHARED_PLACE + PATH_KEY_BYTES;

/** Offsets of the fields of a peer operation, from its code byte. */
export const PEER_FLAGS = 1;
export const PEER_INFO_HASH = 2;
export const PEER_ADDRESS = 22;

/** Bytes of a compact peer: address and port in network order (BEP 23, BEP 7). */
export const ADDRESS_BYTES_4 = 6;
export const ADDRESS_BYTES_6 = 18;

/** Upper bound for the length of an operation. A batch with this much room can take any operation. */
export const MAX_OPERATION_BYTES = 512;

export const ADMISSION_OPEN = 0;
export const ADMISSION_ALLOW = 1;
export const ADMISSION_DENY = 2;
/** Only in the table ADMISSION: the hashes of the published torrents, which count as allowed. */
export const ADMISSION_PUBLISHED = 3;
/** The names of these numbers, which stand for modes and for lists. */
export const ADMISSION_NAMES = ['open', 'allow', 'deny'] as const;

/** Maximum length of a content's name, in bytes of UTF-8. */
export const MAX_NAME_BYTES = 255;
/** The size of a content if no peer has reported it. */
export const UNKNOWN_SIZE = -1;

/** A batch cannot be read because it is corrupt or a newer version of the program wrote it. */
export class BatchError extends CodedError<'BAD_BATCH'> {
  override readonly name = 'BatchError';

  constructor(message: string, options?: ErrorOptions) {
    super('BAD_BATCH', message, options);
  }
}

/** Builds one batch in a buffer of fixed capacity. */
export class BatchWriter {
  /** The buffer; replaced by each `take`. */
  #bytes: Uint8Array;
  #view: DataView;
  #length = BATCH_HEADER_BYTES;
  #operations = 0;
  readonly #capacity: number;

  constructor(capacityBytes: number) {
    this.#capacity = capacityBytes;
    this.#bytes = new Uint8Array(capacityBytes);
    this.#view = new DataView(this.#bytes.buffer);
  }

  /** Operations written since the last `take`. */
  get operations(): number {
    return this.#operations;
  }

  /** Current length of the batch in bytes. */
  get bytes(): number {
    return this.#length;
  }

  /** True if any further operation fits. */
  get hasRoom(): boolean {
    return this.#length + MAX_OPERATION_BYTES <= this.#capacity;
  }

  /**
   * Writes an ANNOUNCE or TOUCH operation.
   * @param infoHash source of the 20 bytes, at `hashAt`
   * @param address source of the compact address (6 or 18 bytes), at `addressAt`
   */
  peer(
    code: number,
    flags: number,
    infoHash: Uint8Array,
    hashAt: number,
    address: Uint8Array,
    addressAt: number,
    left: number,
  ): void {
    this.#peerHead(code, flags, infoHash, hashAt, address, addressAt);
    this.#view.setFloat64(this.#length, left, true);
    this.#length += 8;
  }

  stop(flags: number, infoHash: Uint8Array, hashAt: number, address: Uint8Array, addressAt: number): void {
    this.#peerHead(OP_STOP, flags, infoHash, hashAt, address, addressAt);
  }

  /** @param name UTF-8, at most MAX_NAME_BYTES */
  content(infoHash: Uint8Array, hashAt: number, size: number, name: Uint8Array): void {
    if (name.length > MAX_NAME_BYTES)
      throw new RangeError(`a name of ${name.length} bytes is longer than ${MAX_NAME_BYTES}`);
    this.#code(OP_CONTENT);
    this.#copy(infoHash, hashAt, 20);
    this.#view.setFloat64(this.#length, size, true);
    this.#length += 8;
    this.#bytes[this.#length++] = name.length;
    this.#bytes.set(name, this.#length);
    this.#length += name.length;
  }

  forget(infoHash: Uint8Array, hashAt: number): void {
    this.#code(OP_FORGET);
    this.#copy(infoHash, hashAt, 20);
  }

  downloads(infoHash: Uint8Array, count: number): void {
    this.#code(OP_DOWNLOADS);
    this.#copy(infoHash, 0, 20);
    this.#view.setUint32(this.#length, count, true);
    this.#length += 4;
  }

  admissionMode(mode: number): void {
    this.#code(OP_ADMISSION_MODE);
    this.#bytes[this.#length++] = mode;
  }

  /** Writes an ADMISSION_ADD or ADMISSION_REMOVE operation. */
  admission(code: number, list: number, infoHash: Uint8Array): void {
    this.#code(code);
    this.#bytes[this.#length++] = list;
    this.#copy(infoHash, 0, 20);
  }

  /** The batch must have room for the operations. */
  draft({ draft, isFirst, isLast, operations }: DraftPart): void {
    this.#code(OP_DRAFT);
    this.#bytes[this.#length++] = (isFirst ? DRAFT_FIRST : 0) | (isLast ? DRAFT_LAST : 0);
    this.#view.setUint32(this.#length, DRAFT_HEAD_BYTES + operations.length, true);
    this.#view.setUint32(this.#length + 4, draft, true);
    this.#bytes.set(operations, this.#length + 8);
    this.#length += 8 + operations.length;
  }

  /** @param network in the form of `formatNetwork` */
  network(network: string, isBlocked: boolean): void {
    this.#code(OP_NETWORK);
    this.#bytes[this.#length++] = Number(isBlocked);
    this.#bytes[this.#length++] = network.length;
    this.#copy(Buffer.from(network, 'latin1'), 0, network.length);
  }

  downloader(digest: number): void {
    this.#code(OP_DOWNLOADER);
    this.#view.setFloat64(this.#length, digest, true);
    this.#length += 8;
  }

  secret(key: Uint8Array): void {
    this.#code(OP_SECRET);
    this.#copy(key, 0, 16);
  }

  /**
   * Writes a SHARED operation.
   * @param isFirst whether this peer brought the content to the tracker
   * @param publication a genuine one, or undefined
   */
  shared(infoHash: Uint8Array, hashAt: number, isFirst: boolean, publication: Uint8Array | undefined): void {
    this.#code(OP_SHARED);
    this.#copy(infoHash, hashAt, 20);
    this.#bytes[this.#length++] = (isFirst ? SHARED_FIRST : 0) | (publication ? SHARED_PUBLISHED : 0);
    if (publication) this.#copy(publication, 0, PUBLICATION_SIGNATURE);
  }

  /** @param times 1 to MAX_TAKEOVERS, oldest first */
  takeovers(times: readonly number[]): void {
    this.#code(OP_TAKEOVERS);
    this.#bytes[this.#length++] = times.length;
    for (const time of times) {
      this.#view.setUint32(this.#length, time, true);
      this.#length += 4;
    }
  }

  /** Writes an operation that is encoded already. The batch must have room for all `length` bytes. */
  encoded(operation: Uint8Array, length: number): void {
    if (length > MAX_OPERATION_BYTES) {
      this.#bytes.set(operation.subarray(0, length), this.#length);
      this.#length += length;
    } else this.#copy(operation, 0, length);
    this.#operations++;
  }

  /** Returns the finished batch, which now belongs to the caller, and starts the next one. */
  take(clusterTimeMs: number): Uint8Array {
    this.#view.setUint8(0, BATCH_VERSION);
    this.#view.setFloat64(8, clusterTimeMs, true);
    const batch = this.#bytes.slice(0, this.#length);
    this.#length = BATCH_HEADER_BYTES;
    this.#operations = 0;
    return batch;
  }

  #code(code: number): void {
    this.#bytes[this.#length++] = code;
    this.#operations++;
  }

  #peerHead(code: number, flags: number, infoHash: Uint8Array, hashAt: number, address: Uint8Array, addressAt: number) {
    this.#code(code);
    this.#bytes[this.#length++] = flags;
    this.#copy(infoHash, hashAt, 20);
    this.#copy(address, addressAt, flags & FLAG_IPV6 ? ADDRESS_BYTES_6 : ADDRESS_BYTES_4);
  }

  #copy(from: Uint8Array, at: number, count: number): void {
    const bytes = this.#bytes;
    let to = this.#length;
    for (let i = 0; i < count; i++) bytes[to++] = from[at + i];
    this.#length = to;
  }
}

/**
 * Returns the cluster time of a batch in milliseconds.
 * @throws {BatchError} if the header is missing or of another version
 */
export function batchTime(batch: Uint8Array, view = viewOf(batch)): number {
  if (batch.length < BATCH_HEADER_BYTES) throw new BatchError(`a batch of ${batch.length} bytes has no header`);
  if (batch[0] !== BATCH_VERSION)
    throw new BatchError(`a batch of version ${batch[0]}; this program reads version ${BATCH_VERSION}: upgrade it`);
  return view.getFloat64(8, true);
}

/** Returns the length in bytes of the operation at `at`. @throws {BatchError} if it is unknown or truncated */
export function operationLength(batch: Uint8Array, at: number): number {
  const length = lengthByCode(batch, at);
  if (at + length > batch.length) throw new BatchError(`the operation at byte ${at} is truncated`);
  return length;
}

function lengthByCode(batch: Uint8Array, at: number): number {
  const addressBytes = batch[at + PEER_FLAGS] & FLAG_IPV6 ? ADDRESS_BYTES_6 : ADDRESS_BYTES_4;
  switch (batch[at]) {
    case OP_ANNOUNCE:
    case OP_TOUCH:
      return PEER_ADDRESS + addressBytes + 8;
    case OP_STOP:
      return PEER_ADDRESS + addressBytes;
    case OP_EXPIRE:
      return PEER_ADDRESS + addressBytes + CUTOFF_BYTES;
    case OP_CONTENT:
      return 30 + (batch[at + 29] ?? 0);
    case OP_FORGET:
      return 21;
    case OP_DOWNLOADS:
      return 25;
    case OP_ADMISSION_MODE:
      return 2;
    case OP_ADMISSION_ADD:
    case OP_ADMISSION_REMOVE:
      return ADMISSION_OPERATION_BYTES;
    case OP_SECRET:
      return 17;
    case OP_SHARED:
      return batch[at + SHARED_FLAGS] & SHARED_PUBLISHED ? SHARED_PLACE + PUBLICATION_SIGNATURE : SHARED_PLACE;
    case OP_TAKEOVERS:
      return 2 + 4 * (batch[at + 1] ?? 0);
    case OP_NETWORK:
      return 3 + (batch[at + 2] ?? 0);
    case OP_DOWNLOADER:
      return 9;
    case OP_DRAFT:
    case OP_CATALOGUE:
    case OP_PRIVATE: {
      const length = batch[at + 2] | (batch[at + 3] << 8) | (batch[at + 4] << 16) | (batch[at + 5] << 24);
      return Math.max(length >>> 0, batch[at] === OP_PRIVATE ? PRIVATE_HEAD_BYTES : DRAFT_HEAD_BYTES);
    }
    default:
      throw new BatchError(`operation ${batch[at]} at byte ${at} is unknown to this version; upgrade the program`);
  }
}

/** Whether operations with this code have the fields of a peer: flags, info-hash and address. */
export function isOnPeer(code: number): boolean {
  return code <= OP_EXPIRE;
}

/** Returns the times of the operation TAKEOVERS at `at`. */
export function takeoversAt(batch: Uint8Array, at: number): number[] {
  const view = viewOf(batch);
  return Array.from({ length: batch[at + 1] }, (_, number) => view.getUint32(at + 2 + 4 * number, true));
}

/** Reads the operation DRAFT at `at`. The result shares the bytes of the batch. */
export function draftPartAt(batch: Uint8Array, at: number): DraftPart {
  return {
    draft: viewOf(batch).getUint32(at + 6, true),
    isFirst: (batch[at + 1] & DRAFT_FIRST) !== 0,
    isLast: (batch[at + 1] & DRAFT_LAST) !== 0,
    operations: batch.subarray(at + DRAFT_HEAD_BYTES, at + operationLength(batch, at)),
  };
}

/** Reads the operation NETWORK at `at`. */
export function networkAt(batch: Uint8Array, at: number): { network: string; isBlocked: boolean } {
  const network = String.fromCharCode(...batch.subarray(at + 3, at + operationLength(batch, at)));
  return { network, isBlocked: batch[at + 1] !== 0 };
}

export function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}
