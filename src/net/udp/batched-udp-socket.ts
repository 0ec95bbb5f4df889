import { type AddressFamily, familyOf } from '../address.ts';
import type { BoundSocket } from '../bound-socket.ts';
import { keepJoined } from '../discovery/keep-joined.ts';
import { multicastInterface } from '../discovery/multicast-interface.ts';
import { FloodFilter } from '../linux/flood-filter.ts';
import * as libc from '../linux/libc.ts';
import { ReceiveBuffer } from '../linux/receive-buffer.ts';
import { allowSharing, sharePort } from '../linux/shared-port.ts';
import { SOCKADDR_BYTES } from '../linux/socket-address.ts';
import { DatagramSlots, ENDPOINT_BYTES } from './datagram-slots.ts';
import { REST_MS, ReceivePace } from './receive-pace.ts';
import { SendBatch } from './send-batch.ts';
import {
  BATCH_SLOTS,
  RECEIVE_STRIDE,
  SEND_STRIDE,
  SOCKET_BUFFER_BYTES,
  SocketError,
  type UdpSocket,
  type UdpSocketOptions,
} from './udp-socket.ts';

/**
 * UDP on Linux with recvmmsg and sendmmsg: two system calls handle up to BATCH_SLOTS datagrams, and no datagram needs an object.
 *
 * The event loop sleeps until the socket is readable, then drains it, at most ROUNDS_PER_WAKE batches at a time. The bound
 * keeps a flood of datagrams from delaying messages from other threads. While batches are full, the socket is not polled: the
 * kernel would notify the poll of every datagram that arrives or leaves. Nor is it polled while it rests, see `ReceivePace`.
 */
export function openBatchedUdpSocket(options: UdpSocketOptions): UdpSocket {
  return new BatchedUdpSocket(options);
}

/** Uses a socket from `share`. Its `close` leaves the descriptor open. */
export function borrowUdpSocket(socket: BoundSocket): UdpSocket {
  return new BatchedUdpSocket(socket, socket.fd);
}

const ROUNDS_PER_WAKE = 16;
/** Number of batches in a row after which to check for a flood. */
const ROUNDS_PER_LOOK = 4;

/** Layout of struct mmsghdr and struct iovec on 64-bit Linux, in 32-bit words. */
const MESSAGE_WORDS = 16;
const FLAGS_WORD = 12;
const RECEIVED_LENGTH_WORD = 14;
const VECTOR_WORDS = 4;

class BatchedUdpSocket implements UdpSocket {
  readonly family: AddressFamily;
  readonly host: string;
  readonly port: number;
  readonly received = new DatagramSlots(BATCH_SLOTS, RECEIVE_STRIDE);
  readonly outgoing = new DatagramSlots(BATCH_SLOTS, SEND_STRIDE);
  unsent = 0;
  isBehind = false;
  isResting = false;

  #fd: number;
  readonly #isBorrowed: boolean;
  readonly #receiveOnly: boolean;
  readonly #receive: ReceiveBatch;
  readonly #send: SendBatch;
  /** Kept here so that it is not garbage-collected. */
  #poll: libc.Poll | undefined;
  /** Continues to drain a socket that is not polled. */
  #nextDrain: NodeJS.Immediate | undefined;
  /** Does the same after a rest. */
  #rest: NodeJS.Timeout | undefined;
  readonly #pace = new ReceivePace();
  /** `#count` when the socket was last empty. */
  #countWhenDrained = 0;
  #onBatch: (count: number) => void = () => {};
  /** Number of datagrams in `outgoing` that wait for `flush`, and thus the next free slot. */
  #queued = 0;
  #closed = false;
  #floods: FloodFilter;
  #buffer: ReceiveBuffer;
  readonly #stopJoining: (() => void) | undefined;
  /** Number of datagrams received so far. */
  #count = 0;

