import { NEARBY_MS } from '../nearby.ts';
import { BaseDelay } from './base-delay.ts';
import { type Congestion, Ledbat, LinkFilling } from './congestion.ts';
import { complete, HEADER_BYTES, type Packet } from './packet.ts';
import { PathMtu } from './path-mtu.ts';
import { RoundTripTime } from './round-trip-time.ts';
import { SendQueue } from './send-queue.ts';
import { SentPackets } from './sent-packets.ts';

/** A link with longer round trips is probably bridged over the internet, where we must give way. */
const LONGEST_LAN_MS = 30;
/** Take the shortest delay of this time or a round trip, because a busy processor reads packets late (RFC 6817 §2.4.2). */
const LEAST_DELAY_PERIOD_MS = 50;
/** Send faster than the window requires, so that pacing never is the limit (BBR and Linux use similar factors). */
const PACE = 1.25;
const START_PACE = 2;
/** Below this round-trip time, timers are too coarse to spread packets. */
const LEAST_PACED_MS = 4;
/** Time for which packets may leave together. */
const BURST_MS = 4;
const LEAST_BURST_PACKETS = 10;
const MAX_BACKOFF = 32;
/** Packets over which to average losses. */
const RECENT_PACKETS = 100;
/** After this many timeouts in a row, the path may have become narrower. */
const TIMEOUTS_UNTIL_SHORTER = 2;

export interface PathOptions {
  /** True if no router or tunnel lies between us and the peer. */
  readonly isOnLink: boolean;
  /** The longest datagram that the network device can send. */
  readonly deviceLimit: number;
}

/** The sending half of a connection: decides which packet to send next, and when. */
export class Sender {
  readonly queue = new SendQueue();
  readonly roundTrip = new RoundTripTime();
  readonly sent: SentPackets;
  /** Bytes that the peer is ready to receive. */
  peerWindowBytes = 0;
  /** Number of the packet that ends the stream, once it was sent. */
  finSeq: number | undefined;
  /** Padding for the packet that `next` returned, to test the path. */
  paddingBytes = 0;
  /** When to call `expire` and then `next` again. */
  deadlineMs = Number.POSITIVE_INFINITY;

  readonly #mtu: PathMtu;
  readonly #isOnLink: boolean;
  readonly #delay = new BaseDelay();
  /** The shortest delays of this period and the one before, and when this one ends. */
  #recentDelayMs = Number.POSITIVE_INFINITY;
  #formerDelayMs = Number.POSITIVE_INFINITY;
  #delayUntilMs = 0;
  #lastQueueMs = 0;
  #congestion: Congestion;
  /** Position after the last byte that is in a packet. */
  #packed = 0;
  #isEnding = false;
  #testSeq: number | undefined;
  /** The congestion window was the limit since the last acknowledgement. */
  #isLimited = false;
  /** Share of lost packets among the last ones. */
  #lossShare = 0;
  /** Losses of packets before this one belong to the last reduction of the window. */
  #reducedUntil = 0;
  /** The last time when we sent something or the peer acknowledged it. */
  #quietSinceMs = 0;
  #hasProbed = false;
  #timeouts = 0;
  /** Bytes that may leave immediately. */
  #allowance = 0;
  #allowanceMs = 0;
  #pacedUntilMs = Number.POSITIVE_INFINITY;

  constructor(firstSeq: number, { isOnLink, deviceLimit }: PathOptions) {
    this.sent = new SentPackets(firstSeq);
    this.#isOnLink = isOnLink;
    this.#mtu = new PathMtu(deviceLimit);
    this.#congestion = isOnLink ? new LinkFilling(this.packetBytes) : new Ledbat(this.packetBytes);
  }

  /** Payload of a full packet. */
  get packetBytes(): number {
    return this.#mtu.datagramBytes - HEADER_BYTES;
  }

  get isNearby(): boolean {
    return this.#isOnLink || this.roundTrip.minMs < NEARBY_MS;
  }

  get unsentBytes(): number {
    return this.queue.end - this.#packed;
  }

  /** True once the peer has everything, including the end of the stream. */
  get isFinished(): boolean {
    return this.finSeq !== undefined && this.sent.first > this.finSeq;
  }

  /** Position of the first byte that the peer may lack. */
  get neededFrom(): number {
    return this.sent.first < this.sent.next ? this.sent.positionOf(this.sent.first) : this.#packed;
  }

  get mode(): 'fills the link' | 'gives way' {
    return this.#congestion instanceof LinkFilling ? 'fills the link' : 'gives way';
  }

  /** Ends the stream after the queued bytes. */
  end(): void {
    this.#isEnding = true;
  }

  /** @param delayUs the time in queues of our last packets; see `BaseDelay.shift` */
  driftedBy(delayUs: number): void {
    this.#delay.shift(delayUs);
  }

