import type { Timeline } from '../../timeline.ts';
import { type Attachment, carrySegment, type Route } from './route.ts';
import type { Zone } from './zone.ts';

export const LATENCY_MS = 0.5;
/** An Ethernet frame carries 1448 bytes of TCP data and 66 bytes of headers. */
export const FRAME_DATA_BYTES = 1448;
const HEADER_BYTES = 66;
export const UDP_HEADER_BYTES = 42;
/** The switch drops a datagram if its port has a longer queue than these two together. */
const QUEUE_MS = 20;
const QUEUE_BYTES = 256 * 1024;

/** `TCP control` opens, acknowledges or closes. A knock opens a firewall. */
export const PACKET_KINDS = ['TCP data', 'TCP control', 'uTP', 'knock', 'mDNS', 'BEP 14', 'other UDP'] as const;
export type PacketKind = (typeof PACKET_KINDS)[number];

/** Returns how many bytes the frames have that carry these bytes. */
export function withHeaders(bytes: number): number {
  return bytes + Math.ceil(bytes / FRAME_DATA_BYTES) * HEADER_BYTES;
}

/** What has passed a card. */
export class Traffic {
  /** With headers. */
  sentBytes = 0;
  /** To TCP connections. Each costs both ends CPU time, however short it is. */
  writes = 0;
  /** Over TCP and uTP, whichever end has opened them. */
  connections = 0;
  /** Counted before the firewall. A TCP segment of several frames is one packet, as with segmentation offload. */
  readonly received = Object.fromEntries(PACKET_KINDS.map((kind) => [kind, 0])) as Record<PacketKind, number>;
}

/** One end of a TCP connection, as the cards see it. */
export interface Flow<Segment extends { readonly bytes: number } = { readonly bytes: number }> {
  readonly card: NetworkCard;
  readonly other: Flow<Segment>;
  /** To the other end. */
  readonly route: Route;
  takeSegment(): Segment;
  segmentLeft(): void;
  arrived(segment: Segment): void;
}

/** A machine's connection to a switch or an access point. It carries `bytesPerSecond` in each direction. */
export class NetworkCard implements Attachment {
  traffic = new Traffic();
  bytesPerSecond: number;
  /** Its uploads get only this share of the bandwidth. */
  uploadShare = 1;
  /** Set both before the machine opens a connection. */
  zone: Zone | undefined;
  cost = 1;
  readonly #timeline: Timeline;
  /** Links with something to send, the next one first. */
  readonly #ready: Flow[] = [];
  #isSendingSegment = false;
  #sendsUntil = 0;
  #receivesUntil = 0;

  constructor(timeline: Timeline, bytesPerSecond: number) {
    this.#timeline = timeline;
    this.bytesPerSecond = bytesPerSecond;
  }

  ready(link: Flow): void {
    this.#ready.push(link);
    this.#sendSegment();
  }

  /** @returns the time until the datagram has left */
  sendDatagram(bytes: number): number {
    return this.#send(bytes + UDP_HEADER_BYTES);
  }

  /** @returns the time until the datagram has arrived; undefined if the switch drops it */
  receiveDatagram(bytes: number, kind: PacketKind): number | undefined {
    if (this.#receivesUntil - this.#timeline.now > QUEUE_MS + this.#msFor(QUEUE_BYTES)) return undefined;
    return this.#receive(bytes + UDP_HEADER_BYTES, kind);
  }

  #sendSegment(): void {
    if (this.#isSendingSegment) return;
    const link = this.#ready.shift();
    if (!link) return;
    this.#isSendingSegment = true;
    const segment = link.takeSegment();
    const bytes = withHeaders(segment.bytes) || HEADER_BYTES;
    this.#timeline.after(this.#send(bytes), () => {
      this.#isSendingSegment = false;
      link.segmentLeft();
      carrySegment(link.route, link, bytes, () => {
        const ms = link.other.card.#receive(bytes, segment.bytes > 0 ? 'TCP data' : 'TCP control');
        this.#timeline.after(ms, () => link.other.arrived(segment));
      });
      this.#sendSegment();
    });
  }

  #send(bytes: number): number {
    const { now } = this.#timeline;
    this.traffic.sentBytes += bytes;
    this.#sendsUntil = Math.max(now, this.#sendsUntil) + this.#msFor(bytes) / this.uploadShare;
    return this.#sendsUntil - now;
  }

  #receive(bytes: number, kind: PacketKind): number {
    const { now } = this.#timeline;
    this.traffic.received[kind]++;
    this.#receivesUntil = Math.max(now + LATENCY_MS, this.#receivesUntil) + this.#msFor(bytes);
    return this.#receivesUntil - now;
  }

  #msFor(bytes: number): number {
    return (bytes / this.bytesPerSecond) * 1000;
  }
}
