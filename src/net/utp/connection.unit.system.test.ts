import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Random } from '../../runtime/testing/random.ts';
import { type ConnectionOptions, SILENCE_MS } from './connection.ts';
import { Packet, RESET, readPacket, writeHeader } from './packet.ts';
import { MAX_WINDOW_BYTES } from './receive-window.ts';
import { connectEnds, type PathRules, TestClock, type TestEnd, TestPath } from './testing/test-path.ts';

const KIB = 1024;
const MIB = 1024 * KIB;
/** 20 Mbit/s */
const SLOW_BYTES_PER_MS = 2_500;

/** Its length is a prime, so that misplaced packets differ. */
const PERIOD = Uint8Array.from({ length: 65_521 }, (_, i) => i * 7 + (i >> 8));
const pattern = (length: number) => Buffer.alloc(length, PERIOD);

function pair(rules: PathRules, options?: Partial<ConnectionOptions>, seed = 1) {
  const clock = new TestClock(seed);
  const there = new TestPath(clock, rules);
  const back = new TestPath(clock, rules);
  const ends = connectEnds(clock, there, back, options);
  return { clock, there, back, ...ends };
}

/** Sends bytes in both directions. @returns how long that took */
function exchange(clock: TestClock, near: TestEnd, far: TestEnd, bytes: Buffer): number {
  const startMs = clock.nowMs;
  for (const end of [near, far]) {
    for (let at = 0; at < bytes.length; at += 100_000) end.write(bytes.subarray(at, at + 100_000));
  }
  const isDone = () => near.receivedBytes >= bytes.length && far.receivedBytes >= bytes.length;
  assert.ok(clock.runUntil(isDone), `only ${near.receivedBytes} and ${far.receivedBytes} bytes arrived`);
  for (const end of [near, far]) assert.ok(Buffer.concat(end.received).equals(bytes));
  return clock.nowMs - startMs;
}

describe('A uTP connection', () => {
  for (const [name, rules] of Object.entries<PathRules>({
    'a perfect path': {},
    'a LAN': { delayMs: 0.1 },
    'the internet': { delayMs: 25, jitterMs: 1 },
    '5 % loss': { delayMs: 25, loss: 0.05 },
    '20 % loss': { delayMs: 5, loss: 0.2 },
    'reordering and duplication': { delayMs: 10, jitterMs: 20, duplication: 0.2 },
    'everything together': {
      delayMs: 10,
      jitterMs: 20,
      duplication: 0.1,
      loss: 0.1,
      bytesPerMs: 2_500,
      queueBytes: 50_000,
    },
    'a narrow path': { delayMs: 5, maxBytes: 1_252, loss: 0.01 },
  })) {
    it(`delivers everything in order over ${name}`, () => {
      for (const seed of [1, 2, 3]) {
        const { clock, near, far } = pair(rules, { deviceLimit: 1_472 }, seed);
        assert.ok(clock.runUntil(() => near.isOpen));
        exchange(clock, near, far, pattern(300 * KIB));
      }
    });
  }

  it('tells both sides when one closes, after delivering what was written', () => {
    const { clock, near, far } = pair({ delayMs: 10, loss: 0.1 });
    clock.runUntil(() => near.isOpen);
    let done = 0;
    near.write(pattern(50_000), () => done++);
    near.connection.close(clock.nowMs);
    near.wake();
    assert.equal(done, 1);
    assert.ok(clock.runUntil(() => far.hasEnded));
    assert.equal(far.receivedBytes, 50_000);
    far.connection.close(clock.nowMs);
    far.wake();
    assert.ok(clock.runUntil(() => [near, far].every(({ connection }) => connection.state === 'closed')));
    assert.deepEqual([near.failures, far.failures], [[], []]);
  });

  it('keeps at most one window for a reader that pauses, and continues with it', () => {
    const { clock, near, far } = pair({ delayMs: 1 }, { isOnLink: true });
    clock.runUntil(() => near.isOpen);
    near.write(pattern(100));
    clock.runUntil(() => far.receivedBytes === 100);
    far.connection.pause();
    const bytes = pattern(3 * MIB);
    near.write(bytes);
    clock.run(120_000);
    assert.equal(far.receivedBytes, 100);
    assert.ok(near.connection.unsentBytes >= bytes.length - MAX_WINDOW_BYTES - 2_000);
    assert.deepEqual(near.failures, [], 'a slow reader is not a dead one');
    far.connection.resume();
    far.wake();
    assert.ok(clock.runUntil(() => far.receivedBytes === bytes.length + 100, 10_000));
  });

  it('fails if the peer stops responding, but not while there is nothing to say', () => {
    const { clock, near, far } = pair({ delayMs: 1 });
    clock.runUntil(() => near.isOpen);
    clock.run(10 * SILENCE_MS);
    assert.deepEqual(near.failures, []);
    near.other = undefined;
    far.other = undefined;
    near.write(pattern(1));
    clock.run(2 * SILENCE_MS);
    assert.deepEqual([near.failures, far.failures], [['silent'], []]);
  });

  it('repeats its request when the peer opens its firewall, but not for each forged knock', () => {
    const { there, near } = pair({ loss: 1 });
    for (let i = 0; i < 5; i++) {
      near.connection.admitted();
      near.wake();
      assert.equal(there.sent, 2);
    }
  });

  it('finds the longest datagram that the path carries', () => {
    for (const maxBytes of [1_232, 1_300, 1_464, 1_472]) {
      const { clock, near } = pair({ delayMs: 2, maxBytes }, { deviceLimit: 1_472 });
      clock.runUntil(() => near.isOpen);
      for (let i = 0; i < 100; i++, clock.run(10)) near.write(pattern(5 * KIB));
      const found = near.connection.sender.packetBytes + 20;
      assert.ok(found <= maxBytes && found > maxBytes - 17, `${found} of ${maxBytes}`);
    }
  });
});

