import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { MemoryLog } from '../../../test/harness/memory-log.ts';
import { EVENT_COMPLETED, EVENT_NONE, EVENT_STARTED, EVENT_STOPPED } from '../../bittorrent/bep15.ts';
import { DEFAULTS } from '../base/configuration.ts';
import { newCounters } from '../base/counters.ts';
import {
  BATCH_HEADER_BYTES,
  OP_SHARED,
  operationLength,
  SHARED_FIRST,
  SHARED_FLAGS,
  SHARED_PUBLISHED,
} from '../base/log/operations.ts';
import { ClusterClock } from '../state/cluster-clock.ts';
import { TrackerState } from '../state/tracker-state.ts';
import { Announce } from './announce.ts';
import { LogGroups } from './log-group.ts';
import { Namers } from './namers.ts';
import { ANSWER, PeerInfoSender, WAIT } from './peer-info-sender.ts';
import { RenewalFeed } from './renewal-feed.ts';
import { NO_SHORTAGES, TableRoom } from './table-room.ts';
import { publicationOf } from './testing/test-publication.ts';

const EVENTS = { none: EVENT_NONE, completed: EVENT_COMPLETED, started: EVENT_STARTED, stopped: EVENT_STOPPED };
const MANY = 1_000;

interface Wishes {
  readonly event?: keyof typeof EVENTS;
  readonly left?: number;
  readonly family?: 4 | 6;
  readonly numWant?: number;
}

/** Returns an announce of the peer at this port, by default that of a leecher. */
function announceOf(port: number, { event = 'none', left = 5, family = 4, numWant = -1 }: Wishes = {}): Announce {
  const announce = new Announce();
  announce.infoHash.fill(7);
  announce.family = family;
  const [ip, words] = family === 4 ? [[127, 0, 0, 1], 2] : [[0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1], 8];
  announce.address.set(ip);
  announce.addressWords[words] = port;
  announce.event = EVENTS[event];
  announce.left = left;
  announce.numWant = numWant;
  return announce;
}

/** A sender with the log of a single instance, and one swarm. */
class Swarm {
  readonly state = new TrackerState(new ClusterClock());
  readonly groups: LogGroups;
  readonly sender: PeerInfoSender;
  readonly log = new MemoryLog('a');
  readonly namers = new Namers();

  constructor() {
    const { log } = this;
    log.setMaster('a');
    log.decide = async () => this.state.apply(BigInt(log.proposed.length), log.proposed[log.proposed.length - 1]);
    this.groups = new LogGroups(log, this.state.clock);
    const { state, groups } = this;
    this.sender = new PeerInfoSender({
      state,
      groups,
      namers: this.namers,
      counters: newCounters(),
      serving: DEFAULTS.serving,
      room: new TableRoom(state, NO_SHORTAGES),
      feed: new RenewalFeed(log, state),
    });
  }

  /** Commits and applies the received changes. */
  async settle(): Promise<void> {
    const settled = new Promise((resolve) => this.groups.whenSettled(resolve));
    this.groups.send();
    await settled;
  }

  /** The flags of all SHARED operations in the log. */
  get shared(): number[] {
    return this.log.proposed.flatMap((batch) => {
      const flags: number[] = [];
      for (let at = BATCH_HEADER_BYTES; at < batch.length; at += operationLength(batch, at)) {
        if (batch[at] === OP_SHARED) flags.push(batch[at + SHARED_FLAGS]);
      }
      return flags;
    });
  }

  /** Adds peers at these ports. */
  async enter(ports: readonly number[], wishes?: Wishes): Promise<void> {
    for (const port of ports) this.sender.receive(announceOf(port, wishes), 1);
    await this.settle();
  }

  /** Returns the ports of the peers in the reply to an announce. */
  async given(port: number, wishes: Wishes): Promise<number[]> {
    const announce = announceOf(port, wishes);
    if (this.sender.receive(announce, 1) === WAIT) {
      await this.settle();
      this.sender.locate(announce);
    }
    const stride = announce.family === 4 ? 3 : 9;
    const out = new Uint16Array(MANY * stride);
    const count = this.sender.copyPeers(announce, out, 0, MANY);
    return Array.from({ length: count }, (_, i) => out[(i + 1) * stride - 1]).sort((a, b) => a - b);
  }
}

test('a stranger is listed, but gives a content neither a name nor a version', async () => {
  const after = async (ip: readonly number[], allowed: readonly string[] = []) => {
    const swarm = new Swarm();
    swarm.namers.allow(allowed);
    const announce = announceOf(1, { event: 'started', left: 0 });
    announce.address.set(ip);
    announce.name = new TextEncoder().encode('withdrawn.iso');
    announce.publication = publicationOf(announce.infoHash);
    swarm.sender.receive(announce, 1);
    await swarm.settle();
    const { table } = swarm.state;
    const isNamed = table.isNamed(table.swarms.find(announce.infoHashWords, 0));
    return { peers: table.peers, isNamed, isPublished: (swarm.shared[0] & SHARED_PUBLISHED) !== 0 };
  };
  assert.deepEqual(await after([203, 0, 113, 7]), { peers: 1, isNamed: false, isPublished: false });
  const named = { peers: 1, isNamed: true, isPublished: true };
  assert.deepEqual(await after([10, 231, 7, 7]), named);
  assert.deepEqual(await after([203, 0, 113, 7], ['203.0.113.0/24']), named);
});

