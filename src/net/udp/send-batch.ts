import { randomFillSync } from 'node:crypto';
import type { AddressFamily } from '../address.ts';
import * as libc from '../linux/libc.ts';
import { SOCKADDR_BYTES } from '../linux/socket-address.ts';
import { type DatagramSlots, ENDPOINT_BYTES, ENDPOINT_USED_WORDS, ENDPOINT_WORDS } from './datagram-slots.ts';

/**
 * Sends the datagrams in slots with one `sendmmsg`. Datagrams of the same length to the same endpoint form a group, which passes
 * through the network stack as one packet and is split at the end (UDP_SEGMENT, udp(7)). This is common: a client announces
 * thousands of torrents from one port, and an instance forwards the requests of all its clients from one port. The receiver still
 * gets separate datagrams. Only the order between endpoints may change.
 */
export class SendBatch {
  readonly #slots: DatagramSlots;
  readonly #family: AddressFamily;
  readonly #endpointWords: number;
  /** False once the kernel has refused to split a group, because it is too old or the device cannot compute checksums. */
  #canSegment = true;

  /** Slots not sent yet: in their original order, and ordered by group. */
  readonly #pending: Uint8Array;
  readonly #ordered: Uint8Array;
  /** The group of each pending slot. */
  readonly #groupOf: Uint8Array;
  /** Hash table with open addressing: maps endpoint and length to the group's number + 1; 0 is a free place. */
  readonly #table = new Uint8Array(TABLE_PLACES);
  /** For each group: its first slot, its number of datagrams, and the index of its first vector. */
  readonly #firstOf: Uint8Array;
  readonly #sizeOf: Uint8Array;
  readonly #startOf: Uint8Array;
  #groups = 0;

  // Read by the kernel: a struct mmsghdr and a control message for each group, a struct iovec for each datagram.
  readonly #messages: Uint32Array;
  readonly #controls: Uint32Array;
  readonly #vectors: Uint32Array;
  readonly #messagesAt: number;
  /** Addresses of each vector, and of each slot's bytes and endpoint, as low and high halves. */
  readonly #vectorsAt: Uint32Array;
  readonly #bytesAt: Uint32Array;
  readonly #endpointsAt: Uint32Array;