describe('Congestion control', () => {
  const share = (near: TestEnd, far: TestEnd) => {
    const top = () => {
      if (near.connection.unsentBytes < MIB) near.write(new Uint8Array(MIB));
      far.received.length = 0;
    };
    return top;
  };
  const use = (clock: TestClock, ms: number, tops: (() => void)[]) => {
    for (const endMs = clock.nowMs + ms; clock.nowMs < endMs; clock.run(50)) for (const top of tops) top();
  };

  it('uses a slow link almost fully, with short queues', () => {
    const { clock, near, far } = pair({ delayMs: 25, bytesPerMs: SLOW_BYTES_PER_MS, queueBytes: 500_000 });
    clock.runUntil(() => near.isOpen);
    use(clock, 10_000, [share(near, far)]);
    const part = far.receivedBytes / (10_000 * SLOW_BYTES_PER_MS);
    assert.ok(part > 0.85, `${part}`);
    assert.ok(
      near.connection.sender.roundTrip.smoothedMs < 50 + 90,
      `${near.connection.sender.roundTrip.smoothedMs} ms`,
    );
  });

  it('uses most of a slow link despite random losses, which are no sign that it is full', () => {
    for (const loss of [0.01, 0.05]) {
      const { clock, near, far } = pair({ delayMs: 25, loss, bytesPerMs: SLOW_BYTES_PER_MS, queueBytes: 125_000 });
      clock.runUntil(() => near.isOpen);
      use(clock, 10_000, [share(near, far)]);
      const part = far.receivedBytes / (10_000 * SLOW_BYTES_PER_MS);
      assert.ok(part > 0.8, `${part} with ${loss}`);
    }
  });

  it('fills a local link, but not its endless queue', () => {
    const { clock, near, far } = pair({ delayMs: 0.1, bytesPerMs: SLOW_BYTES_PER_MS / 10 }, { isOnLink: true });
    clock.runUntil(() => near.isOpen);
    use(clock, 10_000, [share(near, far)]);
    const { smoothedMs } = near.connection.sender.roundTrip;
    assert.ok(smoothedMs < 1_000, `${smoothedMs} ms`);
    assert.ok(far.receivedBytes > 900 * SLOW_BYTES_PER_MS);
  });

  for (const queueMs of [40, 100, 250]) {
    it(`gives way to a connection that fills the link, with a queue of ${queueMs} ms`, () => {
      const clock = new TestClock(1);
      const rules = { delayMs: 2.5, bytesPerMs: SLOW_BYTES_PER_MS, queueBytes: queueMs * SLOW_BYTES_PER_MS };
      const there = new TestPath(clock, rules);
      const back = new TestPath(clock, rules);
      const polite = connectEnds(clock, there, back);
      const greedy = connectEnds(clock, there, back, { isOnLink: true });
      clock.runUntil(() => polite.near.isOpen && greedy.near.isOpen);
      const tops = [share(polite.near, polite.far), share(greedy.near, greedy.far)];
      use(clock, 10_000, tops);
      const before = [polite.far.receivedBytes, greedy.far.receivedBytes];
      use(clock, 10_000, tops);
      const part = (greedy.far.receivedBytes - before[1]) / (10_000 * SLOW_BYTES_PER_MS);
      assert.equal(polite.near.connection.sender.mode, 'gives way');
      assert.equal(greedy.near.connection.sender.mode, 'fills the link');
      assert.ok(part > 0.8, `${part} of the link`);
      assert.ok(polite.far.receivedBytes > before[0], 'the polite one continues');
    });
  }
});

