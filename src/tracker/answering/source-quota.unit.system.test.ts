import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryLog } from '../../../test/harness/memory-log.ts';
import { EVENT_NONE, EVENT_STOPPED } from '../../bittorrent/bep15.ts';
import { DEFAULTS } from '../base/configuration.ts';
import { newCounters } from '../base/counters.ts';
import { ClusterClock } from '../state/cluster-clock.ts';
import { TrackerState } from '../state/tracker-state.ts';
import { FORGET_AFTER_SECONDS, type SwarmTableLimits } from '../swarms/swarm-table.ts';
import { Announce } from './announce.ts';
import { LogGroups } from './log-group.ts';
import { DROP, PeerInfoSender, UNLISTED, WAIT } from './peer-info-sender.ts';
import { RenewalFeed } from './renewal-feed.ts';
import { NO_SHORTAGES, TableRoom } from './table-room.ts';

const LIMITS = { peers: 500, peersPerContent: 100 };

/** The master of a single-instance cluster, without threads or network. */
class Master {
  readonly state = new TrackerState(new ClusterClock());
  readonly counters = newCounters();
  readonly log = new MemoryLog('a');
  readonly groups: LogGroups;
  readonly sender: PeerInfoSender;
  readonly #announce = new Announce();
  /** Cluster time. */
  second = 1;

  constructor(sourceLimits = LIMITS, limits?: SwarmTableLimits) {
    const { state, log, counters } = this;
    log.setMaster('a');
    log.decide = async () => state.apply(BigInt(log.proposed.length), log.proposed[log.proposed.length - 1]);
    this.groups = new LogGroups(log, state.clock);
    this.sender = new PeerInfoSender({
      state,
      groups: this.groups,
      counters,
      serving: { ...DEFAULTS.serving, sourceLimits },
      room: new TableRoom(state, NO_SHORTAGES, limits),
      feed: new RenewalFeed(log, state),
    });
  }

  /** @param ip the bytes of the client's address */
  announce(ip: readonly number[], port: number, content: number, event = EVENT_NONE) {
    const announce = this.#announce;
    announce.family = ip.length === 4 ? 4 : 6;
    announce.address.set([...ip, port >> 8, port & 0xff]);
    announce.infoHashWords.fill(content);
    announce.event = event;
    announce.left = 1;
    return this.sender.receive(announce, this.second);
  }

  /** Announces one peer each for the contents 1 to `count`. */
  async fill(ip: readonly number[], count: number): Promise<void> {
    for (let content = 1; content <= count; content++) {
      this.announce(ip, 1, content);
      if (content % 2_000 === 0) await this.settle();
    }
  }

  async settle(): Promise<void> {
    if (this.groups.writer.operations === 0) return;
    const settled = new Promise((resolve) => this.groups.whenSettled(resolve));
    this.groups.send();
    await settled;
  }
}

const HOME = [192, 0, 2, 1];
/**
 * The peers of two sources may be counted together, because the keys of sources are random. In a swarm of a hundred peers, that is
 * impossible for addresses that differ only by 4 in the last byte.
 */
const ELSEWHERE = [192, 0, 2, 5];

test('one address can list only a limited number of peers per content, even if all arrive at the same time', async () => {
  const master = new Master();
  const verdicts = Array.from({ length: 1_000 }, (_, at) => master.announce(HOME, at + 1, 7));
  assert.equal(master.announce(ELSEWHERE, 1, 7), WAIT);
  await master.settle();
  assert.equal(master.state.table.peers, LIMITS.peersPerContent + 1);
  assert.equal(verdicts.filter((verdict) => verdict === WAIT).length, LIMITS.peersPerContent);
  assert.equal(master.announce(HOME, 5_000, 7), UNLISTED);
  assert.equal(master.announce(HOME, 5_000, 8), WAIT, 'another content');
});

test('listed peers of an address at its limit can still change, and a stopped peer makes room', async () => {
  const master = new Master();
  for (let port = 1; port <= LIMITS.peersPerContent; port++) master.announce(HOME, port, 7);
  await master.settle();
  assert.equal(master.announce(HOME, 5_000, 7), UNLISTED);
  assert.equal(master.announce(HOME, 1, 7, EVENT_STOPPED), WAIT);
  await master.settle();
  assert.equal(master.announce(HOME, 5_000, 7), WAIT);
});

test('one address can list only a limited number of peers in all contents together', async () => {
  const master = new Master();
  for (let content = 1; content <= 2 * LIMITS.peers; content++) {
    master.announce(HOME, 1, content);
    // The limit counts applied changes only.
    if (content % 50 === 0) await master.settle();
  }
  assert.equal(master.state.table.peers, LIMITS.peers);
  assert.match(master.sender.warning, /limit of 500 peers \(--address-peers\)$/);
  assert.equal(master.announce(ELSEWHERE, 1, 1), WAIT);
});

