import { type AddressFamily, familyOf } from '../address.ts';
import type { BoundSocket } from '../bound-socket.ts';
import * as libc from '../linux/libc.ts';
import { allowSharing, sharePort } from '../linux/shared-port.ts';
import { ENDPOINT_BYTES } from '../udp/datagram-slots.ts';
import { SocketError } from '../udp/udp-socket.ts';
import { HEAD_BYTES, type OnRequest, type TcpAcceptor } from './tcp-acceptor.ts';

/**
 * Accepts with TCP_DEFER_ACCEPT: the kernel reports a connection only once its first bytes have arrived. A request then costs
 * five system calls (accept, recv, send, shutdown, close), and a connection that never sends anything costs none.
 */
export function openTcpAcceptor({ host, port }: { host: string; port: number }): TcpAcceptor {
  const family = familyOf(host);
  if (family === undefined) throw new SocketError('EINVAL', `cannot listen on ${host}: not an IP address`);
  return new BatchedTcpAcceptor(listenOn(family, host, port, false), false);
}

/** Uses a socket from `share`. Its `close` leaves the descriptor open. */
export function borrowTcpAcceptor(socket: BoundSocket): TcpAcceptor {
  return new BatchedTcpAcceptor(socket, true);
}

function listenOn(family: AddressFamily, host: string, port: number, isShared: boolean): BoundSocket {
  const fd = libc.openSocket(family, libc.SOCK_STREAM);
  libc.setOption(fd, libc.IPPROTO_TCP, libc.TCP_DEFER_ACCEPT, DEFER_SECONDS);
  if (isShared) allowSharing(fd);
  const bound = libc.bindSocket(fd, family, host, port);
  if (libc.listen(fd, BACKLOG) < 0) {
    const error = libc.systemError(`cannot listen on port ${bound}`);
    libc.close(fd);
    throw error;
  }
  return { fd, family, host, port: bound };
}

const BACKLOG = 4096;
const DEFER_SECONDS = 10;
/** Connections accepted before the event loop continues, so that datagrams are not delayed. */
const ACCEPTS_PER_WAKE = 64;
/** How long to stop accepting when the process has run out of file descriptors. */
const PAUSE_WITHOUT_DESCRIPTORS_MS = 100;

class BatchedTcpAcceptor implements TcpAcceptor {
  readonly family: AddressFamily;
  readonly port: number;
  readonly #fd: number;
  readonly #host: string;
  readonly #isBorrowed: boolean;
  readonly #endpointBytes = Uint32Array.of(ENDPOINT_BYTES);
  #onRequest: OnRequest = (fd) => libc.close(fd);
  /** Kept here so that it is not garbage-collected. */
  #poll: { close(): void } | undefined;
  #pause: NodeJS.Timeout | undefined;
  #closed = false;

  constructor({ fd, family, host, port }: BoundSocket, isBorrowed: boolean) {
    this.family = family;
    this.port = port;
    this.#fd = fd;
    this.#host = host;
    this.#isBorrowed = isBorrowed;
  }

  start(onRequest: OnRequest): void {
    this.#onRequest = onRequest;
    this.#watch();
  }

  replyAndClose(fd: number, reply: Uint8Array, bytes: number): void {
    // The reply and its end leave in one packet. `close` alone would discard the reply if the client has sent more.
    libc.send(fd, reply, bytes, libc.MSG_DONTWAIT | libc.MSG_NOSIGNAL | libc.MSG_MORE);
    libc.shutdown(fd, libc.SHUT_WR);
    libc.close(fd);
  }

  reply(fd: number, reply: Uint8Array, bytes: number): boolean {
    const sent = libc.send(fd, reply, bytes, libc.MSG_DONTWAIT | libc.MSG_NOSIGNAL);
    return sent === bytes || libc.wasReset(sent);
  }

  receive(fd: number, into: Uint8Array): number {
    const bytes = libc.recv(fd, into, into.length, libc.MSG_DONTWAIT);
    return bytes < 0 && libc.errno() !== libc.EAGAIN ? 0 : bytes;
  }

  watch(fd: number, onReadable: () => void): { close(): void } {
    return libc.pollReadable(fd, onReadable);
  }

  share(count: number): BoundSocket[] {
    const { family, port } = this;
    const host = this.#host;
    return sharePort({ fd: this.#fd, family, host, port }, count, () => listenOn(family, host, port, true).fd);
  }

  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    clearTimeout(this.#pause);
    this.#poll?.close();
    if (!this.#isBorrowed) libc.close(this.#fd);
  }

  #watch(): void {
    this.#poll = libc.pollReadable(this.#fd, () => this.#serveSome());
  }

  /** Each step runs for all connections before the next begins, so that its code stays in the CPU's caches. */
  #serveSome(): void {
    const accepted = this.#acceptSome();
    for (const slot of accepted) slot.bytes = this.receive(slot.fd, slot.head);
    for (const { fd, head, bytes, endpoint } of accepted) {
      if (bytes === 0 || this.#closed) libc.close(fd);
      else this.#onRequest(fd, head.subarray(0, Math.max(bytes, 0)), endpoint);
    }
  }

  #acceptSome(): Slot[] {
    const accepted: Slot[] = [];
    while (accepted.length < ACCEPTS_PER_WAKE && !this.#closed) {
      if (slots.length === accepted.length) slots.push(newSlot());
      const slot = slots[accepted.length];
      this.#endpointBytes[0] = ENDPOINT_BYTES;
      slot.fd = libc.accept4(this.#fd, slot.endpoint, this.#endpointBytes, libc.ACCEPT_FLAGS);
      if (slot.fd < 0) {
        // Serving the accepted ones usually frees their descriptors.
        if (accepted.length === 0 && lacksDescriptors()) this.#pauseAccepting();
        break;
      }
      accepted.push(slot);
    }
    return accepted;
  }

  /** Without a pause, the waiting connections would wake the event loop over and over although none can be accepted. */
  #pauseAccepting(): void {
    this.#poll?.close();
    this.#pause = setTimeout(() => this.#watch(), PAUSE_WITHOUT_DESCRIPTORS_MS);
  }
}

/** A connection that is accepted and not yet served. */
interface Slot {
  fd: number;
  readonly endpoint: Uint8Array;
  readonly head: Uint8Array;
  /** What `receive` has returned for `head`. */
  bytes: number;
}

/** At most ACCEPTS_PER_WAKE. The acceptors of a thread share them, since each is done with them before the next wakes. */
const slots: Slot[] = [];

function newSlot(): Slot {
  return { fd: -1, endpoint: new Uint8Array(ENDPOINT_BYTES), head: new Uint8Array(HEAD_BYTES), bytes: 0 };
}

function lacksDescriptors(): boolean {
  const errno = libc.errno();
  return errno === libc.EMFILE || errno === libc.ENFILE;
}
