import type { PeerEndpoint } from '../../../src/bittorrent/magnet.ts';
import {
  type PeerLink,
  type PeerLinkEvents,
  WANTED_UNSENT_BYTES,
} from '../../../src/peer/base/transport/peer-transport.ts';
import { type Flow, FRAME_DATA_BYTES, type NetworkCard } from './network-card.ts';
import { isFiller } from './payload.ts';
import type { Handle, Process } from './process.ts';
import { bytesPerSecondOf, type Route, routeBetween } from './route.ts';

/** A lost segment is sent again after this time. */
const RETRANSMIT_MS = 300;
/** A link sends for this long, and then the next link of its machine does. Linux sizes its segments that way. */
const SEGMENT_MS = 1;
const LEAST_SEGMENT_BYTES = 8 * 1024;
const MOST_SEGMENT_BYTES = 64 * 1024;
/** On a fast link, the program reads up to this much of a long block with one call. */
const READ_BYTES = 256 * 1024;
/** Full segments of one link that may be under way. A full receiver thus slows its senders down, as TCP does. */
const WINDOW_SEGMENTS = 4;
/** Each shared channel on the route holds this many more: one that it sends, and two during its latency. */
const WINDOW_SEGMENTS_PER_HOP = 3;
/** What a system buffers for each connection, so that the program sees these bytes as sent. */
const BUFFERED_SEGMENTS = 8;
/** The acknowledgement of a single frame waits this long for a reply that can carry it. */
const DELAYED_ACK_MS = 40;

/** What a link sends at a time. One without bytes ends the connection. */
interface Segment {
  readonly parts: readonly Uint8Array[];
  /** On the wire. `parts` may also have the bytes of earlier segments, or leave its own to a later one. */
  readonly bytes: number;
}

/** One end of a TCP connection. */
export class TcpLink implements PeerLink, Handle, Flow<Segment> {
  readonly transport = 'tcp';
  readonly isNearby = true;
  readonly process: Process;
  readonly card: NetworkCard;
  readonly remote: PeerEndpoint;
  readonly incoming: boolean;
  /** Set by whoever creates both ends. */
  other!: TcpLink;
  #route: Route | undefined;
  #events: PeerLinkEvents | undefined;
  /** `closing`: the system still sends what it has, and then the end of the connection. */
  #state: 'open' | 'closing' | 'closed' = 'open';
  #isReady = false;
  #isPaused = false;
  #isReading = false;
  #wasFull = false;
  readonly #waiting: Uint8Array[] = [];
  #waitingBytes = 0;
  /** Bytes of the first waiting part that have left, but that a later segment hands over. */
  #heldBytes = 0;
  #underWay = 0;
  /** Until this time, a segment of this end saves a packet that only acknowledges. */
  #ackDueMs = 0;
  readonly #unread: Segment[] = [];
  /** Writes that the system has not accepted entirely, with the bytes that must leave first. */
  readonly #unsent: { waitingBytes: number; readonly done: () => void }[] = [];

  constructor(process: Process, remote: PeerEndpoint, incoming: boolean) {
    this.process = process;
    this.remote = remote;
    this.incoming = incoming;
    process.handles.add(this);
    this.card = process.machine.card;
    this.card.traffic.connections++;
  }

  get what(): string {
    return `a connection ${this.incoming ? 'from' : 'to'} ${this.remote.host}`;
  }

  get route(): Route {
    this.#route ??= routeBetween(this.card, this.other.card);
    return this.#route;
  }

  get unsentBytes(): number {
    return this.#state === 'open' ? Math.max(0, this.#waitingBytes - this.#bufferedBytes) : 0;
  }

