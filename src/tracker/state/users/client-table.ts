import { INFO_HASH_BYTES } from '../../../bittorrent/info-hash.ts';
import { ADDRESS_BYTES_4, ADDRESS_BYTES_6 } from '../../base/log/operations.ts';
import { putText, textOf } from '../../base/log/reports.ts';
import { bytesOf, grow, reserve, roomFor } from '../../swarms/growing-array.ts';
import { HalfSipHash } from '../../swarms/half-siphash.ts';

export const MAX_CLIENTS = 1 << 24;

/** Words of a record. The first eight are two overlapping keys: info-hash and user, and user and client. */
const [USER, CLIENT_LOW, CLIENT_HIGH, NEXT_OF_PAIR, NEXT_OF_CLIENT, UNTIL, FLAGS, ADDRESSES] = [
  5, 6, 7, 8, 9, 10, 11, 12,
];
const WORDS = ADDRESSES + (ADDRESS_BYTES_4 + ADDRESS_BYTES_6) / 4;
const PAIR_WORDS = USER + 1;
const CLIENT_WORDS = 3;

// The lowest eight flags belong to the table's owner.
const OWNER_FLAGS = 0xff;
const HAS_ADDRESS_4 = 1 << 8;
const HAS_ADDRESS_6 = 1 << 9;
const IS_INDEXED = 1 << 10;

/** Their number is fixed, so that no rehashing stops the replies. */
const BUCKETS = 1 << 20;
/** Records to index for one client of a user. They share a chain, which each removal follows. */
export const MAX_INDEXED = 8;
const RECORDS_A_STEP = 1 << 16;

/**
 * Records of 72 bytes for clients, found by info-hash and user through chained hashing. Some are also indexed by user and client. As
 * objects they would take three times the memory. Records and users are numbered from 1, and 0 means none.
 */
export class ClientTable {
  size = 0;
  /** All records have lower numbers. */
  limit = 1;
  #words = reserve(Int32Array, (MAX_CLIENTS + 1) * WORDS);
  #bytes = bytesOf(this.#words);
  readonly #byPair = new Int32Array(BUCKETS);
  readonly #byClient = new Int32Array(BUCKETS);
  /** The first of the unused records, which NEXT_OF_PAIR links. */
  #free = 0;
  readonly #hash = new HalfSipHash();
  readonly #key = new Int32Array(CLIENT_HIGH + 1);
  readonly #keyBytes = new Uint8Array(this.#key.buffer);

