import type { PeerEndpoint } from '../../src/bittorrent/magnet.ts';
import {
  type PeerLink,
  type PeerLinkEvents,
  WANTED_UNSENT_BYTES,
} from '../../src/peer/base/transport/peer-transport.ts';
import { UPLOAD_READ_BYTES } from '../../src/peer/swarm/uploader.ts';
import type { Timeline } from '../timeline.ts';

/** A link sends this much at a time before the next link of its machine gets its turn. */
const TURN_BYTES = 8 * 1024;
/** Bytes of one link that may be under way. A full receiver thus slows its senders down, as TCP does. */
const WINDOW_BYTES = 4 * TURN_BYTES;
/** What a system buffers for each connection, so that the program sees these bytes as sent. */
const SYSTEM_BUFFER_BYTES = 64 * 1024;
const LATENCY_MS = 0.5;
/** An Ethernet frame carries 1448 bytes of TCP data and 66 bytes of headers. */
const FRAME_DATA_BYTES = 1448;
const HEADER_BYTES = 66;

/** A machine's connection to the switch. It carries `bytesPerSecond` in each direction. */
export class Machine {
  readonly host: string;
  readonly bytesPerSecond: number;
  /** All bytes sent, with headers. */
  sentBytes = 0;
  /** Each costs both ends processor time, however short it is. */
  writes = 0;
  /** Its uploads get only this share of the bandwidth. */
  uploadShare = 1;
  readonly #timeline: Timeline;
  /** Links with something to send, in the order of their turns. */
  readonly #ready: SimulatedLink[] = [];
  #isSending = false;
  #receivesUntil = 0;

  constructor(timeline: Timeline, host: string, bytesPerSecond: number) {
    this.#timeline = timeline;
    this.host = host;
    this.bytesPerSecond = bytesPerSecond;
  }

  ready(link: SimulatedLink): void {
    this.#ready.push(link);
    this.#send();
  }

  #send(): void {
    if (this.#isSending) return;
    const link = this.#ready.shift();
    if (!link) return;
    this.#isSending = true;
    const turn = link.takeTurn(TURN_BYTES);
    const frames = withHeaders(turn.bytes);
    this.sentBytes += frames;
    this.#timeline.after((frames / this.bytesPerSecond / this.uploadShare) * 1000, () => {
      this.#isSending = false;
      link.turnEnded();
      link.to.#receive(frames, () => link.arrived(turn));
      this.#send();
    });
  }

  #receive(frames: number, arrived: () => void): void {
    const { now } = this.#timeline;
    this.#receivesUntil = Math.max(now + LATENCY_MS, this.#receivesUntil) + (frames / this.bytesPerSecond) * 1000;
    this.#timeline.after(this.#receivesUntil - now, arrived);
  }
}

/** What a link sends at a time. */
interface Turn {
  readonly parts: readonly Uint8Array[];
  readonly bytes: number;
}

/** Stands for any part of the content. No write is longer. */
const CONTENT = new Uint8Array(UPLOAD_READ_BYTES);
/** Longer parts are content. */
const MOST_MESSAGE_BYTES = 4096;

/** Connects two machines. @returns the end of the machine that connects, and the other one */
export function connect(from: Machine, to: Machine, port: number): [PeerLink, PeerLink] {
  const near = new SimulatedLink(from, to, port, false);
  const far = new SimulatedLink(to, from, port, true);
  near.other = far;
  far.other = near;
  return [near, far];
}

/** One end of a TCP connection between two machines. */
class SimulatedLink implements PeerLink {
  readonly remote: PeerEndpoint;
  readonly incoming: boolean;
  readonly to: Machine;
  /** Set by `connect`. */
  other!: SimulatedLink;
  readonly #from: Machine;
  #events: PeerLinkEvents | undefined;
  #isClosed = false;
  #isReady = false;
  #wasFull = false;
  #waiting: Uint8Array[] = [];
  #waitingBytes = 0;
  #underWay = 0;
  /** Writes that the system has not accepted entirely, with the bytes that must leave first. */
  #unsent: { waitingBytes: number; readonly done: () => void }[] = [];

  constructor(from: Machine, to: Machine, port: number, incoming: boolean) {
    this.#from = from;
    this.to = to;
    this.remote = { host: to.host, port };
    this.incoming = incoming;
  }

  get unsentBytes(): number {
    return Math.max(0, this.#waitingBytes - SYSTEM_BUFFER_BYTES);
  }

  start(events: PeerLinkEvents): void {
    this.#events = events;
  }

  write(parts: readonly Uint8Array[], done?: () => void): void {
    if (this.#isClosed) {
      done?.();
      return;
    }
    this.#from.writes++;
    for (const part of parts) {
      // The bytes of the content do not matter, so copy only messages.
      this.#waiting.push(part.length > MOST_MESSAGE_BYTES ? CONTENT.subarray(0, part.length) : part.slice());
      this.#waitingBytes += part.length;
    }
    if (done && this.unsentBytes > 0) this.#unsent.push({ waitingBytes: this.#waitingBytes, done });
    else done?.();
    if (this.unsentBytes >= WANTED_UNSENT_BYTES) this.#wasFull = true;
    this.#mayBeReady();
  }

  pause(): void {}

  resume(): void {}

  close(): void {
    this.#end();
    this.other.#end();
  }

  takeTurn(most: number): Turn {
    const parts: Uint8Array[] = [];
    let left = most;
    while (left > 0 && this.#waiting.length > 0) {
      const first = this.#waiting[0];
      if (first.length <= left) parts.push(this.#waiting.shift()!);
      else {
        parts.push(first.subarray(0, left));
        this.#waiting[0] = first.subarray(left);
      }
      left -= parts.at(-1)!.length;
    }
    const bytes = most - left;
    this.#waitingBytes -= bytes;
    this.#underWay += bytes;
    for (const each of this.#unsent) each.waitingBytes -= bytes;
    while (this.#unsent.length > 0 && this.#unsent[0].waitingBytes <= SYSTEM_BUFFER_BYTES) this.#unsent.shift()!.done();
    if (this.#wasFull && this.unsentBytes === 0) {
      this.#wasFull = false;
      this.#events?.drained();
    }
    return { parts, bytes };
  }

  turnEnded(): void {
    this.#isReady = false;
    this.#mayBeReady();
  }

  arrived({ parts, bytes }: Turn): void {
    this.#underWay -= bytes;
    for (const part of parts) if (!this.#isClosed) this.other.#events?.chunk(part);
    this.#mayBeReady();
  }

  #mayBeReady(): void {
    if (this.#isReady || this.#isClosed || this.#waitingBytes === 0 || this.#underWay >= WINDOW_BYTES) return;
    this.#isReady = true;
    this.#from.ready(this);
  }

  #end(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#waiting.length = 0;
    for (const { done } of this.#unsent.splice(0)) done();
    this.#waitingBytes = 0;
    queueMicrotask(() => this.#events?.closed(undefined));
  }
}

/** Returns how many bytes the frames have that carry these bytes. */
export function withHeaders(bytes: number): number {
  return bytes + Math.ceil(bytes / FRAME_DATA_BYTES) * HEADER_BYTES;
}