describe('a content is dated', () => {
  const seeder = (port: number, isPublished = false) => {
    const announce = announceOf(port, { event: 'started', left: 0 });
    return Object.assign(announce, isPublished && { publication: publicationOf(announce.infoHash) });
  };
  const after = async (announces: Announce[]) => {
    const swarm = new Swarm();
    for (const announce of announces) {
      if (swarm.sender.receive(announce, 100) === WAIT) await swarm.settle();
    }
    return swarm.shared;
  };

  test('by its first seeder', async () => {
    assert.deepEqual(await after([announceOf(1), announceOf(2)]), []);
    assert.deepEqual(await after([announceOf(1), seeder(2), seeder(3)]), [0]);
    assert.deepEqual(await after([seeder(1), seeder(1)]), [SHARED_FIRST]);
  });

  test('with its publication, even if another announce of the peer comes first', async () => {
    const published = SHARED_FIRST | SHARED_PUBLISHED;
    assert.deepEqual(await after([seeder(1, true), seeder(1, true)]), [published]);
    assert.deepEqual(await after([seeder(1), seeder(1, true), seeder(1, true)]), [SHARED_FIRST, published]);
    const elsewhere = seeder(2, true);
    elsewhere.address[3]++;
    assert.deepEqual(await after([seeder(1), elsewhere]), [SHARED_FIRST, SHARED_PUBLISHED]);
  });
});

test('a peer that stops before its start is committed is removed', async () => {
  const swarm = new Swarm();
  const received = (event: 'started' | 'stopped') => swarm.sender.receive(announceOf(1, { event }), 1);
  assert.equal(received('stopped'), ANSWER, 'the peer is unknown, and no change is pending');
  assert.equal(received('started'), WAIT);
  swarm.groups.send();
  assert.equal(received('stopped'), WAIT);
  await swarm.settle();
  assert.equal(swarm.state.table.peers, 0);
});

test('the interval is spread by a tenth, over the contents of one peer and over the peers of one content', () => {
  const { sender } = new Swarm();
  const ofPeers = Array.from({ length: MANY }, (_, port) => sender.intervalFor(announceOf(port)));
  const ofContents = Array.from({ length: MANY }, (_, content) => {
    const announce = announceOf(1);
    announce.infoHashWords.fill(content);
    return sender.intervalFor(announce);
  });
  for (const intervals of [ofPeers, ofContents]) {
    assert.ok(intervals.every((seconds) => seconds >= 1_620 && seconds <= 1_980));
    assert.ok(new Set(intervals).size > 250);
  }
});

test('a leecher gets as many peers as it asks for, however few of them are seeders or leechers', async () => {
  const ports = Array.from({ length: 60 }, (_, i) => i + 1);
  for (const seeders of [0, 1, 30, 50, 59]) {
    const swarm = new Swarm();
    await swarm.enter(ports.slice(seeders));
    if (seeders > 0) await swarm.enter(ports.slice(0, seeders), { left: 0 });
    assert.equal(new Set(await swarm.given(60, {})).size, 50, `${seeders} seeders`);
  }
});

describe('a peer that starts with nothing left', () => {
  const started = { event: 'started', left: 0 } as const;
  for (const family of [4, 6] as const) {
    const [leecher, seeder] = [
      { family, left: 5 },
      { family, left: 0 },
    ];

    test(`gets the seeders, but not itself, if there is no leecher, over IPv${family}`, async () => {
      const swarm = new Swarm();
      assert.deepEqual(await swarm.given(9, { ...started, family }), []);
      await swarm.enter([1, 2, 3], seeder);
      assert.deepEqual(await swarm.given(9, { ...started, family }), [1, 2, 3]);
      assert.deepEqual(await swarm.given(9, { ...started, family }), [1, 2, 3], 'the same if it repeats the announce');
      assert.deepEqual(await swarm.given(2, { ...started, family }), [1, 3, 9]);
    });

    test(`gets the seeders next to a leecher, which may be unreachable, over IPv${family}`, async () => {
      const swarm = new Swarm();
      await swarm.enter([1, 2, 3], seeder);
      await swarm.enter([11], leecher);
      assert.deepEqual(await swarm.given(9, { ...started, family }), [1, 2, 3, 11]);
      await swarm.enter([11], { ...leecher, event: 'stopped' });
      assert.deepEqual(await swarm.given(9, { ...started, family }), [1, 2, 3]);
    });
  }

  test('gets the seeders if it was the only leecher itself', async () => {
    const swarm = new Swarm();
    await swarm.enter([1], { left: 0 });
    await swarm.enter([9], { left: 5 });
    assert.deepEqual(await swarm.given(9, started), [1]);
  });

  test('gets the seeders if all leechers use the other IP version', async () => {
    const swarm = new Swarm();
    await swarm.enter([1, 2], { left: 0 });
    await swarm.enter([61], { family: 6 });
    assert.deepEqual(await swarm.given(9, started), [1, 2]);
  });

  test('gets as many seeders as it requests, or fifty by default', async () => {
    const swarm = new Swarm();
    const ports = Array.from({ length: 100 }, (_, i) => i + 1);
    await swarm.enter(ports, { left: 0 });
    for (const [numWant, expected] of [
      [0, 0],
      [1, 1],
      [30, 30],
      [-1, 50],
      [MANY, 99],
    ]) {
      const given = await swarm.given(7, { ...started, numWant });
      assert.equal(given.length, expected, `numwant ${numWant}`);
      assert.equal(new Set(given).size, expected, 'no peer twice');
      assert.ok(!given.includes(7));
    }
  });

  test('gets no seeders when it announces again, completes or stops', async () => {
    const swarm = new Swarm();
    await swarm.enter([1, 2, 3], { left: 0 });
    assert.deepEqual(await swarm.given(9, started), [1, 2, 3]);
    for (const event of ['none', 'completed', 'stopped'] as const) {
      assert.deepEqual(await swarm.given(9, { event, left: 0 }), [], event);
    }
  });
});
