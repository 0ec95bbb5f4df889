import {
  ANNOUNCE_INFO_HASH,
  ANNOUNCE_PORT,
  classifyRequest,
  REPLY_TRANSACTION_ID,
  REQUEST_ANNOUNCE,
  REQUEST_TRANSACTION_ID,
} from '../../bittorrent/bep15.ts';
import type { AddressFamily } from '../../net/address.ts';
import {
  DatagramSlots,
  ENDPOINT_ADDRESS,
  ENDPOINT_PORT_MASK,
  ENDPOINT_USED_WORDS,
  ENDPOINT_WORDS,
} from '../../net/udp/datagram-slots.ts';
import { RECEIVE_STRIDE } from '../../net/udp/udp-socket.ts';
import type { LateDatagrams } from '../answering/late-announces.ts';
import { BundleWriter } from '../base/messages/datagram-bundle.ts';
import { KIND_DATAGRAMS, type WayStamp } from '../base/messages/forward-messages.ts';
import { HalfSipHash } from '../swarms/half-siphash.ts';

/**
 * Keeps copies of client datagrams that are not answered yet: a slave has forwarded them, or a master waits for its lease. They
 * go to the next master if there is one. Otherwise the client would wait 15 seconds before it retransmits (BEP 15).
 *
 * Two masters may therefore receive the same request. That is harmless: connects and scrapes change nothing, and an announce
 * reports the peer's current state, so repeating it has no further effect. The exception is an old announce that would undo a
 * newer one. It is not sent again if the master has already answered a later announce of the same peer. See also `WayStamp`.
 *
 * Memory use is fixed at two blocks. When the newer block is full, the older one is cleared and reused.
 */
export class UnansweredDatagrams {
  readonly #family: AddressFamily;
  readonly #late: LateDatagrams;
  readonly #endpointWords: number;
  readonly #hash = new HalfSipHash();
  readonly #key = new Int32Array(ENDPOINT_WORDS);
  #older = new Block();
  #newer = new Block();

  constructor(family: AddressFamily, late: LateDatagrams) {
    this.#late = late;
    this.#family = family;
    this.#endpointWords = ENDPOINT_USED_WORDS[family];
  }

  get isEmpty(): boolean {
    return this.#newer.end === FIRST_RECORD && this.#older.end === FIRST_RECORD;
  }

