// A medium that many machines share: the air, or one direction of a cable between two switches.
//
// It sends packets in the order of their arrival. Real TCP fills the queue until it loses a packet, and then keeps
// its data at the sender. The simulated TCP has a fixed window and loses nothing, so the channel holds that excess back
// itself. The queue then stays as long as a real one, however many connections use it.

import type { Timeline } from '../../timeline.ts';

/** TCP may fill the queue for this long, and so may datagrams. Separate limits keep one from starving the other. */
export const CHANNEL_QUEUE_MS = 40;
/** A segment of one frame fits into any congestion window, so only earlier data of its connection holds it back. */
const FRAME_BYTES = 1514;
/** What a connection that is held back may add to the queue per round (deficit round robin). */
const QUANTUM_BYTES = 8 * 1024;

export interface Parcel {
  /** With headers. */
  readonly bytes: number;
  /** Its bytes take this many times the usual time. */
  readonly cost: number;
  /** Called when it has reached the other end. */
  readonly arrived: () => void;
}

/** The segments of one connection that wait for room in the queue. */
interface Backlog {
  /** Never empty. The window of the connection limits it. */
  readonly parcels: Parcel[];
  creditBytes: number;
}

/** What a channel has carried. */
export class ChannelUsage {
  /** With headers. */
  bytes = 0;
  busyMs = 0;
}

export class Channel {
  usage = new ChannelUsage();
  readonly bytesPerSecond: number;
  readonly latencyMs: number;
  readonly #timeline: Timeline;
  /** By connection, the next one first. */
  readonly #backlogs = new Map<object, Backlog>();
  /** The time that the packets in the queue need, by their kind. */
  readonly #queuedMs = { segments: 0, datagrams: 0 };
  #busyUntilMs = 0;

  constructor(timeline: Timeline, bytesPerSecond: number, latencyMs: number) {
    this.#timeline = timeline;
    this.bytesPerSecond = bytesPerSecond;
    this.latencyMs = latencyMs;
  }

  /** The time that a tiny packet would now need to cross it. */
  get delayMs(): number {
    return Math.max(0, this.#busyUntilMs - this.#timeline.now) + this.latencyMs;
  }

  /** The segments of one connection all arrive, and in their order. */
  carrySegment(connection: object, parcel: Parcel): void {
    const backlog = this.#backlogs.get(connection);
    if (backlog) backlog.parcels.push(parcel);
    else if (parcel.bytes <= FRAME_BYTES) this.#enqueue('segments', parcel);
    else this.#backlogs.set(connection, { parcels: [parcel], creditBytes: 0 });
    this.#admitBacklogs();
  }

  /** Drops the datagram if the queue is full. */
  carryDatagram(parcel: Parcel): void {
    if (this.#queuedMs.datagrams < CHANNEL_QUEUE_MS) this.#enqueue('datagrams', parcel);
  }

  #admitBacklogs(): void {
    // The loop also visits the entries that it has moved to the end.
    for (const [connection, backlog] of this.#backlogs) {
      if (this.#queuedMs.segments >= CHANNEL_QUEUE_MS) return;
      const { parcels } = backlog;
      backlog.creditBytes += QUANTUM_BYTES;
      while (parcels.length > 0 && parcels[0].bytes <= backlog.creditBytes) {
        backlog.creditBytes -= parcels[0].bytes;
        this.#enqueue('segments', parcels.shift()!);
      }
      this.#backlogs.delete(connection);
      if (parcels.length > 0) this.#backlogs.set(connection, backlog);
    }
  }

  #enqueue(kind: 'segments' | 'datagrams', { bytes, cost, arrived }: Parcel): void {
    const { now } = this.#timeline;
    const ms = ((bytes * cost) / this.bytesPerSecond) * 1000;
    this.usage.bytes += bytes;
    this.usage.busyMs += ms;
    this.#queuedMs[kind] += ms;
    this.#busyUntilMs = Math.max(now, this.#busyUntilMs) + ms;
    this.#timeline.after(this.#busyUntilMs - now, () => {
      this.#queuedMs[kind] -= ms;
      this.#timeline.after(this.latencyMs, arrived);
      this.#admitBacklogs();
    });
  }
}
