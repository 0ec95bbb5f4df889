import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import * as fc from 'fast-check';
import { MemoryLog } from '../../../test/harness/memory-log.ts';
import { EVENT_COMPLETED, EVENT_NONE, EVENT_STARTED, EVENT_STOPPED } from '../../bittorrent/bep15.ts';
import { UncertainError } from '../../cluster/replicated-log.ts';
import { DEFAULTS } from '../base/configuration.ts';
import { newCounters } from '../base/counters.ts';
import { ClusterClock } from '../state/cluster-clock.ts';
import { TrackerState } from '../state/tracker-state.ts';
import { FORGET_AFTER_SECONDS } from '../swarms/swarm-table.ts';
import { Announce } from './announce.ts';
import { Expiry } from './expiry.ts';
import { Lifetimes } from './lifetimes.ts';
import { LogGroups } from './log-group.ts';
import { ANSWER, PeerInfoSender, WAIT } from './peer-info-sender.ts';
import { RenewalFeed } from './renewal-feed.ts';
import { NO_SHORTAGES, TableRoom } from './table-room.ts';

const INTERVAL_SECONDS = 1_800;
const TIME = { ms: 0 };
/** Reused and emptied for each run, since creating one takes longer than the run. */
const STATE = new TrackerState(new ClusterClock(() => TIME.ms));
const CONTENTS = 2;
const PEERS = 3;
const NAME = new TextEncoder().encode('a name');

interface AnnounceStep {
  readonly type: 'announce';
  readonly content: number;
  readonly peer: number;
  readonly family: 4 | 6;
  readonly event: number;
  readonly left: number;
  readonly isNamed: boolean;
}

type Step =
  | AnnounceStep
  /** Commits and applies the oldest batch in flight. */
  | { readonly type: 'commit' }
  /** Mastership is lost and regained. Only the oldest batches in flight survive, and the tracker does not learn which. */
  | { readonly type: 'failover'; readonly survivors: number }
  | { readonly type: 'wait'; readonly seconds: number }
  /** The master expires peers and forgets contents. */
  | { readonly type: 'expire' };

const ANNOUNCE: fc.Arbitrary<Step> = fc.record({
  type: fc.constant('announce'),
  content: fc.nat(CONTENTS - 1),
  peer: fc.nat(PEERS - 1),
  family: fc.constantFrom(4, 6),
  event: fc.constantFrom(EVENT_NONE, EVENT_STARTED, EVENT_COMPLETED, EVENT_STOPPED),
  left: fc.constantFrom(0, 5),
  isNamed: fc.boolean(),
});
const COMMIT: fc.Arbitrary<Step> = fc.constant({ type: 'commit' });
const FAILOVER: fc.Arbitrary<Step> = fc.record({ type: fc.constant('failover'), survivors: fc.nat(2) });
const WAIT_SOME: fc.Arbitrary<Step> = fc.record({
  type: fc.constant('wait'),
  seconds: fc.constantFrom(1, INTERVAL_SECONDS / 3, INTERVAL_SECONDS, 2 * INTERVAL_SECONDS, FORGET_AFTER_SECONDS),
});
const EXPIRE: fc.Arbitrary<Step> = fc.constant({ type: 'expire' });
const STEPS = fc.array(
  fc.oneof(
    { weight: 12, arbitrary: ANNOUNCE },
    { weight: 6, arbitrary: COMMIT },
    { weight: 1, arbitrary: FAILOVER },
    { weight: 3, arbitrary: WAIT_SOME },
    { weight: 3, arbitrary: EXPIRE },
  ),
  { maxLength: 60, size: 'max' },
);

interface Told {
  readonly step: AnnounceStep;
  readonly at: number;
  acknowledged: boolean;
}

/** A master whose batches are committed under the control of the test. */
class Master {
  readonly #log = new MemoryLog('one');
  readonly #underWay: { batch: Uint8Array; resolve: () => void; reject: (error: Error) => void }[] = [];
  readonly #groups: LogGroups;
  readonly #sender: PeerInfoSender;
  readonly #expiry: Expiry;
  /** All announces per content, in order of arrival. */
  readonly #told: Told[][] = Array.from({ length: CONTENTS }, () => []);