  /**
   * Keeps a copy of a request.
   * @param tag returned with the reply
   * @param now in milliseconds of `performance.now`
   */
  add(requests: DatagramSlots, slot: number, tag: number, now: number): void {
    const bytes = requests.lengths[slot];
    const dataWords = (bytes + 3) >> 2;
    const length = HEAD_WORDS + this.#endpointWords + dataWords;
    if (this.#newer.end + length > BLOCK_WORDS) this.#turnOver();

    const { endpointWords, words32 } = requests;
    const endpoint = slot * ENDPOINT_WORDS;
    const data = (slot * requests.stride) >> 2;
    const transaction = words32[data + (REQUEST_TRANSACTION_ID >> 2)];
    const bucket = this.#bucketOf(endpointWords, endpoint, transaction);
    // A client retransmits a request with the same transaction ID. One copy is enough.
    this.#settle(this.#newer, WAITING, REPLACED, bucket, endpointWords, endpoint, transaction, tag);

    const { words, buckets, end } = this.#newer;
    words[end + NEXT] = buckets[bucket];
    words[end + RECEIVED_AT] = now;
    words[end + STATE] = WAITING;
    words[end + TAG] = tag;
    words[end + BYTES] = bytes;
    let to = end + HEAD_WORDS;
    for (let word = 0; word < this.#endpointWords; word++) words[to++] = endpointWords[endpoint + word];
    for (let word = 0; word < dataWords; word++) words[to++] = words32[data + word];
    buckets[bucket] = end;
    this.#newer.end = to;
  }

  /**
   * Marks a request as answered. It is the one from the endpoint that the reply is addressed to.
   * @returns false if the client has a reply to each copy that it sent. The master then received one of them from this instance
   *   twice, because it seemed to be unreachable in between.
   */
  answered(replies: DatagramSlots, slot: number, tag: number): boolean {
    const { endpointWords } = replies;
    const endpoint = slot * ENDPOINT_WORDS;
    const transaction = replies.words32[(slot * replies.stride + REPLY_TRANSACTION_ID) >> 2];
    const bucket = this.#bucketOf(endpointWords, endpoint, transaction);
    const settle = (block: Block, from: number) =>
      this.#settle(block, from, ANSWERED, bucket, endpointWords, endpoint, transaction, tag);
    for (const from of [WAITING, REPLACED]) {
      if (settle(this.#newer, from) || settle(this.#older, from)) return true;
    }
    // A request that is no longer known may still be answered.
    return !settle(this.#newer, ANSWERED) && !settle(this.#older, ANSWERED);
  }

  /** Returns the unanswered datagrams as bundles for the master, oldest first. */
  bundles(stamp?: WayStamp): Uint8Array[] {
    const now = performance.now();
    const waiting: Kept[] = [];
    /** For each peer and content, the number of the last answered announce that came after a waiting datagram. */
    const lastAnswered = new Map<string, number>();
    let number = 0;
    for (const block of [this.#older, this.#newer]) {
      const { words } = block;
      for (let at = FIRST_RECORD; at < block.end; at += this.#lengthOf(words, at)) {
        number++;
        if (words[at + STATE] === WAITING) {
          const ageMs = (now - words[at + RECEIVED_AT]) | 0;
          if (ageMs > KEEP_MS) continue;
          const data = (at + HEAD_WORDS + this.#endpointWords) * 4;
          if (this.#late.drops(block.view, data, words[at + BYTES], now - ageMs)) words[at + STATE] = DISCARDED;
          else waiting.push({ block, at, number });
        } else if (waiting.length > 0 && words[at + STATE] === ANSWERED) {
          const subject = this.#subjectOf(block, at);
          if (subject !== undefined) lastAnswered.set(subject, number);
        }
      }
    }
    return this.#bundle(
      waiting.filter(({ block, at, number }) => {
        const subject = lastAnswered.size === 0 ? undefined : this.#subjectOf(block, at);
        return subject === undefined || (lastAnswered.get(subject) ?? 0) < number;
      }),
      stamp,
    );
  }

  /** Gives up the datagrams with these tags. */
  discard(isChosen: (tag: number) => boolean): void {
    for (const { words, end } of [this.#older, this.#newer]) {
      for (let at = FIRST_RECORD; at < end; at += this.#lengthOf(words, at)) {
        if (isChosen(words[at + TAG])) words[at + STATE] = DISCARDED;
      }
    }
  }

  clear(): void {
    this.#older.clear();
    this.#newer.clear();
  }

  #turnOver(): void {
    const emptied = this.#older;
    emptied.clear();
    this.#older = this.#newer;
    this.#newer = emptied;
  }

  #bundle(datagrams: readonly Kept[], stamp: WayStamp | undefined): Uint8Array[] {
    const bundles: Uint8Array[] = [];
    const writer = new BundleWriter(KIND_DATAGRAMS, this.#family);
    const slots = new DatagramSlots(1, RECEIVE_STRIDE);
    for (const { block, at } of datagrams) {
      const { words } = block;
      const data = at + HEAD_WORDS + this.#endpointWords;
      slots.endpointWords.set(words.subarray(at + HEAD_WORDS, data));
      slots.words32.set(words.subarray(data, at + this.#lengthOf(words, at)));
      slots.lengths[0] = words[at + BYTES];
      writer.add(slots, 0, words[at + TAG]);
      if (writer.bytes >= BUNDLE_BYTES) bundles.push(writer.take(stamp));
    }
    if (writer.count > 0) bundles.push(writer.take(stamp));
    return bundles;
  }

  /**
   * Changes the state of the newest copy of a request that is in state `from`.
   * @returns false if this block has none
   */
  #settle(
    { words, buckets }: Block,
    from: number,
    to: number,
    bucket: number,
    endpoints: Int32Array,
    endpoint: number,
    transaction: number,
    tag: number,
  ): boolean {
    const transactionAt = HEAD_WORDS + this.#endpointWords + (REQUEST_TRANSACTION_ID >> 2);
    for (let at = buckets[bucket]; at !== 0; at = words[at + NEXT]) {
      if (words[at + STATE] !== from || words[at + transactionAt] !== transaction || words[at + TAG] !== tag) continue;
      if (((words[at + HEAD_WORDS] ^ endpoints[endpoint]) & ENDPOINT_PORT_MASK) !== 0) continue;
      let word = 1;
      while (word < this.#endpointWords && words[at + HEAD_WORDS + word] === endpoints[endpoint + word]) word++;
      if (word < this.#endpointWords) continue;
      words[at + STATE] = to;
      return true;
    }
    return false;
  }

  #bucketOf(endpoints: Int32Array, endpoint: number, transaction: number): number {
    const key = this.#key;
    key[0] = endpoints[endpoint] & ENDPOINT_PORT_MASK;
    for (let word = 1; word < this.#endpointWords; word++) key[word] = endpoints[endpoint + word];
    key[this.#endpointWords] = transaction;
    return this.#hash.ofWords(key, 0, this.#endpointWords + 1) & (BUCKETS - 1);
  }

  #lengthOf(words: Int32Array, at: number): number {
    return HEAD_WORDS + this.#endpointWords + ((words[at + BYTES] + 3) >> 2);
  }

  /** Returns a key for the peer and content of an announce, or undefined for other requests. */
  #subjectOf({ words, view, bytes }: Block, at: number): string | undefined {
    const data = (at + HEAD_WORDS + this.#endpointWords) * 4;
    if (classifyRequest(view, data, words[at + BYTES]) !== REQUEST_ANNOUNCE) return undefined;
    const ip = (at + HEAD_WORDS) * 4 + ENDPOINT_ADDRESS[this.#family];
    const text = (from: number, length: number) => bytes.toString('latin1', from, from + length);
    return text(ip, this.#family === 4 ? 4 : 16) + text(data + ANNOUNCE_PORT, 2) + text(data + ANNOUNCE_INFO_HASH, 20);
  }
}

interface Kept {
  readonly block: Block;
  /** Index of the record's first word. */
  readonly at: number;
  /** Position among all kept datagrams, in order of arrival. */
  readonly number: number;
}

/** Holds records back to back, with a hash table over them. The key is what a reply has in common with its request. */
class Block {
  readonly words = new Int32Array(BLOCK_WORDS);
  readonly view = new DataView(this.words.buffer);
  readonly bytes = Buffer.from(this.words.buffer);
  /** Index of the newest record in each chain; 0 if the chain is empty. */
  readonly buckets = new Int32Array(BUCKETS);
  end = FIRST_RECORD;

  clear(): void {
    this.buckets.fill(0);
    this.end = FIRST_RECORD;
  }
}

// A record consists of these words, the client's endpoint and the datagram.
const NEXT = 0;
/** Milliseconds of `performance.now`, modulo 2^32. */
const RECEIVED_AT = 1;
/** WAITING, REPLACED by a retransmission, ANSWERED or DISCARDED. */
const STATE = 2;
const TAG = 3;
const BYTES = 4;
const HEAD_WORDS = 5;

const WAITING = 0;
const REPLACED = 1;
const ANSWERED = 2;
const DISCARDED = 3;

/** 512 KiB, about 4,000 announces. Two blocks must fit into the send queue for one member. */
const BLOCK_WORDS = (512 << 10) / 4;
const FIRST_RECORD = 1;
const BUCKETS = 1 << 12;
/** Approximate size of a bundle. */
const BUNDLE_BYTES = 32 << 10;
/**
 * How long to keep a datagram. This is longer than the search for another route to the master, and much shorter than the time
 * after which clients retransmit.
 */
export const KEEP_MS = 5_000;