  /** Handles the acknowledgements in a packet. @param ack its complete number, which must be less than `sent.next` */
  acknowledge(ack: number, packet: Packet, nowMs: number): void {
    const { sent, roundTrip } = this;
    sent.arrivedBytes = 0;
    const { first } = sent;
    let tookMs: number | undefined;
    for (let seq = first; seq <= ack; seq++) tookMs = sent.arrived(seq, nowMs, roundTrip.minMs) ?? tookMs;
    if (ack >= first) sent.forgetBefore(ack + 1);
    tookMs = this.#acknowledgeSelected(ack, packet, nowMs) ?? tookMs;
    if (tookMs !== undefined) roundTrip.add(tookMs);
    const isProgress = sent.first > first || sent.arrivedBytes > 0;
    const queueMs = this.#queueMs(packet, nowMs);
    this.#lastQueueMs = queueMs;
    if (isProgress) {
      this.#quietSinceMs = nowMs;
      this.#hasProbed = false;
      this.#timeouts = 0;
      this.#chooseCongestion();
      this.#lossShare *= Math.max(0, 1 - sent.arrivedBytes / this.packetBytes / RECENT_PACKETS);
      if (this.#isLimited) this.#congestion.acknowledged(sent.arrivedBytes, queueMs, this.packetBytes);
      this.#isLimited = false;
      if (this.#testSeq !== undefined && this.#testSeq < sent.first) this.#endTest(true);
      this.queue.release(this.neededFrom);
    }
    this.#findLost(nowMs, queueMs);
  }

  /**
   * Chooses the next packet and records that it is sent now.
   * @returns its number; undefined if nothing may be sent now
   */
  next(nowMs: number): number | undefined {
    this.paddingBytes = 0;
    this.#pacedUntilMs = Number.POSITIVE_INFINITY;
    const { sent } = this;
    const lost = sent.nextLost();
    if (lost !== undefined) {
      const length = sent.lengthOf(lost);
      if (!this.#mayLeave(length, nowMs)) return undefined;
      sent.sentAgain(lost, nowMs);
      this.#quietSinceMs = nowMs;
      return lost;
    }
    if (this.unsentBytes === 0) return this.#nextEnd(nowMs);
    if (sent.isFull) return undefined;
    let length = Math.min(this.packetBytes, this.unsentBytes);
    const room = this.peerWindowBytes - sent.inFlightBytes;
    if (length > room) {
      // Wait for room for a full packet. A closed window opens with the next acknowledgement, or `expire` tests it.
      if (sent.inFlightBytes > 0 || room <= 0) return undefined;
      length = room;
    }
    if (!this.#mayLeave(length, nowMs)) return undefined;
    if (length === this.packetBytes && this.roundTrip.isKnown && this.#testSeq === undefined) {
      const testBytes = this.#mtu.next(nowMs);
      if (testBytes !== undefined) {
        this.#testSeq = sent.next;
        this.paddingBytes = testBytes - this.#mtu.datagramBytes;
      }
    }
    return this.#pack(length, nowMs);
  }

  /** Call this when `deadlineMs` has passed. @returns a packet to send immediately, without regard to any window */
  expire(nowMs: number): number | undefined {
    const { sent } = this;
    if (nowMs >= sent.nextCheckMs) this.#findLost(nowMs, this.#lastQueueMs);
    if (nowMs < this.#expiresMs) return undefined;
    if (sent.first === sent.next) {
      // The peer's window is closed, and the message that opened it may have been lost. A single byte makes the peer repeat it.
      return this.unsentBytes > 0 ? this.#pack(1, nowMs) : undefined;
    }
    const last = this.#hasProbed ? undefined : sent.lastInFlight();
    this.#quietSinceMs = nowMs;
    if (last !== undefined) {
      this.#hasProbed = true;
      sent.sentAgain(last, nowMs);
      return last;
    }
    this.#timeouts++;
    sent.loseAll();
    this.#endTest(false);
    if (this.peerWindowBytes > 0) this.#congestion.timedOut(this.packetBytes);
    if (this.#timeouts >= TIMEOUTS_UNTIL_SHORTER) this.#mtu.reset();
    return undefined;
  }

  /** Updates `deadlineMs`. Call this after sending. */
  plan(): void {
    this.deadlineMs = Math.min(this.#expiresMs, this.sent.nextCheckMs, this.#pacedUntilMs);
  }

  get #expiresMs(): number {
    const { sent, roundTrip } = this;
    const inFlight = sent.next - sent.first - sent.lost;
    if (sent.first === sent.next && this.unsentBytes === 0) return Number.POSITIVE_INFINITY;
    const usesTimeout = this.#hasProbed || inFlight === 0 || this.#timeouts > 0;
    const waitMs = usesTimeout
      ? roundTrip.timeoutMs * Math.min(MAX_BACKOFF, 2 ** this.#timeouts)
      : Math.min(roundTrip.timeoutMs, roundTrip.probeMs(inFlight === 1));
    return this.#quietSinceMs + waitMs;
  }

  #acknowledgeSelected(ack: number, packet: Packet, nowMs: number): number | undefined {
    const { sent, roundTrip } = this;
    let tookMs: number | undefined;
    for (let i = 0; i < packet.selectiveAckBytes; i++) {
      const bits = packet.bytes[packet.selectiveAckStart + i];
      if (bits === 0) continue;
      for (let bit = 0; bit < 8; bit++) {
        const seq = ack + 2 + i * 8 + bit;
        if (seq >= sent.next) return tookMs;
        if ((bits & (1 << bit)) === 0) continue;
        if (seq === this.#testSeq) this.#endTest(true);
        tookMs = sent.arrived(seq, nowMs, roundTrip.minMs) ?? tookMs;
      }
    }
    return tookMs;
  }

  #findLost(nowMs: number, queueMs: number): void {
    const { sent } = this;
    const lostBefore = sent.lost;
    const found = sent.findLost(nowMs, this.roundTrip.minMs);
    if (found === undefined) return;
    this.#lossShare += (1 - this.#lossShare) * Math.min(1, (sent.lost - lostBefore) / RECENT_PACKETS);
    if (this.#testSeq !== undefined && sent.isLost(this.#testSeq)) {
      const isOnlyTest = sent.lost === lostBefore + 1;
      this.#endTest(false);
      // That the path is too narrow says nothing about how busy it is.
      if (isOnlyTest) return;
    }
    if (found < this.#reducedUntil) return;
    this.#reducedUntil = sent.next;
    this.#congestion.lost(queueMs, this.packetBytes, this.#lossShare);
  }

  #endTest(hasArrived: boolean): void {
    if (this.#testSeq === undefined) return;
    this.#testSeq = undefined;
    if (hasArrived) this.#mtu.arrived();
    else this.#mtu.lost();
  }

  #nextEnd(nowMs: number): number | undefined {
    if (!this.#isEnding || this.finSeq !== undefined) return undefined;
    this.finSeq = this.#pack(0, nowMs);
    return this.finSeq;
  }

  #pack(length: number, nowMs: number): number {
    const seq = this.sent.add(this.#packed, length, nowMs);
    this.#packed += length;
    this.#quietSinceMs = nowMs;
    return seq;
  }

  /** Returns whether the congestion window and the pace allow another packet. */
  #mayLeave(length: number, nowMs: number): boolean {
    const { inFlightBytes } = this.sent;
    const { windowBytes, isStarting } = this.#congestion;
    if (inFlightBytes > 0 && inFlightBytes + length > windowBytes) {
      this.#isLimited = true;
      return false;
    }
    const { smoothedMs, minMs } = this.roundTrip;
    // On a short path, late answers come from a queue or a busy processor. Pacing would only add timers.
    if (Math.min(smoothedMs, minMs) < LEAST_PACED_MS) return true;
    const bytesPerMs = (windowBytes / smoothedMs) * (isStarting ? START_PACE : PACE);
    const burst = Math.max(LEAST_BURST_PACKETS * this.packetBytes, bytesPerMs * BURST_MS);
    this.#allowance = Math.min(burst, this.#allowance + bytesPerMs * (nowMs - this.#allowanceMs));
    this.#allowanceMs = nowMs;
    if (this.#allowance < length) {
      this.#isLimited = true;
      this.#pacedUntilMs = nowMs + Math.max(1, (length - this.#allowance) / bytesPerMs);
      return false;
    }
    this.#allowance -= length;
    return true;
  }

  /** Returns how long our packets wait in queues at present. */
  #queueMs({ timestampDifference }: Packet, nowMs: number): number {
    if (timestampDifference !== 0) {
      const delayMs = this.#delay.add(timestampDifference, nowMs) / 1000;
      if (nowMs >= this.#delayUntilMs) {
        this.#formerDelayMs = this.#recentDelayMs;
        this.#recentDelayMs = delayMs;
        this.#delayUntilMs = nowMs + Math.max(LEAST_DELAY_PERIOD_MS, this.roundTrip.smoothedMs);
      } else this.#recentDelayMs = Math.min(this.#recentDelayMs, delayMs);
    }
    if (this.#recentDelayMs === Number.POSITIVE_INFINITY) return 0;
    // A packet cannot wait longer than its whole round trip. Only a changed clock makes it look so.
    return Math.min(this.roundTrip.smoothedMs, this.#formerDelayMs, this.#recentDelayMs);
  }

  #chooseCongestion(): void {
    const { minMs, isKnown } = this.roundTrip;
    const isLan = this.isNearby && (!isKnown || minMs < LONGEST_LAN_MS);
    if (isLan === this.#congestion instanceof LinkFilling) return;
    const { windowBytes } = this.#congestion;
    this.#congestion = isLan
      ? new LinkFilling(this.packetBytes, windowBytes)
      : new Ledbat(this.packetBytes, windowBytes);
  }
}

/** Returns the complete number of a packet's acknowledgement; undefined if it is for packets that were never sent, or very old. */
export function readAck({ ack }: Packet, { first, next }: SentPackets): number | undefined {
  const number = complete(ack, first - 1);
  return number < next && number >= first - 1 - MAX_OLD_ACKS ? number : undefined;
}

/** Packets that were overtaken by others acknowledge less than those. */
const MAX_OLD_ACKS = 1_024;
