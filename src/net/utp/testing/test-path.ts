import { Random } from '../../../runtime/testing/random.ts';
import { Connection, type ConnectionEvents, type ConnectionOptions, type Failure } from '../connection.ts';
import { Packet, readPacket } from '../packet.ts';
import type { PacketOutput } from '../packet-output.ts';

/** What happens to the packets of one direction. Times are in milliseconds. */
export interface PathRules {
  /** Time that every packet takes, and up to how much more some take, so that packets overtake each other. */
  readonly delayMs?: number;
  readonly jitterMs?: number;
  /** Probabilities for each packet. */
  readonly loss?: number;
  readonly duplication?: number;
  /** Longer datagrams vanish. */
  readonly maxBytes?: number;
  readonly bytesPerMs?: number;
  /** Bytes that wait before a slow part of the path; more are lost. */
  readonly queueBytes?: number;
}

/** A clock and the things to do at certain times. No real time passes. */
export class TestClock {
  nowMs = 1_000;
  readonly random: Random;
  /** Latest first. */
  readonly #plans: { readonly atMs: number; readonly act: () => void }[] = [];

  constructor(seed: number) {
    this.random = new Random(seed);
  }

  at(atMs: number, act: () => void): void {
    let index = 0;
    for (let end = this.#plans.length; index < end;) {
      const middle = (index + end) >>> 1;
      if (this.#plans[middle].atMs > atMs) index = middle + 1;
      else end = middle;
    }
    this.#plans.splice(index, 0, { atMs, act });
  }

  /**
   * Lets time pass until the condition holds.
   * @returns false if that takes longer than `limitMs` or nothing is left to do
   */
  runUntil(condition: () => boolean, limitMs = 600_000): boolean {
    const endMs = this.nowMs + limitMs;
    while (!condition()) {
      const plan = this.#plans.pop();
      if (!plan || plan.atMs > endMs) return false;
      this.nowMs = Math.max(this.nowMs, plan.atMs);
      plan.act();
    }
    return true;
  }

  run(ms: number): void {
    const endMs = this.nowMs + ms;
    this.at(endMs, () => {});
    this.runUntil(() => this.nowMs >= endMs);
  }
}

/** One direction of a path, which several connections may share. */
export class TestPath {
  readonly rules: PathRules;
  sent = 0;
  readonly #clock: TestClock;
  /** When the slow part has sent all that waits for it. */
  #freeMs = 0;

  constructor(clock: TestClock, rules: PathRules) {
    this.#clock = clock;
    this.rules = rules;
  }

  carry(datagram: Uint8Array, arrive: (datagram: Uint8Array) => void): void {
    const {
      delayMs = 0,
      jitterMs = 0,
      loss = 0,
      duplication = 0,
      maxBytes = 65_507,
      bytesPerMs,
      queueBytes,
    } = this.rules;
    const { nowMs, random } = this.#clock;
    this.sent++;
    if (datagram.length > maxBytes || random.chance(loss)) return;
    let leavesMs = nowMs;
    if (bytesPerMs !== undefined) {
      const waits = Math.max(0, this.#freeMs - nowMs) * bytesPerMs;
      if (waits + datagram.length > (queueBytes ?? Number.POSITIVE_INFINITY)) return;
      this.#freeMs = Math.max(nowMs, this.#freeMs) + datagram.length / bytesPerMs;
      leavesMs = this.#freeMs;
    }
    const copies = random.chance(duplication) ? 2 : 1;
    for (let i = 0; i < copies; i++) {
      this.#clock.at(leavesMs + delayMs + random.between(0, jitterMs), () => arrive(datagram));
    }
  }
}

/** All ends can share it, because each one sends its packets before another one writes. */
const outgoing = new Uint8Array(65_536);

/** One end of a connection, with everything it received. */
export class TestEnd implements PacketOutput, ConnectionEvents {
  readonly bytes = outgoing;
  readonly connection: Connection;
  readonly received: Buffer[] = [];
  receivedBytes = 0;
  writtenBytes = 0;
  isOpen = false;
  hasEnded = false;
  failures: Failure[] = [];
  /** The last packet that this end sent. */
  lastSent: Uint8Array = new Uint8Array(0);
  other: TestEnd | undefined;
  readonly #clock: TestClock;
  readonly #path: TestPath;
  readonly #packet = new Packet();
  readonly #lengths: number[] = [];
  #at = 0;
  /** When this end wakes next. */
  #wakesMs = Number.POSITIVE_INFINITY;

  constructor(clock: TestClock, path: TestPath, make: (end: TestEnd) => Connection) {
    this.#clock = clock;
    this.#path = path;
    this.connection = make(this);
  }

  write(bytes: Uint8Array, done?: () => void): void {
    this.writtenBytes += bytes.length;
    this.connection.write([bytes], done);
    this.wake();
  }

  /** Flushes the connection now and whenever it wants. */
  wake(): void {
    const { connection } = this;
    connection.flush(this.#clock.nowMs);
    const wakesMs = Math.max(connection.deadlineMs, this.#clock.nowMs);
    if (connection.state === 'closed' || wakesMs >= this.#wakesMs) return;
    this.#wakesMs = wakesMs;
    this.#clock.at(wakesMs, () => {
      if (this.#wakesMs !== wakesMs) return;
      this.#wakesMs = Number.POSITIVE_INFINITY;
      this.wake();
    });
  }

  arrive(datagram: Uint8Array): void {
    if (!readPacket(datagram, 0, datagram.length, this.#packet)) return;
    this.connection.receive(this.#packet, this.#clock.nowMs);
    this.wake();
  }

  reserve(length: number): number {
    if (this.#at + length > this.bytes.length) this.flush();
    return this.#at;
  }

  add(length: number): void {
    this.#lengths.push(length);
    this.#at += length;
  }

  flush(): void {
    let at = 0;
    for (const length of this.#lengths.splice(0)) {
      this.lastSent = Buffer.from(this.bytes.subarray(at, at + length));
      this.#path.carry(this.lastSent, (datagram) => this.other?.arrive(datagram));
      at += length;
    }
    this.#at = 0;
  }

  opened(): void {
    this.isOpen = true;
  }

  data(bytes: Uint8Array, from: number, to: number): void {
    this.received.push(Buffer.from(bytes.subarray(from, to)));
    this.receivedBytes += to - from;
  }

  ended(): void {
    this.hasEnded = true;
  }

  failed(reason: Failure): void {
    this.failures.push(reason);
  }
}

/** Connects two ends, with random numbers that soon wrap around. */
export function connectEnds(
  clock: TestClock,
  there: TestPath,
  back: TestPath,
  { isOnLink = false, deviceLimit = 1_472 }: Partial<ConnectionOptions> = {},
): { near: TestEnd; far: TestEnd } {
  const nearSeq = 65_500;
  const farSeq = 65_530;
  const options = { isOnLink, deviceLimit, room: { usedBytes: 0 } };
  const near = new TestEnd(clock, there, (end) =>
    Connection.connect({ ...options, receiveId: 7, sendId: 8, output: end, events: end }, nearSeq, clock.nowMs),
  );
  const far = new TestEnd(clock, back, (end) =>
    Connection.accept({ ...options, receiveId: 8, sendId: 7, output: end, events: end }, farSeq, nearSeq, clock.nowMs),
  );
  near.other = far;
  far.other = near;
  near.wake();
  return { near, far };
}