  /** Returns the records of a user under an info-hash, newest first. */
  ofPair(infoHash: string, user: number): number[] {
    const words = this.#words;
    const found: number[] = [];
    putText(this.#keyBytes, 0, infoHash);
    this.#key[USER] = user;
    let record = this.#byPair[this.#bucket(this.#key, 0, PAIR_WORDS)];
    for (; record !== 0; record = words[record * WORDS + NEXT_OF_PAIR]) {
      if (this.#hasKey(record, 0, PAIR_WORDS)) found.push(record);
    }
    return found;
  }

  /** Returns the record that was indexed last for a client of a user. */
  indexed(user: number, client: number): number {
    setClient(this.#key, 0, user, client);
    let record = this.#byClient[this.#bucket(this.#key, USER, CLIENT_WORDS)];
    while (record !== 0 && !this.#hasKey(record, USER, CLIENT_WORDS))
      record = this.#words[record * WORDS + NEXT_OF_CLIENT];
    return record;
  }

  /** Returns a new record, or 0 if the table is full. */
  add(infoHash: string, user: number, client: number, isIndexed: boolean): number {
    if (this.size === MAX_CLIENTS) return 0;
    const record = this.#free || this.#append();
    const words = this.#words;
    const at = record * WORDS;
    this.#free = words[at + NEXT_OF_PAIR];
    this.size++;
    putText(this.#bytes, at * 4, infoHash);
    setClient(words, at, user, client);
    this.#link(record, this.#byPair, this.#bucket(words, at, PAIR_WORDS), NEXT_OF_PAIR);
    if (!isIndexed) return record;
    const bucket = this.#bucket(words, at + USER, CLIENT_WORDS);
    if (this.#countIndexed(bucket, user, client) === MAX_INDEXED) return record;
    words[at + FLAGS] = IS_INDEXED;
    this.#link(record, this.#byClient, bucket, NEXT_OF_CLIENT);
    return record;
  }

  remove(record: number): void {
    const words = this.#words;
    const at = record * WORDS;
    this.#unlink(record, this.#byPair, this.#bucket(words, at, PAIR_WORDS), NEXT_OF_PAIR);
    if (words[at + FLAGS] & IS_INDEXED) {
      this.#unlink(record, this.#byClient, this.#bucket(words, at + USER, CLIENT_WORDS), NEXT_OF_CLIENT);
    }
    words.fill(0, at, at + WORDS);
    words[at + NEXT_OF_PAIR] = this.#free;
    this.#free = record;
    this.size--;
  }

  /** Returns 0 for a record that is not in use. */
  userOf(record: number): number {
    return this.#words[record * WORDS + USER];
  }

  infoHashOf(record: number): string {
    return textOf(this.#bytes.subarray(record * WORDS * 4, record * WORDS * 4 + INFO_HASH_BYTES));
  }

  clientOf(record: number): number {
    return this.#words[record * WORDS + CLIENT_HIGH] * 2 ** 32 + (this.#words[record * WORDS + CLIENT_LOW] >>> 0);
  }

  untilOf(record: number): number {
    return this.#words[record * WORDS + UNTIL];
  }

  flagsOf(record: number): number {
    return this.#words[record * WORDS + FLAGS] & OWNER_FLAGS;
  }

  set(record: number, flags: number, until: number): void {
    const at = record * WORDS;
    this.#words[at + FLAGS] = (this.#words[at + FLAGS] & ~OWNER_FLAGS) | flags;
    this.#words[at + UNTIL] = until;
  }

  /** Returns the addresses in compact form, at most one of each IP version. */
  addressesOf(record: number): string[] {
    const flags = this.#words[record * WORDS + FLAGS];
    const at = (record * WORDS + ADDRESSES) * 4;
    const between = at + ADDRESS_BYTES_4;
    const addresses = flags & HAS_ADDRESS_4 ? [textOf(this.#bytes.subarray(at, between))] : [];
    if (flags & HAS_ADDRESS_6) addresses.push(textOf(this.#bytes.subarray(between, between + ADDRESS_BYTES_6)));
    return addresses;
  }

  hasAddress(record: number, address: string): boolean {
    if (!(this.#words[record * WORDS + FLAGS] & flagOf(address))) return false;
    const at = offsetOf(record, address);
    for (let i = 0; i < address.length; i++) if (this.#bytes[at + i] !== address.charCodeAt(i)) return false;
    return true;
  }

  /** Replaces the address of the same IP version. */
  setAddress(record: number, address: string): void {
    this.#words[record * WORDS + FLAGS] |= flagOf(address);
    putText(this.#bytes, offsetOf(record, address), address);
  }

  clearAddresses(record: number): void {
    this.#words[record * WORDS + FLAGS] &= ~(HAS_ADDRESS_4 | HAS_ADDRESS_6);
    this.#words.fill(0, record * WORDS + ADDRESSES, (record + 1) * WORDS);
  }

  #countIndexed(bucket: number, user: number, client: number): number {
    let count = 0;
    for (let each = this.#byClient[bucket]; each !== 0; each = this.#words[each * WORDS + NEXT_OF_CLIENT]) {
      if (this.userOf(each) === user && this.clientOf(each) === client) count++;
    }
    return count;
  }

  #append(): number {
    const room = roomFor(this.limit + 1, RECORDS_A_STEP, MAX_CLIENTS + 1) * WORDS;
    if (room > this.#words.length) {
      this.#words = grow(this.#words, room);
      this.#bytes = bytesOf(this.#words);
    }
    return this.limit++;
  }

  #bucket(words: Int32Array, at: number, count: number): number {
    return this.#hash.ofWords(words, at, count) & (BUCKETS - 1);
  }

  #hasKey(record: number, from: number, count: number): boolean {
    for (let word = from; word < from + count; word++) {
      if (this.#words[record * WORDS + word] !== this.#key[word]) return false;
    }
    return true;
  }

  #link(record: number, buckets: Int32Array, bucket: number, next: number): void {
    this.#words[record * WORDS + next] = buckets[bucket];
    buckets[bucket] = record;
  }

  #unlink(record: number, buckets: Int32Array, bucket: number, next: number): void {
    const words = this.#words;
    let before = 0;
    for (let each = buckets[bucket]; each !== record; each = words[each * WORDS + next]) before = each;
    if (before === 0) buckets[bucket] = words[record * WORDS + next];
    else words[before * WORDS + next] = words[record * WORDS + next];
  }
}

function setClient(words: Int32Array, at: number, user: number, client: number): void {
  words[at + USER] = user;
  words[at + CLIENT_LOW] = client;
  words[at + CLIENT_HIGH] = client / 2 ** 32;
}

function flagOf(address: string): number {
  return address.length === ADDRESS_BYTES_4 ? HAS_ADDRESS_4 : HAS_ADDRESS_6;
}

function offsetOf(record: number, address: string): number {
  return (record * WORDS + ADDRESSES) * 4 + (address.length === ADDRESS_BYTES_4 ? 0 : ADDRESS_BYTES_4);
}
