import type { MemberId } from '../../cluster/replicated-log.ts';
import type { AddressFamily } from '../../net/address.ts';
import { DatagramSlots } from '../../net/udp/datagram-slots.ts';
import { RECEIVE_STRIDE } from '../../net/udp/udp-socket.ts';
import type { LateDatagrams } from '../answering/late-announces.ts';
import { type BundleReader, BundleWriter } from '../base/messages/datagram-bundle.ts';
import { KIND_DATAGRAMS, KIND_REPLIES, type WayStamp } from '../base/messages/forward-messages.ts';

/**
 * Relays datagrams to the master for slaves that cannot reach it. To the master they look like datagrams of this instance's
 * own clients. The tag of a reply tells which slave it belongs to. The slave's stamp travels both ways unchanged.
 */
export class Relay {
  readonly #send: (to: MemberId, message: Uint8Array) => void;
  readonly #late: LateDatagrams;
  /** Maps our tags to the slaves' own tags. Holds at most MOST_TAGS; new entries then replace the oldest. */
  readonly #origins: { readonly member: MemberId; readonly tag: number }[] = [];
  #nextPlace = 0;
  readonly #datagrams = { 4: new BundleWriter(KIND_DATAGRAMS, 4), 6: new BundleWriter(KIND_DATAGRAMS, 6) };
  readonly #replies = { 4: new BundleWriter(KIND_REPLIES, 4), 6: new BundleWriter(KIND_REPLIES, 6) };
  /** The slave whose replies are being collected. */
  #receiver: MemberId | undefined;
  #stamp: WayStamp | undefined;
  readonly #slots = new DatagramSlots(1, RECEIVE_STRIDE);

  constructor(send: (to: MemberId, message: Uint8Array) => void, late: LateDatagrams) {
    this.#late = late;
    this.#send = send;
  }

  /** Returns true if a reply with this tag belongs to a client of another slave. */
  static owns(tag: number): boolean {
    return tag >= FIRST_TAG;
  }

  /** @throws {RangeError} if the bundle is damaged; datagrams before the damage have been relayed */
  passOn(from: MemberId, bundle: BundleReader, master: MemberId): void {
    const datagrams = this.#datagrams[bundle.family];
    const stamp = bundle.findStamp();
    try {
      while (bundle.left > 0) {
        bundle.read(this.#slots, 0);
        if (this.#late.drops(this.#slots.view, 0, this.#slots.lengths[0])) continue;
        datagrams.add(this.#slots, 0, this.#tagFor(from, bundle.tag));
      }
    } finally {
      if (datagrams.count > 0) this.#send(master, datagrams.take(stamp));
    }
  }

  /** Queues the reply in a slot for the slave it belongs to. `flush` sends it, if it has not been sent before. */
  passBack(slots: DatagramSlots, slot: number, tag: number, family: AddressFamily, stamp: WayStamp | undefined): void {
    const origin = this.#origins[tag - FIRST_TAG];
    if (origin === undefined) return;
    if (origin.member !== this.#receiver || stamp !== this.#stamp) this.flush();
    this.#receiver = origin.member;
    this.#stamp = stamp;
    this.#replies[family].add(slots, slot, origin.tag);
  }

  flush(): void {
    for (const replies of [this.#replies[4], this.#replies[6]]) {
      if (replies.count > 0) this.#send(this.#receiver!, replies.take(this.#stamp));
    }
  }

  #tagFor(member: MemberId, tag: number): number {
    const known = this.#origins.findIndex((origin) => origin.member === member && origin.tag === tag);
    if (known >= 0) return FIRST_TAG + known;
    const place = this.#nextPlace;
    this.#nextPlace = (place + 1) % MOST_TAGS;
    this.#origins[place] = { member, tag };
    return FIRST_TAG + place;
  }
}

/** Lower tags are this instance's own sockets. A tag is one byte. */
const FIRST_TAG = 128;
const MOST_TAGS = 128;
