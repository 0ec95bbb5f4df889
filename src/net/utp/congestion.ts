/** Decides how many bytes may be in flight. All sizes are in bytes; `packetBytes` is the payload of a full packet. */
export interface Congestion {
  readonly windowBytes: number;
  /** True until the first sign that the link is full. */
  readonly isStarting: boolean;
  /**
   * The peer has received more bytes. Call this only while the window is the limit; otherwise it would grow without a test.
   * @param queueMs how long packets wait in queues on their way
   */
  acknowledged(bytes: number, queueMs: number, packetBytes: number): void;
  /** Packets were lost. Call this once per round trip. @param lossShare share of recent packets that were lost, 0 to 1 */
  lost(queueMs: number, packetBytes: number, lossShare: number): void;
  /** Nothing arrives any more. */
  timedOut(packetBytes: number): void;
}

/** RFC 6928 */
const FIRST_PACKETS = 10;
const LEAST_PACKETS = 2;
/** Part of the window that stays after a loss, as in TCP CUBIC. */
const AFTER_LOSS = 0.7;
/** Sent bytes stay in memory until the peer has acknowledged them. */
const MAX_WINDOW_BYTES = 4 * 1024 * 1024;
/** With such a queue, the link is full even without losses. More would only delay all other messages. */
const LONG_QUEUE_MS = 100;

/**
 * Fills the link and shares it with TCP connections in equal parts, because it reacts to losses as they do. For peers on the same LAN.
 */
export class LinkFilling implements Congestion {
  windowBytes: number;
  isStarting = true;

  constructor(packetBytes: number, windowBytes = FIRST_PACKETS * packetBytes) {
    this.windowBytes = windowBytes;
  }

  acknowledged(bytes: number, queueMs: number, packetBytes: number): void {
    if (queueMs > LONG_QUEUE_MS) return;
    const growth = this.isStarting ? bytes : (bytes * packetBytes) / this.windowBytes;
    this.windowBytes = Math.min(MAX_WINDOW_BYTES, this.windowBytes + growth);
  }

  lost(_queueMs: number, packetBytes: number): void {
    this.isStarting = false;
    this.windowBytes = Math.max(LEAST_PACKETS * packetBytes, this.windowBytes * AFTER_LOSS);
  }

  timedOut(packetBytes: number): void {
    this.windowBytes = packetBytes;
    this.isStarting = true;
  }
}

/** The time in queues that LEDBAT aims for. BEP 29 allows up to 100 ms; 40 ms disturb calls and games less. */
const TARGET_MS = 40;
/** Below this, a busy processor could look like a queue. */
const LEAST_TARGET_MS = 15;
/** The start ends at this part of the target, because the queue keeps growing for another round trip. */
const START_ENDS_AT = 0.5;
/** A loss with shorter queues than this is a fault of the path, not a sign that it is full. */
const SHORT_QUEUE_MS = 10;
/** Part of the window that stays after a loss that may have either reason. */
const AFTER_UNSURE_LOSS = 0.85;
/** Unless more than this are lost: then the path has hardly any queues. */
const MAX_RANDOM_LOSS = 0.1;
/** The most to give up in one round trip. What we know about the queues is older than that, so more would be too much. */
const MAX_DECREASE = 0.3;
/** More losses than this are not due to our own queue, which overflows by a few packets at a time. */
const FEW_LOSSES = 0.02;
/** Growth of the window in each round trip with empty queues, in addition to one packet. */
const GROWTH = 1 / 32;
/** Growth of the window in each round trip of the start. TCP doubles it. */
const START_GROWTH = 0.5;

/**
 * LEDBAT (RFC 6817, BEP 29) uses what other connections leave free: it slows down as soon as packets wait in queues, long before
 * TCP does. For peers on the internet.
 */
export class Ledbat implements Congestion {
  windowBytes: number;
  isStarting = true;
  #targetMs = TARGET_MS;
  /** The window at which the start ends, after a timeout. */
  #startEndsBytes = Number.POSITIVE_INFINITY;

  constructor(packetBytes: number, windowBytes = FIRST_PACKETS * packetBytes) {
    this.windowBytes = windowBytes;
  }

  acknowledged(bytes: number, queueMs: number, packetBytes: number): void {
    const part = bytes / this.windowBytes;
    if (this.isStarting) {
      // Slower than TCP, which therefore gets more of the link if both start at the same time.
      this.windowBytes = bounded(this.windowBytes + bytes * START_GROWTH, packetBytes);
      if (queueMs <= this.#targetMs * START_ENDS_AT && this.windowBytes <= this.#startEndsBytes) return;
      this.isStarting = false;
      this.windowBytes = bounded(this.windowBytes * AFTER_LOSS, packetBytes);
      return;
    }
    /** 1 with empty queues, 0 at the target, negative beyond it. */
    const room = 1 - queueMs / this.#targetMs;
    // Shrink much faster than grow, so that others soon have the link to themselves.
    const roundGrowth = packetBytes + this.windowBytes * GROWTH;
    const growth = part * (room >= 0 ? room * roundGrowth : Math.max(-MAX_DECREASE, room) * this.windowBytes);
    this.windowBytes = bounded(this.windowBytes + growth, packetBytes);
  }

  lost(queueMs: number, packetBytes: number, lossShare: number): void {
    if (queueMs < SHORT_QUEUE_MS && lossShare < MAX_RANDOM_LOSS) return;
    this.isStarting = false;
    const part = queueMs < this.#targetMs ? AFTER_UNSURE_LOSS : AFTER_LOSS;
    this.windowBytes = bounded(this.windowBytes * part, packetBytes);
    // The queue overflows before it reaches the target. Aim lower, or TCP would see the losses but never our restraint.
    if (queueMs > LEAST_TARGET_MS && lossShare < FEW_LOSSES) {
      this.#targetMs = Math.max(LEAST_TARGET_MS, Math.min(this.#targetMs, queueMs / 2));
    }
  }

  timedOut(packetBytes: number): void {
    this.#startEndsBytes = Math.max(LEAST_PACKETS * packetBytes, this.windowBytes / 2);
    this.windowBytes = packetBytes;
    this.isStarting = true;
  }
}

function bounded(windowBytes: number, packetBytes: number): number {
  return Math.min(MAX_WINDOW_BYTES, Math.max(LEAST_PACKETS * packetBytes, windowBytes));
}