  constructor({ host, port, group, broadcast }: UdpSocketOptions, borrowed?: number) {
    const shared = group ?? broadcast;
    const family = familyOf(shared ?? host);
    if (family === undefined) throw new SocketError('EINVAL', `cannot bind ${shared ?? host}: not an IP address`);
    const joinedOn = group === undefined ? undefined : multicastInterface(host, group);
    this.family = family;
    this.host = host;
    this.#receiveOnly = shared !== undefined;
    this.#receive = describe(this.received, family);
    this.#send = new SendBatch(this.outgoing, family);
    this.#isBorrowed = borrowed !== undefined;
    this.#fd = borrowed ?? openDescriptor(family, this.#receiveOnly);
    // A socket bound to the group's address receives nothing that was sent to an address of this machine.
    this.port = this.#isBorrowed ? port : libc.bindSocket(this.#fd, family, shared ?? host, port);
    this.#floods = new FloodFilter(this.#fd, family, this.received);
    this.#buffer = new ReceiveBuffer(this.#fd);
    if (group !== undefined && joinedOn !== undefined) {
      libc.joinGroup(this.#fd, group, joinedOn);
      this.#stopJoining = keepJoined(
        () => libc.addMembership(this.#fd, group, joinedOn),
        () => this.#replace(group, joinedOn),
      );
    }
  }

  start(onBatch: (count: number) => void): void {
    this.#onBatch = onBatch;
    this.#poll = libc.pollReadable(this.#fd, () => this.#drain());
  }

  reserve(): number {
    if (this.#queued === BATCH_SLOTS) this.flush();
    return this.#queued;
  }

  queue(bytes: number): void {
    this.outgoing.lengths[this.#queued++] = bytes;
  }

  flush(): void {
    const count = this.#queued;
    this.#queued = 0;
    if (count === 0 || this.#closed) return;
    if (this.#receiveOnly) {
      this.unsent += count;
      return;
    }
    this.unsent += this.#send.send(this.#fd, count);
  }

  drop(): void {
    this.#queued = 0;
  }

  takeKernelDrops(): number {
    if (this.#closed) return 0;
    const before = this.#buffer.dropped;
    this.#buffer.update();
    return this.#buffer.dropped - before;
  }

  share(count: number): BoundSocket[] {
    const { family, host, port } = this;
    return sharePort({ fd: this.#fd, family, host, port }, count, () => {
      const fd = openDescriptor(family, false);
      allowSharing(fd);
      libc.bindSocket(fd, family, host, port);
      return fd;
    });
  }

  close(): void {
    if (this.#closed) return;
    this.flush();
    this.#closed = true;
    this.#stopJoining?.();
    this.#closeDescriptor();
  }

  #closeDescriptor(): void {
    this.#poll?.close();
    clearImmediate(this.#nextDrain);
    clearTimeout(this.#rest);
    this.#nextDrain = undefined;
    this.#rest = undefined;
    this.#floods.close();
    if (!this.#isBorrowed) libc.close(this.#fd);
  }

  /** Continues with a new socket of the kernel. @throws {SocketError} and keeps the old one */
  #replace(group: string, joinedOn: string): void {
    if (this.#closed) return;
    const fd = openDescriptor(this.family, true);
    libc.bindSocket(fd, this.family, group, this.port);
    libc.joinGroup(fd, group, joinedOn);
    this.#closeDescriptor();
    this.#fd = fd;
    this.#floods = new FloodFilter(fd, this.family, this.received);
    this.#buffer = new ReceiveBuffer(fd);
    this.#count = 0;
    this.#countWhenDrained = 0;
    if (this.#poll !== undefined) this.start(this.#onBatch);
  }

  #drain(): void {
    const { messageWords, messages } = this.#receive;
    const { lengths } = this.received;
    let isPolled = this.#nextDrain === undefined && this.#rest === undefined;
    this.#nextDrain = undefined;
    this.#rest = undefined;
    for (let round = 1; round <= ROUNDS_PER_WAKE && !this.#closed; round++) {
      const count = libc.recvmmsg(this.#fd, messages, BATCH_SLOTS, libc.MSG_DONTWAIT, null);
      if (count <= 0) {
        this.#waitForMore(isPolled);
        return;
      }
      if (isPolled && count === BATCH_SLOTS) {
        this.#poll!.pause();
        isPolled = false;
      }
      for (let slot = 0; slot < count; slot++) {
        const at = slot * MESSAGE_WORDS;
        const cut = messageWords[at + FLAGS_WORD] & libc.MSG_TRUNC;
        lengths[slot] = cut ? RECEIVE_STRIDE : messageWords[at + RECEIVED_LENGTH_WORD];
      }
      this.#count += count;
      if (round % ROUNDS_PER_LOOK === 0 || this.isBehind) this.#floods.look(this.#count, count, this.isBehind);
      this.#onBatch(count);
      this.flush();
      // Continue even after a partial batch: more may have arrived meanwhile. Only an empty socket ends the loop.
    }
    if (!isPolled && !this.#closed) this.#nextDrain = setImmediate(() => this.#drain());
  }

  #waitForMore(isPolled: boolean): void {
    const rests = this.#pace.drained(this.#count - this.#countWhenDrained, performance.now());
    this.#countWhenDrained = this.#count;
    this.isResting = rests;
    if (rests) this.#rest = setTimeout(() => this.#drain(), REST_MS);
    if (rests && isPolled) this.#poll!.pause();
    if (!rests && !isPolled) this.#poll!.resume();
  }
}

/** Opens a socket with large buffers. @param isShared whether other sockets may bind the same address and port */
function openDescriptor(family: AddressFamily, isShared: boolean): number {
  const fd = libc.openSocket(family, libc.SOCK_DGRAM);
  for (const [force, plain] of [
    [libc.SO_RCVBUFFORCE, libc.SO_RCVBUF],
    [libc.SO_SNDBUFFORCE, libc.SO_SNDBUF],
  ]) {
    libc.setOption(fd, libc.SOL_SOCKET, force, SOCKET_BUFFER_BYTES) ||
      libc.setOption(fd, libc.SOL_SOCKET, plain, SOCKET_BUFFER_BYTES);
  }
  // The kernel numbers each IPv4 datagram that it may have to split, which costs a twentieth of a reply. So SendBatch allows it only
  // for those that need it.
  if (family === 4) libc.refuseLongDatagrams(fd);
  if (isShared) libc.setOption(fd, libc.SOL_SOCKET, libc.SO_REUSEADDR, 1);
  return fd;
}

/** Describes the receive slots to the kernel: headers that point to the endpoints, the vectors and the bytes. */
interface ReceiveBatch {
  /** Address of the array of struct mmsghdr. */
  readonly messages: number;
  readonly messageWords: Uint32Array;
  /** Kept alive because the kernel writes through pointers to it. */
  readonly vectors: BigUint64Array;
}

function describe(slots: DatagramSlots, family: AddressFamily): ReceiveBatch {
  const vectors = new BigUint64Array(slots.capacity * 2);
  const messageWords = new Uint32Array(slots.capacity * MESSAGE_WORDS);
  const messages = new DataView(messageWords.buffer);
  const bytesAt = libc.addressOf(slots.bytes);
  const endpointsAt = libc.addressOf(slots.endpoints);
  const vectorsAt = libc.addressOf(new Uint8Array(vectors.buffer));
  for (let slot = 0; slot < slots.capacity; slot++) {
    vectors[slot * 2] = BigInt(bytesAt + slot * slots.stride);
    vectors[slot * 2 + 1] = BigInt(slots.stride);
    const at = slot * MESSAGE_WORDS * 4;
    messages.setBigUint64(at, BigInt(endpointsAt + slot * ENDPOINT_BYTES), true);
    messages.setUint32(at + 8, SOCKADDR_BYTES[family], true);
    messages.setBigUint64(at + 16, BigInt(vectorsAt + slot * VECTOR_WORDS * 4), true);
    messages.setBigUint64(at + 24, 1n, true);
  }
  return {
    messages: libc.addressOf(new Uint8Array(messageWords.buffer)),
    messageWords,
    vectors,
  };
}
