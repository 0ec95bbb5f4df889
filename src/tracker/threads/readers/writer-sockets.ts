/**
 * The writer's sockets at an address that readers serve too. To the front ends they look like ordinary ones. But they also receive what the
 * readers pass on, and let readers send replies that come in large numbers, since sending is most of the work.
 */
import type { AddressFamily } from '../../../net/address.ts';
import type { OnRequest, TcpAcceptor } from '../../../net/tcp/tcp-acceptor.ts';
import { type DatagramSlots, ENDPOINT_BYTES } from '../../../net/udp/datagram-slots.ts';
import { BATCH_SLOTS, type UdpSocket } from '../../../net/udp/udp-socket.ts';
import { BundleReader, BundleWriter } from '../../base/messages/datagram-bundle.ts';
import { KIND_REPLIES } from '../../base/messages/forward-messages.ts';
import type { Replies } from './reader-messages.ts';

export interface Senders {
  /** Returns `Replies.until` for replies that are made now, or undefined if no reader can take them. */
  deadline(): bigint | undefined;
  send(replies: Replies): void;
}

export class WriterUdpSocket implements UdpSocket {
  readonly family: AddressFamily;
  readonly host: string;
  readonly port: number;
  readonly received: DatagramSlots;
  readonly outgoing: DatagramSlots;
  readonly #id: number;
  readonly #own: UdpSocket;
  readonly #senders: Senders;
  readonly #onClose: () => void;
  readonly #replies: BundleWriter;
  #onBatch: (count: number) => void = () => {};
  #queued = 0;
  /** True during a batch from this thread's own socket. Those replies are its share of the work. */
  #isOwnBatch = false;
  #isClosed = false;

  constructor(id: number, own: UdpSocket, senders: Senders, onClose: () => void) {
    this.family = own.family;
    this.host = own.host;
    this.port = own.port;
    this.received = own.received;
    this.outgoing = own.outgoing;
    this.#id = id;
    this.#own = own;
    this.#senders = senders;
    this.#onClose = onClose;
    this.#replies = new BundleWriter(KIND_REPLIES, own.family);
  }

  get isResting(): boolean {
    return this.#own.isResting ?? false;
  }

  get unsent(): number {
    return this.#own.unsent;
  }

  get isBehind(): boolean {
    return this.#own.isBehind ?? false;
  }

  set isBehind(isBehind: boolean) {
    this.#own.isBehind = isBehind;
  }

  start(onBatch: (count: number) => void): void {
    this.#onBatch = onBatch;
    this.#own.start((count) => {
      this.#isOwnBatch = true;
      onBatch(count);
      this.flush();
      this.#isOwnBatch = false;
    });
  }

  /** Receives datagrams from a reader. */
  take(message: Uint8Array): void {
    for (const bundle = new BundleReader(message); bundle.left > 0; this.flush()) {
      this.#onBatch(bundle.readBatch(this.received));
    }
  }

  reserve(): number {
    if (this.#queued === BATCH_SLOTS) this.flush();
    return this.#own.reserve();
  }

  queue(bytes: number): void {
    this.#queued++;
    this.#own.queue(bytes);
  }

  flush(): void {
    const count = this.#queued;
    this.#queued = 0;
    const until = this.#isOwnBatch || this.#isClosed || count < FEWEST_DATAGRAMS ? undefined : this.#senders.deadline();
    if (until === undefined) {
      this.#own.flush();
      return;
    }
    for (let slot = 0; slot < count; slot++) this.#replies.add(this.outgoing, slot, 0);
    this.#own.drop();
    this.#senders.send({ id: this.#id, until, bundle: this.#replies.take() });
  }

  drop(): void {
    this.#queued = 0;
    this.#own.drop();
  }

  takeKernelDrops(): number {
    return this.#own.takeKernelDrops?.() ?? 0;
  }

  close(): void {
    this.#isClosed = true;
    this.#own.close();
    this.#onClose();
  }
}

export class WriterTcpAcceptor implements TcpAcceptor {
  readonly family: AddressFamily;
  readonly port: number;
  readonly #id: number;
  readonly #own: TcpAcceptor;
  readonly #senders: Senders;
  readonly #onClose: () => void;
  #onRequest: OnRequest = () => {};
  /** True during a request that this thread has accepted itself, and after `close`. */
  #repliesItself = false;
  /** The replies in this turn of the event loop, and those of them that a reader will send. */
  #count = 0;
  #collected: { until: bigint; connections: { fd: number; reply: Uint8Array }[] } | undefined;

  constructor(id: number, own: TcpAcceptor, senders: Senders, onClose: () => void) {
    this.family = own.family;
    this.port = own.port;
    this.#id = id;
    this.#own = own;
    this.#senders = senders;
    this.#onClose = onClose;
  }

  start(onRequest: OnRequest): void {
    this.#onRequest = onRequest;
    this.#own.start((fd, head, endpoint) => {
      this.#repliesItself = true;
      onRequest(fd, head, endpoint);
      this.#repliesItself = false;
    });
  }

  /** Receives a connection from a reader. */
  take(fd: number, bytes: Uint8Array): void {
    this.#onRequest(fd, bytes.subarray(ENDPOINT_BYTES), bytes.subarray(0, ENDPOINT_BYTES));
  }

  replyAndClose(fd: number, reply: Uint8Array, bytes: number): void {
    const collected = this.#repliesItself ? undefined : this.#collect();
    if (collected === undefined) this.#own.replyAndClose(fd, reply, bytes);
    else collected.push({ fd, reply: new Uint8Array(reply.subarray(0, bytes)) });
  }

  /** Hands the collected replies to a reader. */
  flush(): void {
    if (this.#collected !== undefined) this.#senders.send({ id: this.#id, ...this.#collected });
    this.#collected = undefined;
    this.#count = 0;
  }

  reply(fd: number, reply: Uint8Array, bytes: number): boolean {
    return this.#own.reply(fd, reply, bytes);
  }

  receive(fd: number, into: Uint8Array): number {
    return this.#own.receive(fd, into);
  }

  watch(fd: number, onReadable: () => void): { close(): void } {
    return this.#own.watch(fd, onReadable);
  }

  close(): void {
    this.flush();
    this.#repliesItself = true;
    this.#own.close();
    this.#onClose();
  }

  /** Returns the list for a reply that a reader should send. */
  #collect(): { fd: number; reply: Uint8Array }[] | undefined {
    if (this.#count++ === 0) setImmediate(() => this.flush());
    if (this.#collected === undefined && this.#count > OWN_CONNECTIONS) {
      const until = this.#senders.deadline();
      if (until !== undefined) this.#collected = { until, connections: [] };
    }
    return this.#collected?.connections;
  }
}

/** A message to another thread costs about as much as sending a quarter of this many replies. */
const FEWEST_DATAGRAMS = 32;
/** The writer sends this many replies of a turn itself. */
const OWN_CONNECTIONS = 3;