  constructor(slots: DatagramSlots, family: AddressFamily) {
    const { capacity } = slots;
    this.#slots = slots;
    this.#family = family;
    this.#endpointWords = ENDPOINT_USED_WORDS[family];
    this.#pending = new Uint8Array(capacity);
    this.#ordered = new Uint8Array(capacity);
    this.#groupOf = new Uint8Array(capacity);
    this.#firstOf = new Uint8Array(capacity);
    this.#sizeOf = new Uint8Array(capacity);
    this.#startOf = new Uint8Array(capacity);
    this.#messages = new Uint32Array(capacity * MESSAGE_WORDS);
    this.#controls = new Uint32Array(capacity * CONTROL_WORDS);
    this.#vectors = new Uint32Array(capacity * VECTOR_WORDS);
    this.#messagesAt = libc.addressOf(new Uint8Array(this.#messages.buffer));
    this.#vectorsAt = addresses(libc.addressOf(new Uint8Array(this.#vectors.buffer)), VECTOR_WORDS * 4, capacity);
    this.#bytesAt = addresses(libc.addressOf(slots.bytes), slots.stride, capacity);
    this.#endpointsAt = addresses(libc.addressOf(slots.endpoints), ENDPOINT_BYTES, capacity);
    const controls = addresses(libc.addressOf(new Uint8Array(this.#controls.buffer)), CONTROL_WORDS * 4, capacity);
    const endpoints = new DataView(slots.endpoints.buffer);
    for (let at = 0; at < capacity; at++) {
      endpoints.setUint16(at * ENDPOINT_BYTES, libc.domainOf(family), true);
      this.#messages[at * MESSAGE_WORDS + ENDPOINT_LENGTH] = SOCKADDR_BYTES[family];
      this.#messages[at * MESSAGE_WORDS + CONTROL] = controls[at * 2];
      this.#messages[at * MESSAGE_WORDS + CONTROL + 1] = controls[at * 2 + 1];
      // A struct cmsghdr with two bytes of data: the segment length.
      this.#controls[at * CONTROL_WORDS] = CONTROL_BYTES;
      this.#controls[at * CONTROL_WORDS + 2] = libc.SOL_UDP;
      this.#controls[at * CONTROL_WORDS + 3] = libc.UDP_SEGMENT;
    }
  }

  /**
   * Sends the first `count` slots.
   * @returns how many datagrams the kernel did not accept
   */
  send(fd: number, count: number): number {
    for (let slot = 0; slot < count; slot++) this.#pending[slot] = slot;
    let pending = count;
    let unsent = 0;
    let oneByOne = false;
    while (pending > 0) {
      this.#group(pending);
      let group = 0;
      while (group < this.#groups) {
        const messages = this.#messagesAt + group * MESSAGE_WORDS * 4;
        const sent = libc.sendmmsg(fd, messages, this.#groups - group, libc.MSG_DONTWAIT);
        if (sent > 0) {
          group += sent;
          continue;
        }
        const errno = libc.errno();
        if (errno === libc.EINTR) continue;
        // The send buffer is full. Drop the rest, as UDP may lose datagrams anyway.
        if (errno === libc.EAGAIN) return unsent + pending - this.#startOf[group];
        if (this.#sizeOf[group] > 1) {
          this.#canSegment = false;
          oneByOne = true;
          break;
        }
        // The kernel refused this datagram (no route, a firewall, or a narrow path). If it is the first of a group that was just
        // refused as a whole, the endpoint was the reason, and splitting still works.
        if (oneByOne && group === 0) this.#canSegment = true;
        if (errno !== libc.EMSGSIZE || !this.#sendInFragments(fd, messages)) unsent++;
        group++;
      }
      if (group === this.#groups) return unsent;
      // Send the rest of this batch one by one.
      const done = this.#startOf[group];
      this.#pending.set(this.#ordered.subarray(done, pending));
      pending -= done;
    }
    return unsent;
  }

  /** Sends one datagram that is too long for its path. The kernel does that by itself for IPv6. @returns false if it fails again */
  #sendInFragments(fd: number, message: number): boolean {
    if (this.#family === 6) return false;
    libc.forbidSplitting(fd, 4, false);
    const sent = libc.sendmmsg(fd, message, 1, libc.MSG_DONTWAIT);
    libc.refuseLongDatagrams(fd);
    return sent > 0;
  }

  /** Sorts the pending slots into groups and fills in the structures that the kernel reads. */
  #group(pending: number): void {
    const { lengths } = this.#slots;
    this.#table.fill(0);
    this.#groups = 0;
    for (let at = 0; at < pending; at++) {
      const slot = this.#pending[at];
      const group = this.#groupFor(slot, lengths[slot]);
      this.#groupOf[at] = group;
      this.#sizeOf[group]++;
    }
    for (let group = 0, start = 0; group < this.#groups; group++) {
      this.#describe(group, start);
      start += this.#sizeOf[group];
      // Counted again below, while filling in the vectors.
      this.#sizeOf[group] = 0;
    }
    for (let at = 0; at < pending; at++) {
      const slot = this.#pending[at];
      const group = this.#groupOf[at];
      const place = this.#startOf[group] + this.#sizeOf[group]++;
      this.#ordered[place] = slot;
      const vector = place * VECTOR_WORDS;
      this.#vectors[vector] = this.#bytesAt[slot * 2];
      this.#vectors[vector + 1] = this.#bytesAt[slot * 2 + 1];
      this.#vectors[vector + 2] = lengths[slot];
    }
  }

  /** Returns the group to which the slot belongs, and creates it if necessary. */
  #groupFor(slot: number, length: number): number {
    const endpoints = this.#slots.endpointWords;
    const at = slot * ENDPOINT_WORDS;
    let hash = length;
    for (let word = 0; word < this.#endpointWords; word++) {
      hash = (hash + Math.imul(endpoints[at + word], MULTIPLIERS[word])) | 0;
    }
    let place = hash >>> TABLE_SHIFT;
    if (this.#canSegment && length <= MAX_SEGMENT_BYTES) {
      for (; this.#table[place] !== 0; place = (place + 1) % TABLE_PLACES) {
        const group = this.#table[place] - 1;
        if (this.#sizeOf[group] < MAX_SEGMENTS && this.#isAlike(this.#firstOf[group], slot)) return group;
      }
      this.#table[place] = this.#groups + 1;
    }
    const group = this.#groups++;
    this.#firstOf[group] = slot;
    this.#sizeOf[group] = 0;
    return group;
  }

  #isAlike(a: number, b: number): boolean {
    const { endpointWords, lengths } = this.#slots;
    if (lengths[a] !== lengths[b]) return false;
    for (let word = 0; word < this.#endpointWords; word++) {
      if (endpointWords[a * ENDPOINT_WORDS + word] !== endpointWords[b * ENDPOINT_WORDS + word]) return false;
    }
    return true;
  }

  #describe(group: number, start: number): void {
    const slot = this.#firstOf[group];
    const size = this.#sizeOf[group];
    const at = group * MESSAGE_WORDS;
    this.#startOf[group] = start;
    this.#messages[at + ENDPOINT] = this.#endpointsAt[slot * 2];
    this.#messages[at + ENDPOINT + 1] = this.#endpointsAt[slot * 2 + 1];
    this.#messages[at + VECTORS] = this.#vectorsAt[start * 2];
    this.#messages[at + VECTORS + 1] = this.#vectorsAt[start * 2 + 1];
    this.#messages[at + VECTOR_COUNT] = size;
    this.#messages[at + CONTROL_LENGTH] = size > 1 ? CONTROL_WORDS * 4 : 0;
    this.#controls[group * CONTROL_WORDS + 4] = this.#slots.lengths[slot];
  }
}

/** Size of struct mmsghdr on 64-bit Linux and the offsets of its fields, in 32-bit words. */
const MESSAGE_WORDS = 16;
const ENDPOINT = 0;
const ENDPOINT_LENGTH = 2;
const VECTORS = 4;
const VECTOR_COUNT = 6;
const CONTROL = 8;
const CONTROL_LENGTH = 10;
const VECTOR_WORDS = 4;
/** A control message: a header of 16 bytes and 2 bytes of data, padded to 24 bytes. */
const CONTROL_WORDS = 6;
const CONTROL_BYTES = 18;

/** Fits the minimum MTU of IPv6, including all headers. */
const MAX_SEGMENT_BYTES = 1232;
/** Older kernels allow 64 (UDP_MAX_SEGMENTS). With this many, even the longest segments fit the maximum size of one datagram. */
const MAX_SEGMENTS = 48;
/** One hash multiplier per word of an endpoint: odd, and random because clients could choose ports that collide. */
const MULTIPLIERS = randomFillSync(new Int32Array(ENDPOINT_WORDS)).map((word) => word | 1);
/** Twice the number of slots in a batch. */
const TABLE_PLACES = 128;
const TABLE_SHIFT = 25;

/** Returns the addresses of an array's elements, as low and high halves. */
function addresses(start: number, stride: number, count: number): Uint32Array {
  const halves = new Uint32Array(count * 2);
  for (let i = 0; i < count; i++) {
    const address = start + i * stride;
    halves[i * 2] = address % 2 ** 32;
    halves[i * 2 + 1] = address / 2 ** 32;
  }
  return halves;
}
