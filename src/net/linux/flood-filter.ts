import type { AddressFamily } from '../address.ts';
import { type DatagramSlots, ENDPOINT_ADDRESS, ENDPOINT_WORDS } from '../udp/datagram-slots.ts';
import * as libc from './libc.ts';
import { ReceiveBuffer } from './receive-buffer.ts';

/**
 * Prevents one sender from filling a socket's receive buffer at the expense of all others. A full buffer drops datagrams of every
 * sender alike, and a program cannot always read as fast as another one sends. So this class gives the kernel a filter that drops
 * most of a flood before it reaches the buffer.
 *
 * While the buffer is more than half full, each check picks a random datagram from the last batch. If two checks in a row find
 * the same source, that source probably has a large share of the buffer, so it is restricted for a while (the idea of CHOKe: Pan,
 * Prabhakar and Psounis, 2000). Many clients that are busy at the same time are not restricted, because two checks hardly ever
 * find the same one. A source is an IPv4 address or an IPv6 /64.
 *
 * A client that waits for replies before it sends more requests never fills the buffer, however fast it is.
 */
export class FloodFilter {
  readonly #fd: number;
  readonly #family: AddressFamily;
  readonly #received: DatagramSlots;
  readonly #buffer: ReceiveBuffer;
  /** Restricted sources, the latest last. */
  #sources: Source[] = [];
  #suspect: Source | undefined;
  /** The share of datagrams from restricted sources that the filter lets through, 0 to 1. */
  #share = 1;
  /** At the last check: the total number of datagrams read, and of those that the kernel dropped. */
  #lastRead = 0;
  #lastDropped = 0;
  /** Datagrams dropped up to the last review. */
  #droppedBefore = 0;
  #timer: NodeJS.Timeout | undefined;

  constructor(fd: number, family: AddressFamily, received: DatagramSlots) {
    this.#fd = fd;
    this.#family = family;
    this.#received = received;
    this.#buffer = new ReceiveBuffer(fd);
  }

  /**
   * Checks for a flood. Call it regularly while the socket never runs empty.
   * @param read number of datagrams read from the socket so far
   * @param count number of datagrams in the last batch, which is still in the slots
   * @param isBehind true if the reader cannot keep up, although it empties the buffer
   */
  look(read: number, count: number, isBehind: boolean): void {
    if (!this.#buffer.update()) return;
    const dropped = this.#buffer.dropped - this.#lastDropped;
    const taken = read - this.#lastRead;
    this.#lastDropped = this.#buffer.dropped;
    this.#lastRead = read;
    const isCrowded = this.#buffer.usedShare >= CROWDED_SHARE;
    // In a small batch, two datagrams from one client prove nothing.
    if ((!isCrowded && !isBehind) || count < this.#received.capacity / 2) return;

    const source = this.#sourceOf(Math.floor(Math.random() * count));
    const isFlooding = this.#suspect?.high === source.high && this.#suspect.low === source.low;
    this.#suspect = source;
    if (isFlooding) this.#restrict(source);
    if (this.#sources.length === 0) return;
    const processed = isCrowded ? taken / (taken + dropped) : this.#share;
    const share = Math.max(SMALLEST_SHARE, processed * SHARE_OF_CAPACITY);
    if (!isFlooding && share >= this.#share) return;
    this.#share = Math.min(share, this.#share);
    this.#attach();
  }

  close(): void {
    clearInterval(this.#timer);
  }

  #sourceOf(slot: number): Source {
    const { endpointWords } = this.#received;
    const at = slot * ENDPOINT_WORDS + (ENDPOINT_ADDRESS[this.#family] >> 2);
    return { high: endpointWords[at], low: this.#family === 4 ? 0 : endpointWords[at + 1] };
  }

  #restrict({ high, low }: Source): void {
    this.#sources = this.#sources.filter((known) => known.high !== high || known.low !== low).slice(1 - MOST_SOURCES);
    this.#sources.push({ high, low });
    if (this.#timer !== undefined) return;
    this.#droppedBefore = this.#buffer.dropped;
    this.#timer = setInterval(() => this.#review(), REVIEW_MS).unref();
  }

  /** Lifts the restrictions once the flood is over. The kernel's count of drops includes what the filter drops. */
  #review(): void {
    this.#buffer.update();
    const dropped = this.#buffer.dropped - this.#droppedBefore;
    this.#droppedBefore = this.#buffer.dropped;
    if (dropped > FLOOD_DATAGRAMS) return;
    clearInterval(this.#timer);
    this.#timer = undefined;
    this.#sources = [];
    this.#share = 1;
    this.#attach();
  }

  #attach(): void {
    libc.attachFilter(this.#fd, filterProgram(this.#family, this.#sources, this.#share));
  }
}

interface Source {
  /** The first two words of the address in native byte order. IPv4 has only `high`. */
  readonly high: number;
  readonly low: number;
}

/** Check for a flood only if the buffer is at least this full. Absorbing short bursts is its purpose. */
const CROWDED_SHARE = 1 / 2;
/** All restricted sources together may use at most this share of the datagrams that the program can read. */
const SHARE_OF_CAPACITY = 1 / 2;
const SMALLEST_SHARE = 1 / 4096;
const REVIEW_MS = 5_000;
/** More dropped datagrams than this between two reviews mean that the flood continues. */
const FLOOD_DATAGRAMS = 5_000;
/** Maximum number of restricted sources. The kernel compares each datagram with all of them. */
const MOST_SOURCES = 32;

/**
 * Returns a classic BPF program (Linux, Documentation/networking/filter.rst) that accepts a random share of the datagrams from
 * the given sources, and all datagrams from others.
 */
function filterProgram(family: AddressFamily, sources: readonly Source[], share: number): Uint32Array {
  const program: number[] = [];
  const add = (code: number, value: number, ifTrue = 0, ifFalse = 0) => {
    program.push(code | (ifTrue << 16) | (ifFalse << 24), value >>> 0);
  };
  const keptBelow = Math.floor(share * (2 ** 32 - 1));
  const sourceAt = NETWORK_HEADER + (family === 4 ? 12 : 8);
  for (const { high, low } of sources) {
    add(LOAD_WORD, sourceAt);
    add(JUMP_IF_EQUAL, bigEndian(high), 0, family === 4 ? 4 : 6);
    if (family === 6) {
      add(LOAD_WORD, sourceAt + 4);
      add(JUMP_IF_EQUAL, bigEndian(low), 0, 4);
    }
    add(LOAD_WORD, RANDOM_NUMBER);
    add(JUMP_IF_AT_LEAST, keptBelow, 0, 1);
    add(RETURN, 0);
    add(RETURN, WHOLE_DATAGRAM);
  }
  add(RETURN, WHOLE_DATAGRAM);
  return Uint32Array.from(program);
}

/** Instruction codes, e.g. BPF_LD | BPF_W | BPF_ABS, from linux/bpf_common.h. */
const LOAD_WORD = 0x20;
const JUMP_IF_EQUAL = 0x15;
const JUMP_IF_AT_LEAST = 0x35;
const RETURN = 0x06;
const WHOLE_DATAGRAM = 0xffff_ffff;
/** SKF_NET_OFF and SKF_AD_OFF + SKF_AD_RANDOM from linux/filter.h. */
const NETWORK_HEADER = -0x10_0000;
const RANDOM_NUMBER = -0x1000 + 56;

function bigEndian(word: number): number {
  return ((word & 0xff) << 24) | ((word & 0xff00) << 8) | ((word >>> 8) & 0xff00) | (word >>> 24);
}
