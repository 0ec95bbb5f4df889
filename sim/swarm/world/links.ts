import type { PeerEndpoint } from '../../../src/bittorrent/magnet.ts';
import {
  type PeerLink,
  type PeerLinkEvents,
  WANTED_UNSENT_BYTES,
} from '../../../src/peer/base/transport/peer-transport.ts';
import type { Timeline } from '../../timeline.ts';
import type { Handle, Process } from './process.ts';

export const LATENCY_MS = 0.5;
/** A lost segment is sent again after this time. */
const RETRANSMIT_MS = 300;
/** A link sends this much at a time, and then the next link of its machine does. */
const SEGMENT_BYTES = 8 * 1024;
/** Bytes of one link that may be under way. A full receiver thus slows its senders down, as TCP does. */
const WINDOW_BYTES = 4 * SEGMENT_BYTES;
/** What a system buffers for each connection, so that the program sees these bytes as sent. */
const SYSTEM_BUFFER_BYTES = 64 * 1024;
/** An Ethernet frame carries 1448 bytes of TCP data and 66 bytes of headers. */
const FRAME_DATA_BYTES = 1448;
const HEADER_BYTES = 66;

/** What a link sends at a time. One without bytes ends the connection. */
interface Segment {
  readonly parts: readonly Uint8Array[];
  readonly bytes: number;
}

/** Returns how many bytes the frames have that carry these bytes. */
export function withHeaders(bytes: number): number {
  return bytes + Math.ceil(bytes / FRAME_DATA_BYTES) * HEADER_BYTES;
}

/** A machine's connection to the switch. It carries `bytesPerSecond` of TCP in each direction. */
export class NetworkCard {
  /** All bytes sent, with headers. */
  sentBytes = 0;
  /** Each costs both ends processor time, however short it is. */
  writes = 0;
  bytesPerSecond: number;
  /** Its uploads get only this share of the bandwidth. */
  uploadShare = 1;
  readonly #timeline: Timeline;
  /** Links with something to send, the next one first. */
  readonly #ready: TcpLink[] = [];
  #isSending = false;
  #receivesUntil = 0;

  constructor(timeline: Timeline, bytesPerSecond: number) {
    this.#timeline = timeline;
    this.bytesPerSecond = bytesPerSecond;
  }

  /** Sets the bandwidth, and counts from zero again. */
  reset(bytesPerSecond: number): void {
    this.bytesPerSecond = bytesPerSecond;
    this.sentBytes = 0;
    this.writes = 0;
  }

  ready(link: TcpLink): void {
    this.#ready.push(link);
    this.#send();
  }

  #send(): void {
    if (this.#isSending) return;
    const link = this.#ready.shift();
    if (!link) return;
    this.#isSending = true;
    const segment = link.takeSegment();
    const frames = withHeaders(segment.bytes) || HEADER_BYTES;
    this.sentBytes += frames;
    this.#timeline.after((frames / this.bytesPerSecond / this.uploadShare) * 1000, () => {
      this.#isSending = false;
      link.segmentLeft();
      link.other.process.machine.card.#receive(frames, () => link.other.arrived(segment));
      this.#send();
    });
  }

  #receive(frames: number, arrived: () => void): void {
    const { now } = this.#timeline;
    this.#receivesUntil = Math.max(now + LATENCY_MS, this.#receivesUntil) + (frames / this.bytesPerSecond) * 1000;
    this.#timeline.after(this.#receivesUntil - now, arrived);
  }
}

/** One end of a TCP connection. */
export class TcpLink implements PeerLink, Handle {
  readonly transport = 'tcp';
  readonly process: Process;
  readonly remote: PeerEndpoint;
  readonly incoming: boolean;
  /** Set by whoever creates both ends. */
  other!: TcpLink;
  #events: PeerLinkEvents | undefined;
  /** `closing`: the system still sends what it has, and then the end of the connection. */
  #state: 'open' | 'closing' | 'closed' = 'open';
  #isReady = false;
  #isPaused = false;
  #isReading = false;
  #wasFull = false;
  readonly #waiting: Uint8Array[] = [];
  #waitingBytes = 0;
  #underWay = 0;
  readonly #unread: Segment[] = [];
  /** Writes that the system has not accepted entirely, with the bytes that must leave first. */
  readonly #unsent: { waitingBytes: number; readonly done: () => void }[] = [];

  constructor(process: Process, remote: PeerEndpoint, incoming: boolean) {
    this.process = process;
    this.remote = remote;
    this.incoming = incoming;
    process.handles.add(this);
  }

  get what(): string {
    return `a connection ${this.incoming ? 'from' : 'to'} ${this.remote.host}`;
  }

  get unsentBytes(): number {
    return this.#state === 'open' ? Math.max(0, this.#waitingBytes - SYSTEM_BUFFER_BYTES) : 0;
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
    const bytes = Buffer.concat(parts);
    this.process.machine.card.writes++;
    this.#waiting.push(bytes);
    this.#waitingBytes += bytes.length;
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
    let bytes = 0;
    while (bytes < SEGMENT_BYTES && this.#waiting.length > 0) {
      const first = this.#waiting[0];
      const part = first.subarray(0, SEGMENT_BYTES - bytes);
      if (part.length === first.length) this.#waiting.shift();
      else this.#waiting[0] = first.subarray(part.length);
      parts.push(part);
      bytes += part.length;
    }
    if (bytes === 0) this.#state = 'closed';
    this.#waitingBytes -= bytes;
    this.#underWay += bytes;
    for (const each of this.#unsent) each.waitingBytes -= bytes;
    while (this.#unsent[0]?.waitingBytes <= SYSTEM_BUFFER_BYTES) this.process.after(0, this.#unsent.shift()!.done);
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
    this.#unread.push(segment);
    this.#planRead(0);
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
    if (!machine.network.passes(this.other.process.machine, machine)) {
      this.#planRead(RETRANSMIT_MS);
      return;
    }
    const { parts, bytes } = this.#unread.shift()!;
    if (bytes === 0) this.close();
    for (const part of parts) if (this.#state === 'open') this.#events.chunk(part);
    this.other.#underWay -= bytes;
    this.other.#mayBeReady();
    this.#planRead(0);
  };

  #reportClosed(): void {
    this.process.after(0, () => this.#events?.closed(undefined));
  }

  #mayBeReady(): void {
    const hasMore = this.#waitingBytes > 0 || this.#state === 'closing';
    if (this.#isReady || !hasMore || this.#underWay >= WINDOW_BYTES) return;
    this.#isReady = true;
    this.process.machine.card.ready(this);
  }
}