test('one address can bring only a limited number of contents a day, even if it leaves them immediately', async () => {
  const master = new Master();
  for (let content = 1; content <= 2 * LIMITS.peers; content++) {
    master.announce(HOME, 1, content);
    master.announce(HOME, 1, content, EVENT_STOPPED);
    if (content % 50 === 0) await master.settle();
  }
  const { swarms } = master.state.table;
  assert.equal(swarms.size, LIMITS.peers);
  assert.match(master.sender.warning, /limit of 500 new contents a day \(--address-peers\)$/);
  assert.equal(master.announce(HOME, 1, 1), WAIT, 'a content that the tracker knows');
  assert.equal(master.announce(ELSEWHERE, 1, 9_999), WAIT);
  master.second += FORGET_AFTER_SECONDS;
  assert.equal(master.announce(HOME, 1, 8_888), WAIT, 'on the next day');
});

test('all addresses of an IPv6 /64 network count as one', async () => {
  const master = new Master();
  const network = [0x20, 0x01, 0x0d, 0xb8, 0, 0, 0, 1];
  for (let host = 0; host < 200; host++) master.announce([...network, 1, 2, 3, 4, 5, 6, 7, host], 1, 7);
  await master.settle();
  assert.equal(master.state.table.peers, LIMITS.peersPerContent);
  assert.equal(master.announce([...network.with(7, 5), 0, 0, 0, 0, 0, 0, 0, 1], 1, 7), WAIT, 'another /64');
});

test('the networks of an IPv6 /48 share a limit, whether their peers stay or leave', async () => {
  const ipOf = (site: number, network: number) => [0x20, 0x01, 0x0d, 0xb8, 0, site, 0, network, 0, 0, 0, 0, 0, 0, 0, 1];
  for (const leaves of [false, true]) {
    const master = new Master();
    // Peers that stay join the contents of others here. Those that leave bring new ones.
    for (let content = 1; content <= 8 * LIMITS.peers && !leaves; content++) {
      master.announce([198, 51, 100, content % 20], 1, content);
      if (content % 50 === 0) await master.settle();
    }
    for (let content = 1; content <= 8 * LIMITS.peers; content++) {
      const ip = ipOf(1, content % 20);
      master.announce(ip, 1, content);
      if (leaves) master.announce(ip, 1, content, EVENT_STOPPED);
      if (content % 50 === 0) await master.settle();
    }
    const { peers6, swarms } = master.state.table;
    assert.equal(leaves ? swarms.size : peers6.peers, 4 * LIMITS.peers);
    assert.match(master.sender.warning, /its \/48 network has reached the limit of 2000 /);
    assert.equal(master.announce(ipOf(2, 1), 1, 9_999), WAIT, 'the next /48');
  }
});

test('a content counts once, however many peers of the address bring it at the same time', async () => {
  const master = new Master({ peers: 2, peersPerContent: 100 });
  for (const content of [1, 2]) for (const port of [1, 2, 3]) assert.equal(master.announce(HOME, port, content), WAIT);
  assert.equal(master.announce(HOME, 4, 3), UNLISTED);
});

for (const [version, home, elsewhere] of [
  [4, HOME, ELSEWHERE],
  [6, Array.from({ length: 16 }, () => 0x20), Array.from({ length: 16 }, () => 0x21)],
] as const) {
  test(`an IPv${version} address gets all of the documented limit`, async () => {
    const master = new Master(DEFAULTS.serving.sourceLimits);
    await master.fill(home, 300_000);
    assert.equal(master.state.table.peers, 300_000);
    assert.equal(master.announce(home, 2, 1), UNLISTED);
  });

  test(`an IPv${version} address leaves the last quarter of the table to others, whatever its limit is`, async () => {
    const master = new Master(
      { peers: 1_000_000, peersPerContent: 100 },
      { swarms: 160_000, peers4: 160_000, peers6: 160_000 },
    );
    await master.fill(home, 120_000);
    assert.equal(master.state.table.peers, 120_000);
    assert.equal(master.announce(home, 2, 1), UNLISTED);
    assert.match(master.sender.warning, /nearly full/);
    assert.equal(master.announce(elsewhere, 1, -1), WAIT);
  });
}

test('a new master counts the peers that the former one logged', async () => {
  const former = new Master();
  for (let port = 1; port <= LIMITS.peersPerContent; port++) former.announce(HOME, port, 7);
  await former.settle();
  const next = new Master();
  for (const [index, batch] of former.log.proposed.entries()) next.state.apply(BigInt(index), batch);
  assert.equal(next.announce(HOME, 5_000, 7), UNLISTED);
  assert.equal(next.announce(ELSEWHERE, 1, 7), WAIT);
});

test('one address cannot fill a slow log', async () => {
  const master = new Master(DEFAULTS.serving.sourceLimits);
  master.log.decide = () => new Promise(() => {});
  let content = 0;
  const fill = () => {
    // While the other groups are in flight, only one can be filled.
    for (let i = 0; i < 20_000; i++) {
      if (master.announce(HOME, 1, ++content) === DROP) return;
      if (i < 2) master.groups.send();
    }
    assert.fail('the log accepted all operations');
  };
  fill();
  assert.equal(master.announce(HOME, 2, ++content), DROP);
  // Addresses that differ from HOME only in the last byte are never counted together with it here.
  for (let host = 2; host <= 200; host++) assert.equal(master.announce([192, 0, 2, host], 1, host), WAIT);
});
