import type { AddressFamily } from '../../../net/address.ts';
import { type DatagramSlots, ENDPOINT_USED_WORDS, ENDPOINT_WORDS } from '../../../net/udp/datagram-slots.ts';
import type { WayStamp } from './forward-messages.ts';

/**
 * Packs client datagrams into one message between instances. All datagrams received by one system call are sent together.
 *
 * A bundle is a header word (kind, family, count), followed by records padded to whole words: length (2 bytes), tag (2
 * bytes), the client's endpoint (2 words for IPv4, 7 for IPv6) and the datagram. The sender chooses the tag and gets it back
 * with the reply. It identifies the socket that received the request.
 *
 * The three words of a `WayStamp` may follow the last record.
 */
export class BundleWriter {
  readonly #family: AddressFamily;
  readonly #kind: number;
  #words = new Int32Array(INITIAL_WORDS);
  #length = HEAD_WORDS;
  #count = 0;

  constructor(kind: number, family: AddressFamily) {
    this.#kind = kind;
    this.#family = family;
  }

  get count(): number {
    return this.#count;
  }

  get bytes(): number {
    return this.#length * 4;
  }

  /** Adds the datagram in a slot, with its endpoint. */
  add(slots: DatagramSlots, slot: number, tag: number): void {
    const bytes = slots.lengths[slot];
    const dataWords = (bytes + 3) >> 2;
    const endpointWords = ENDPOINT_USED_WORDS[this.#family];
    this.#makeRoom(1 + endpointWords + dataWords);
    const words = this.#words;
    let to = this.#length;
    words[to++] = (tag << 16) | bytes;
    const endpoint = slot * ENDPOINT_WORDS;
    for (let word = 0; word < endpointWords; word++) words[to++] = slots.endpointWords[endpoint + word];
    const from = (slot * slots.stride) >> 2;
    for (let word = 0; word < dataWords; word++) words[to++] = slots.words32[from + word];
    this.#length = to;
    this.#count++;
  }

  /** Returns the bundle, which now belongs to the caller, and starts the next one. */
  take(stamp?: WayStamp): Uint8Array {
    if (stamp !== undefined) {
      this.#makeRoom(STAMP_WORDS);
      this.#words[this.#length++] = stamp.run;
      this.#words[this.#length++] = stamp.term;
      this.#words[this.#length++] = stamp.way;
    }
    this.#words[0] = (this.#count << 16) | (this.#family << 8) | this.#kind;
    const bundle = new Uint8Array(this.#words.slice(0, this.#length).buffer);
    this.#length = HEAD_WORDS;
    this.#count = 0;
    return bundle;
  }

  #makeRoom(words: number): void {
    if (this.#length + words <= this.#words.length) return;
    const larger = new Int32Array(Math.max(this.#words.length * 2, this.#length + words));
    larger.set(this.#words.subarray(0, this.#length));
    this.#words = larger;
  }
}

/** Reads the records of a bundle one by one into slots. */
export class BundleReader {
  readonly family: AddressFamily;
  /** The tag of the last record read. */
  tag = 0;
  readonly #words: Int32Array;
  #left: number;
  #at = HEAD_WORDS;

  /** @throws {RangeError} if the message is not a bundle */
  constructor(message: Uint8Array) {
    if (message.length < HEAD_WORDS * 4 || message.length % 4 !== 0) throw new RangeError('not a bundle of datagrams');
    const aligned = message.byteOffset % 4 === 0 ? message : message.slice();
    this.#words = new Int32Array(aligned.buffer, aligned.byteOffset, aligned.length / 4);
    const family = (this.#words[0] >>> 8) & 0xff;
    if (family !== 4 && family !== 6) throw new RangeError(`bundle of datagrams has unknown IP version ${family}`);
    this.family = family;
    this.#left = this.#words[0] >>> 16;
  }

  get left(): number {
    return this.#left;
  }

  /** Returns the stamp after the records, if there is one. */
  findStamp(): WayStamp | undefined {
    const words = this.#words;
    const headWords = 1 + ENDPOINT_USED_WORDS[this.family];
    let at = this.#at;
    for (let left = this.#left; left > 0 && at < words.length; left--)
      at += headWords + (((words[at] & 0xffff) + 3) >> 2);
    return at + STAMP_WORDS > words.length ? undefined : { run: words[at], term: words[at + 1], way: words[at + 2] };
  }

  /**
   * Reads the next record into a slot: endpoint, datagram, length.
   * @throws {RangeError} if the record is truncated, or its datagram is longer than the slot
   */
  read(slots: DatagramSlots, slot: number): void {
    const words = this.#words;
    const endpointWords = ENDPOINT_USED_WORDS[this.family];
    let at = this.#at;
    const bytes = words[at] & 0xffff;
    const dataWords = (bytes + 3) >> 2;
    if (at + 1 + endpointWords + dataWords > words.length || bytes > slots.stride) {
      throw new RangeError('bundle of datagrams is truncated');
    }
    this.tag = words[at++] >>> 16;
    const endpoint = slot * ENDPOINT_WORDS;
    for (let word = 0; word < endpointWords; word++) slots.endpointWords[endpoint + word] = words[at++];
    const to = (slot * slots.stride) >> 2;
    for (let word = 0; word < dataWords; word++) slots.words32[to + word] = words[at++];
    slots.lengths[slot] = bytes;
    this.#at = at;
    this.#left--;
  }

  /** Reads records into the slots until either ends, and returns their number. @throws {RangeError} like `read` */
  readBatch(slots: DatagramSlots): number {
    const count = Math.min(this.#left, slots.capacity);
    for (let slot = 0; slot < count; slot++) this.read(slots, slot);
    return count;
  }
}

/** Returns the number of datagrams in a bundle. */
export function bundleCount(bundle: Uint8Array): number {
  return bundle[2] | (bundle[3] << 8);
}

const HEAD_WORDS = 1;
const STAMP_WORDS = 3;
const INITIAL_WORDS = 4096;