  start(events: PeerLinkEvents): void {
    this.#events = events;
    if (this.#state === 'open') this.#planRead(0);
    else this.#reportClosed();
  }

  write(parts: readonly Uint8Array[], done?: () => void): void {
    if (this.#state !== 'open') {
      done?.();
      return;
    }
    this.card.traffic.writes++;
    for (const part of parts) {
      if (part.length === 0) continue;
      this.process.machine.network.overhear?.(part);
      this.#waiting.push(isFiller(part) ? part : Buffer.from(part));
      this.#waitingBytes += part.length;
    }
    if (done && this.unsentBytes > 0) this.#unsent.push({ waitingBytes: this.#waitingBytes, done });
    else done?.();
    if (this.unsentBytes >= WANTED_UNSENT_BYTES) this.#wasFull = true;
    this.#mayBeReady();
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    this.#planRead(0);
  }

  close(): void {
    if (this.#state !== 'open') return;
    this.#state = 'closing';
    this.process.handles.delete(this);
    for (const { done } of this.#unsent.splice(0)) this.process.after(0, done);
    if (this.#events) this.#reportClosed();
    this.#mayBeReady();
  }

  release(): void {
    this.close();
  }

  takeSegment(): Segment {
    const parts: Uint8Array[] = [];
    const mostBytes = this.#segmentBytes;
    let bytes = 0;
    while (bytes < mostBytes && this.#waiting.length > 0) {
      const first = this.#waiting[0];
      const end = Math.min(first.length, this.#heldBytes + mostBytes - bytes);
      bytes += end - this.#heldBytes;
      this.#heldBytes = 0;
      if (end === first.length) parts.push(this.#waiting.shift()!);
      else if (mostBytes === MOST_SEGMENT_BYTES && end < READ_BYTES) this.#heldBytes = end;
      else {
        parts.push(first.subarray(0, end));
        this.#waiting[0] = first.subarray(end);
      }
    }
    if (bytes === 0) this.#state = 'closed';
    this.#carryAck();
    this.#waitingBytes -= bytes;
    this.#underWay += bytes;
    for (const each of this.#unsent) each.waitingBytes -= bytes;
    while (this.#unsent[0]?.waitingBytes <= this.#bufferedBytes) this.process.after(0, this.#unsent.shift()!.done);
    if (this.#wasFull && this.unsentBytes === 0) {
      this.#wasFull = false;
      this.process.after(0, () => this.#state === 'open' && this.#events?.drained());
    }
    return { parts, bytes };
  }

  segmentLeft(): void {
    this.#isReady = false;
    this.#mayBeReady();
  }

  arrived(segment: Segment): void {
    this.#countAck(segment);
    if (segment.bytes > 0 && segment.parts.length === 0) {
      this.other.#acknowledged(segment.bytes);
      return;
    }
    this.#unread.push(segment);
    this.#planRead(0);
  }

  get #hasRemoteMoved(): boolean {
    const { machine } = this.process;
    return machine.network.find(machine, this.remote.host) !== this.other.process.machine;
  }

  get #segmentBytes(): number {
    const { card } = this.process.machine;
    const ofCards = Math.min(card.bytesPerSecond * card.uploadShare, this.other.card.bytesPerSecond);
    const bytesPerSecond = Math.min(ofCards, bytesPerSecondOf(this.route));
    const bytes = Math.floor((bytesPerSecond * SEGMENT_MS) / 1000);
    return Math.min(MOST_SEGMENT_BYTES, Math.max(LEAST_SEGMENT_BYTES, bytes));
  }

  get #windowBytes(): number {
    return (WINDOW_SEGMENTS + WINDOW_SEGMENTS_PER_HOP * this.route.length) * this.#segmentBytes;
  }

  get #bufferedBytes(): number {
    return BUFFERED_SEGMENTS * this.#segmentBytes;
  }

  /** Acknowledgements are only counted. They take no time and no bandwidth. */
  #countAck({ bytes }: Segment): void {
    const { now } = this.process.world;
    if (now >= this.#ackDueMs) {
      this.other.card.traffic.received['TCP control']++;
      this.#ackDueMs = now + DELAYED_ACK_MS;
    }
    if (bytes > FRAME_DATA_BYTES) this.#ackDueMs = 0;
  }

  #carryAck(): void {
    if (this.process.world.now < this.#ackDueMs) this.other.card.traffic.received['TCP control']--;
    this.#ackDueMs = 0;
  }

  #planRead(ms: number): void {
    if (this.#isReading || this.#unread.length === 0) return;
    this.#isReading = true;
    this.process.after(ms, this.#read);
  }

  readonly #read = (): void => {
    const { machine } = this.process;
    this.#isReading = false;
    if (this.#state !== 'open' || this.#isPaused || !this.#events) return;
    if (
      this.#hasRemoteMoved ||
      this.other.#hasRemoteMoved ||
      !machine.network.passes(this.other.process.machine, machine)
    ) {
      this.#planRead(RETRANSMIT_MS);
      return;
    }
    const { parts, bytes } = this.#unread.shift()!;
    if (bytes === 0) this.close();
    for (const part of parts) if (this.#state === 'open') this.#events.chunk(part);
    this.other.#acknowledged(bytes);
    this.#planRead(0);
  };

  #acknowledged(bytes: number): void {
    this.#underWay -= bytes;
    this.#mayBeReady();
  }

  #reportClosed(): void {
    this.process.after(0, () => this.#events?.closed(undefined));
  }

  #mayBeReady(): void {
    const hasMore = this.#waitingBytes > 0 || this.#state === 'closing';
    if (this.#isReady || !hasMore || this.#underWay >= this.#windowBytes) return;
    this.#isReady = true;
    this.card.ready(this);
  }
}
