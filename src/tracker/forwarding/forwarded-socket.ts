import type { MemberId } from '../../cluster/replicated-log.ts';
import type { AddressFamily } from '../../net/address.ts';
import { DatagramSlots, ENDPOINT_PORT_MASK, ENDPOINT_WORDS } from '../../net/udp/datagram-slots.ts';
import { BATCH_SLOTS, RECEIVE_STRIDE, SEND_STRIDE, type UdpSocket } from '../../net/udp/udp-socket.ts';
import { type BundleReader, BundleWriter } from '../base/messages/datagram-bundle.ts';
import { KIND_DATAGRAMS, KIND_REPLIES, type WayStamp } from '../base/messages/forward-messages.ts';
import { isSameStamp } from './way-stamp.ts';

/**
 * Presents the clients of slaves to the master as if they used a UDP socket of its own. Datagrams arrive in bundles from the
 * slaves. Replies go back in bundles to the slave that received the request.
 *
 * The return route is stored in the endpoint, in the two bytes that normally hold the address family: an index in
 * `#routes`, and the tag that the slave gave the datagram. Any code that keeps an endpoint thus keeps the route too.
 */
export class ForwardedSocket implements UdpSocket {
  readonly family: AddressFamily;
  readonly host = '';
  readonly port = 0;
  readonly received = new DatagramSlots(BATCH_SLOTS, RECEIVE_STRIDE);
  readonly outgoing = new DatagramSlots(BATCH_SLOTS, SEND_STRIDE);
  readonly unsent = 0;
  readonly #send: (to: MemberId, message: Uint8Array) => void;
  /** Where datagrams have come from. Holds at most MOST_ROUTES; new ones then replace the oldest. */
  readonly #routes: { readonly slave: MemberId; readonly stamp: WayStamp | undefined }[] = [];
  #nextPlace = 0;
  readonly #replies: BundleWriter;
  readonly #requests: BundleWriter;
  #onBatch: (count: number) => void = () => {};
  #queued = 0;

  /** @param send sends a message to another instance */
  constructor(family: AddressFamily, send: (to: MemberId, message: Uint8Array) => void) {
    this.family = family;
    this.#send = send;
    this.#replies = new BundleWriter(KIND_REPLIES, family);
    this.#requests = new BundleWriter(KIND_DATAGRAMS, family);
  }

  start(onBatch: (count: number) => void): void {
    this.#onBatch = onBatch;
  }

  /** @throws {RangeError} if the bundle is damaged; datagrams before the damage have been processed */
  receive(slave: MemberId, bundle: BundleReader): void {
    const place = this.#placeOf(slave, bundle.findStamp());
    const { endpointWords } = this.received;
    while (bundle.left > 0) {
      let count = 0;
      for (; count < BATCH_SLOTS && bundle.left > 0; count++) {
        bundle.read(this.received, count);
        const word = count * ENDPOINT_WORDS;
        // Overwrite the address family, which a real socket would store here.
        endpointWords[word] = (endpointWords[word] & ENDPOINT_PORT_MASK) | (place << 8) | (bundle.tag & 0xff);
      }
      this.#onBatch(count);
      this.flush();
    }
  }

  reserve(): number {
    if (this.#queued === BATCH_SLOTS) this.flush();
    return this.#queued;
  }

  queue(bytes: number): void {
    this.outgoing.lengths[this.#queued++] = bytes;
  }

  /** Sends the queued replies in one bundle per route. */
  flush(): void {
    const count = this.#queued;
    this.#queued = 0;
    this.#bundle(this.outgoing, count, this.#replies, this.#send);
  }

  /** Turns datagrams that this socket has received back into bundles, as the slaves sent them. */
  giveBack(requests: DatagramSlots, count: number, take: (slave: MemberId, bundle: Uint8Array) => void): void {
    this.#bundle(requests, count, this.#requests, take);
  }

  drop(): void {
    this.#queued = 0;
  }

  close(): void {}

  #bundle(
    slots: DatagramSlots,
    count: number,
    writer: BundleWriter,
    take: (slave: MemberId, bundle: Uint8Array) => void,
  ): void {
    for (let place = 0, next = MOST_ROUTES; place < MOST_ROUTES; place = next, next = MOST_ROUTES) {
      for (let slot = 0; slot < count; slot++) {
        const way = slots.endpointWords[slot * ENDPOINT_WORDS] & ~ENDPOINT_PORT_MASK;
        if (way >>> 8 === place) writer.add(slots, slot, way & 0xff);
        else if (way >>> 8 > place) next = Math.min(next, way >>> 8);
      }
      if (writer.count > 0) take(this.#routes[place].slave, writer.take(this.#routes[place].stamp));
    }
  }

  #placeOf(slave: MemberId, stamp: WayStamp | undefined): number {
    const known = this.#routes.findIndex((route) => isSameStamp(route.stamp, stamp) && route.slave === slave);
    if (known >= 0) return known;
    const place = this.#nextPlace;
    this.#nextPlace = (place + 1) % MOST_ROUTES;
    this.#routes[place] = { slave, stamp };
    return place;
  }
}

/** The index must fit into one byte. */
const MOST_ROUTES = 256;