describe('Forged packets', () => {
  it('do not end a connection or change its data, however many there are', () => {
    const { clock, near, far } = pair({ delayMs: 1 });
    const random = new Random(5);
    clock.runUntil(() => near.isOpen);
    const bytes = pattern(400 * KIB);
    const packet = new Packet();
    for (let sent = 0; sent < bytes.length; sent += 4 * KIB) {
      near.write(bytes.subarray(sent, sent + 4 * KIB));
      const replayed = near.lastSent;
      for (let i = 0; i < 2_000; i++) {
        const forged = new Uint8Array(random.integer(20, 60)).map(() => random.integer(0, 255));
        // A reset with the right connection ID and a random acknowledgement, or anything with an impossible one.
        if (i % 3 === 0)
          writeHeader(forged, 0, RESET, 8, 0, 0, 0, random.integer(0, 65_535), random.integer(0, 65_535));
        if (i % 3 === 1 && readPacket(replayed, 0, replayed.length, packet)) {
          const ack = packet.ack + random.integer(2_000, 60_000);
          writeHeader(forged, 0, i % 2, 8, 0, 0, 0, packet.seq + 1, ack);
        }
        far.arrive(forged);
      }
      far.arrive(replayed);
      clock.run(20);
    }
    assert.ok(clock.runUntil(() => far.receivedBytes >= bytes.length));
    assert.ok(Buffer.concat(far.received).equals(bytes));
    assert.deepEqual([near.failures, far.failures], [[], []]);
  });

  it('are recognized even if their numbers are used again', () => {
    const { clock, near, far } = pair({ delayMs: 1 });
    clock.runUntil(() => near.isOpen);
    const send = (packets: number) => {
      for (let i = 0; i < packets; i++) near.write(pattern(1));
      assert.ok(clock.runUntil(() => near.connection.unsentBytes === 0 && far.receivedBytes === near.writtenBytes));
    };
    send(10);
    const { lastSent } = near;
    const { sent } = near.connection.sender;
    const again = sent.next - 1 + 65_536;
    while (sent.next < again) send(Math.min(1_000, again - sent.next));
    far.arrive(lastSent);
    assert.equal(far.receivedBytes, near.writtenBytes);
    send(10);
  });

  it('cannot hide that a peer really forgot the connection', () => {
    const { clock, near, far } = pair({ delayMs: 1 });
    clock.runUntil(() => near.isOpen);
    near.write(pattern(1_000));
    clock.runUntil(() => far.receivedBytes === 1_000);
    clock.run(100);
    near.other = undefined;
    const reset = new Uint8Array(20);
    const { next } = near.connection.sender.sent;
    writeHeader(reset, 0, RESET, 7, 0, 0, 0, 0, next);
    near.arrive(reset);
    clock.run(1_000);
    assert.deepEqual(near.failures, ['reset']);
  });
});
