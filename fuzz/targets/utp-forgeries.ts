import assert from 'node:assert/strict';
import { HEADER_BYTES, Packet, RESET, readPacket, writeHeader } from '../../src/net/utp/packet.ts';
import { readAck } from '../../src/net/utp/sender.ts';
import { connectEnds, TestClock, type TestEnd, TestPath } from '../../src/net/utp/testing/test-path.ts';
import type { Random } from '../../src/runtime/testing/random.ts';
import { anyBytes } from '../odd-values.ts';
import type { Target } from '../target.ts';

/** The first byte of an input says what it is: an old packet, or the bytes of a new one. */
const [REPEATED, FORGED] = [0, 1];
/** Sequence numbers repeat after this many packets, so those are the most dangerous ones to repeat. */
const CYCLE = 65_536;
const REMEMBERED_PACKETS = 80_000;
const VICTIM_ID = 7;
const MOST_WRITTEN_BYTES = 300;
/** What both ends write, again and again. The beginning is repeated at the end, so that no packet needs two parts of it. */
const STREAM_BYTES = 65_536;
const STREAM = Uint8Array.from({ length: STREAM_BYTES + 1_500 }, (_, i) => (i * 7 + ((i % STREAM_BYTES) >> 8)) & 0xff);
/** More than this on its way means that the connection is stuck. */
const MOST_LATE_BYTES = 100_000;

/** Remembers the packets that it carries, as an attacker on the path would. */
class TappedPath extends TestPath {
  readonly #packets: Uint8Array[] = [];
  #count = 0;

  override carry(datagram: Uint8Array, arrive: (datagram: Uint8Array) => void): void {
    this.#packets[this.#count++ % REMEMBERED_PACKETS] = datagram;
    super.carry(datagram, arrive);
  }

  packet(ago: number): Uint8Array {
    const known = Math.min(this.#count, REMEMBERED_PACKETS);
    return this.#packets[(this.#count - 1 - (ago % known)) % REMEMBERED_PACKETS];
  }
}

/** A connection that always transfers something in both directions. */
class BusyConnection {
  readonly victim: TestEnd;
  readonly #peer: TestEnd;
  readonly #clock = new TestClock(1);
  readonly #toVictim = new TappedPath(this.#clock, { delayMs: 0.5 });

  constructor() {
    const { near, far } = connectEnds(this.#clock, new TestPath(this.#clock, { delayMs: 0.5 }), this.#toVictim);
    this.victim = near;
    this.#peer = far;
    assert.ok(this.#clock.runUntil(() => near.isOpen));
    this.transfer(MOST_WRITTEN_BYTES);
  }

  /** A packet that the victim received before. */
  former(ago: number): Uint8Array {
    return this.#toVictim.packet(ago);
  }

  /** Lets both ends send some bytes, and checks everything that arrived. */
  transfer(bytes: number): void {
    for (const end of [this.victim, this.#peer]) {
      const at = end.writtenBytes % STREAM_BYTES;
      end.write(STREAM.subarray(at, at + bytes));
    }
    this.#clock.run(1);
    this.#check(this.victim, this.#peer);
    this.#check(this.#peer, this.victim);
  }

  #check(from: TestEnd, to: TestEnd): void {
    let at = to.receivedBytes;
    for (const part of to.received.splice(0).reverse()) {
      at -= part.length;
      const start = at % STREAM_BYTES;
      assert.equal(part.compare(STREAM, start, start + part.length), 0, 'the data changed');
    }
    assert.deepEqual(to.failures, []);
    assert.ok(!to.hasEnded && from.writtenBytes - to.receivedBytes < MOST_LATE_BYTES, 'the connection is stuck');
  }
}

let busy: BusyConnection | undefined;
const packet = new Packet();

/**
 * Packets of an attacker who knows both addresses and the connection ID, and has recorded the connection, but does not see its present
 * packets. None of them may end the connection, stop it or change its data.
 */
export const utpForgeries: Target = {
  name: 'utp-forgeries',
  covers: ['net/utp/connection.ts'],
  refusals: [RangeError],
  keepsState: true,
  quickInputs: 5_000,
  sample: (random) => (random.chance(0.3) ? repeated(random) : forged(random)),
  check(input, random) {
    busy ??= new BusyConnection();
    const { victim } = busy;
    if (input[0] === REPEATED && input.length >= 5) {
      victim.arrive(busy.former(Buffer.from(input).readUInt32LE(1)));
    } else {
      const datagram = input.subarray(1);
      const isPacket = readPacket(datagram, 0, datagram.length, packet);
      // Whoever guesses an acknowledgement that the peer could send may do harm, as with TCP.
      if (isPacket && packet.type !== RESET && readAck(packet, victim.connection.sender.sent) !== undefined) {
        throw new RangeError('this could be from the peer');
      }
      victim.arrive(datagram);
    }
    busy.transfer(random.integer(1, MOST_WRITTEN_BYTES));
  },
};

function repeated(random: Random): Uint8Array {
  const input = Buffer.alloc(5, REPEATED);
  const ago = random.pick([
    () => random.integer(0, 100),
    () => CYCLE + random.integer(-50, 50),
    () => random.integer(0, CYCLE),
  ]);
  input.writeUInt32LE(ago(), 1);
  return input;
}

function forged(random: Random): Uint8Array {
  busy ??= new BusyConnection();
  const { sent } = busy.victim.connection.sender;
  const seq = random.integer(0, 65_535);
  const ack = random.pick([
    () => sent.first - 1,
    () => sent.next + random.integer(0, 100),
    () => sent.first - random.integer(1_026, 5_000),
    () => random.integer(0, 65_535),
  ])();
  const header = new Uint8Array(HEADER_BYTES);
  const timestamp = random.integer(0, 2 ** 32 - 1);
  writeHeader(header, 0, random.integer(0, 4), VICTIM_ID, timestamp, timestamp, random.integer(0, 2 ** 20), seq, ack);
  return Buffer.concat([[FORGED], header, anyBytes(random, 100)].map((part) => Uint8Array.from(part)));
}
