import { setImmediate as nextTurn } from 'node:timers/promises';
import { EVENT_NONE, EVENT_STOPPED } from '../../src/bittorrent/bep15.ts';
import { Random } from '../../src/runtime/testing/random.ts';
import { Announce } from '../../src/tracker/answering/announce.ts';
import { type Check, type Parts, REAL_PARTS } from './bugs.ts';
import { Cluster, FAULTS } from './cluster.ts';
import { INTERVAL_SECONDS } from './instance.ts';

export interface Failure {
  readonly check: Check;
  readonly message: string;
}

/** A peer that was answered this recently must be listed. An announce may renew nothing in the first quarter of an interval. */
const LIVING_SECONDS = 1.6 * INTERVAL_SECONDS;
/** The bound in docs/operating/limits.md. */
const SILENT_SECONDS = 5 * INTERVAL_SECONDS;
const SECONDS = 30 * INTERVAL_SECONDS;
const PEERS = 24;

interface Peer {
  readonly announce: Announce;
  /** Times are in simulated seconds. It sends nothing after `silentFrom`. */
  readonly silentFrom: number;
  dueAt: number;
  sentAt: number;
  answeredAt: number;
}

/** Runs the cluster of one seed, in steps of a second. @returns the first rule that was broken */
export async function simulate(seed: number, parts: Parts = REAL_PARTS): Promise<Failure | undefined> {
  const random = new Random(seed);
  const cluster = new Cluster(random, parts);
  const faults = [random.pick(FAULTS), ...FAULTS.filter(() => random.chance(0.3))];
  const secondsPerFault = random.pick([2, 10, 30, 60]);
  const peers = Array.from({ length: PEERS }, (_, number) => newPeer(number, random));
  // Its changes keep the log moving, as those of a real tracker do. Cluster time only survives a restart in batches.
  const visitor = announceOf(PEERS);
  for (let now = 0; now < SECONDS; now++) {
    cluster.nowMs = now * 1000;
    visitor.event = now % 2 === 0 ? EVENT_NONE : EVENT_STOPPED;
    cluster.master.receive(visitor, () => {});
    for (const peer of peers) if (peer.dueAt <= now && now < peer.silentFrom) announce(peer, cluster, now, random);
    cluster.master.work();
    if (random.chance(1 / secondsPerFault)) cluster.suffer(random.pick(faults));
    // The second round commits the group that was waiting for the first.
    for (let round = 0; round < 2; round++) {
      cluster.advance();
      await nextTurn();
    }
    const failure = check(cluster, peers, now);
    if (failure) return { ...failure, message: `seed ${seed}, second ${now}: ${failure.message}` };
  }
  return undefined;
}

function newPeer(number: number, random: Random): Peer {
  return {
    announce: announceOf(number),
    silentFrom: random.integer(0, 2 * SECONDS),
    dueAt: random.integer(0, INTERVAL_SECONDS),
    sentAt: 0,
    answeredAt: Number.NEGATIVE_INFINITY,
  };
}

function announceOf(number: number): Announce {
  const announce = new Announce();
  announce.infoHash.fill(number % 7);
  announce.address.set([192, 0, 2, number, 0, 80]);
  return announce;
}

/** A peer repeats its announce each second until it has a reply. Some come early, and some after their lifetime. */
function announce(peer: Peer, cluster: Cluster, now: number, random: Random): void {
  peer.sentAt = now;
  cluster.master.receive(peer.announce, () => {
    peer.answeredAt = now;
    peer.dueAt = now + INTERVAL_SECONDS * random.pick([0.1, 0.9, 1, 1, 1, 1.1, 1.1, 1.4, 2.1]);
  });
}

function check(cluster: Cluster, peers: readonly Peer[], now: number): Failure | undefined {
  const { table } = cluster.truth;
  for (const [number, { announce, answeredAt, sentAt }] of peers.entries()) {
    const swarm = table.swarms.find(announce.infoHashWords, 0);
    const isListed = swarm >= 0 && table.peers4.find(swarm, announce.addressWords, 0) >= 0;
    if (!isListed && now - answeredAt <= LIVING_SECONDS) {
      return { check: 'living-peer-expired', message: `peer ${number} is gone, but was answered at ${answeredAt}` };
    }
    if (isListed && now - sentAt > SILENT_SECONDS) {
      return { check: 'silent-peer-stays', message: `peer ${number} is listed, but has been silent since ${sentAt}` };
    }
  }
  const different = cluster.instances.find(({ state, applied }) => state.stateHash !== cluster.hashes[applied]);
  return different && { check: 'state-hash', message: `${different.id} differs after ${different.applied} batches` };
}