  constructor() {
    STATE.reset();
    // The clock never goes back after the first batch.
    STATE.clock.advanceTo(0);
    this.#log.decide = () =>
      new Promise((resolve, reject) =>
        this.#underWay.push({ batch: this.#log.proposed[this.#log.proposed.length - 1], resolve, reject }),
      );
    this.#groups = new LogGroups(this.#log, STATE.clock);
    const common = {
      state: STATE,
      groups: this.#groups,
      counters: newCounters(),
      room: new TableRoom(STATE, NO_SHORTAGES),
    };
    this.#sender = new PeerInfoSender({
      ...common,
      serving: { ...DEFAULTS.serving, intervalSeconds: INTERVAL_SECONDS },
      feed: new RenewalFeed(this.#log, STATE),
    });
    const lifetimes = new Lifetimes({ ...common, log: this.#log, intervalSeconds: INTERVAL_SECONDS });
    this.#expiry = new Expiry({ ...common, lifetimes, intervalSeconds: INTERVAL_SECONDS });
  }

  async do(step: Step): Promise<void> {
    switch (step.type) {
      case 'announce':
        this.#announce(step);
        return;
      case 'commit':
        return this.#commit();
      case 'failover':
        return this.#failover(step.survivors);
      case 'wait':
        TIME.ms += step.seconds * 1_000;
        return;
      case 'expire':
        for (let turn = 0; turn < CONTENTS; turn++) this.#expiry.turn(this.#now);
    }
  }

  async settleAll(): Promise<void> {
    while (this.#underWay.length > 0) await this.#commit();
  }

  /** Checks that every acknowledged announce took effect, unless a later one of the same peer replaced it. */
  check(): void {
    const { table } = STATE;
    for (const [content, told] of this.#told.entries()) {
      const swarm = table.swarms.find(announceOf({ content }).infoHashWords, 0);
      for (const family of [4, 6] as const) {
        for (let peer = 0; peer < PEERS; peer++) {
          const own = told.filter(({ step }) => step.peer === peer && step.family === family);
          const last = own.findLastIndex(({ acknowledged }) => acknowledged);
          const possible = new Set(own.slice(Math.max(last, 0)).map(({ step }) => effectOf(step)));
          // Without a later announce the peer may have expired.
          if (last < 0 || this.#now - own[last].at > INTERVAL_SECONDS / 2) possible.add('gone');
          const store = family === 4 ? table.peers4 : table.peers6;
          const slot = swarm < 0 ? -1 : store.find(swarm, announceOf({ content, peer, family }).addressWords, 0);
          const found = slot < 0 ? 'gone' : store.isSeeder(swarm, slot) ? 'seeder' : 'leecher';
          assert.ok(possible.has(found), `peer ${peer} of content ${content} is ${found}, not ${[...possible]}`);
        }
      }
      const isNamed = told.some(
        ({ step, at, acknowledged }) =>
          acknowledged && step.isNamed && step.event !== EVENT_STOPPED && this.#now - at < FORGET_AFTER_SECONDS,
      );
      if (isNamed) assert.ok(swarm >= 0 && table.isNamed(swarm), `content ${content} has lost its name`);
    }
  }

  get #now(): number {
    return Math.floor(STATE.clock.now() / 1_000);
  }

  #announce(step: AnnounceStep): void {
    const told: Told = { step, at: this.#now, acknowledged: false };
    this.#told[step.content].push(told);
    const verdict = this.#sender.receive(announceOf(step), this.#now);
    if (verdict === ANSWER) {
      told.acknowledged = true;
    } else {
      assert.equal(verdict, WAIT);
      this.#groups.whenSettled((error) => {
        told.acknowledged = error === undefined;
      });
    }
    this.#groups.send();
  }

  async #commit(): Promise<void> {
    const next = this.#underWay.shift();
    if (next === undefined) return;
    STATE.apply(0n, next.batch);
    next.resolve();
    await nextTurn();
  }

  async #failover(survivors: number): Promise<void> {
    const lost = this.#underWay.splice(0);
    for (const { batch } of lost.slice(0, survivors)) STATE.apply(0n, batch);
    for (const { reject } of lost) reject(new UncertainError('another instance became the master'));
    await nextTurn();
  }
}

function effectOf({ event, left }: AnnounceStep): 'gone' | 'seeder' | 'leecher' {
  if (event === EVENT_STOPPED) return 'gone';
  return left === 0 ? 'seeder' : 'leecher';
}

function announceOf(step: Partial<AnnounceStep>): Announce {
  const { content = 0, peer = 0, family = 4, event = EVENT_NONE, left = 0, isNamed = false } = step;
  const announce = new Announce();
  announce.infoHash.fill(content + 1);
  announce.family = family;
  announce.address.set(family === 4 ? [127, 0, 0, 1] : [0xfd, 0, 0, 1]);
  announce.addressWords[family === 4 ? 2 : 8] = peer + 1;
  announce.event = event;
  announce.left = left;
  if (isNamed) announce.name = NAME;
  return announce;
}

test('acknowledged announces take effect, however many changes of a peer are in flight', async () => {
  await fc.assert(
    fc.asyncProperty(STEPS, async (steps) => {
      const master = new Master();
      for (const step of steps) await master.do(step);
      await master.settleAll();
      master.check();
    }),
    { numRuns: 500 },
  );
});

test('a content keeps its name if a peer joins and leaves while it is about to be forgotten', async () => {
  const enter: Step = {
    type: 'announce',
    content: 0,
    peer: 0,
    family: 4,
    event: EVENT_STARTED,
    left: 5,
    isNamed: true,
  };
  const leave: Step = { ...enter, event: EVENT_STOPPED };
  const commit: Step = { type: 'commit' };
  const master = new Master();
  for (const step of [enter, commit, leave, commit]) await master.do(step);
  await master.do({ type: 'wait', seconds: FORGET_AFTER_SECONDS + 1 });
  for (const step of [enter, leave, { type: 'expire' } as const]) await master.do(step);
  await master.settleAll();
  master.check();
});
