import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Scope } from '../../runtime/scope.ts';
import { TestClock } from '../../runtime/testing/test-clock.ts';
import { Bitfield } from '../base/bitfield.ts';
import { SpeedMeter } from './exchange/speed-meter.ts';
import { PieceRun } from './picking/piece-run.ts';
import { type DemandOwner, PERIOD_MS, SeederDemand } from './seeder-demand.ts';
import { type Demand, parseDemand } from './session/exchange-messages.ts';
import type { PeerSession } from './session/peer-session.ts';

const PIECES = 16;

function receiver() {
  const clock = new TestClock();
  const picker = { wantsAll: true, urgent: new Set(), arrivedCount: 0, activeCount: 10 };
  const planner = { mayRequest: () => true, fill: (session: PeerSession) => demand.update(session) };
  const sources = new Map<number, PeerSession>();
  const download = {
    picker,
    info: { name: 'content' },
    state: 'downloading',
    scope: Scope.root({ clock }),
    now: clock.now,
  };
  const owner = { download, sources, planner, downMeter: new SpeedMeter(0), isMeeting: false };
  const demand: SeederDemand = new SeederDemand(owner as unknown as DemandOwner, { refusesAssignments: () => false });
  const told: Demand[] = [];
  const meet = (kind: 'leecher' | 'seeder' | 'hiding seeder') => {
    const session = {
      hidesPieces: kind !== 'leecher',
      pieces: { bits: kind === 'seeder' ? Bitfield.full(PIECES) : new Bitfield(PIECES) },
      downMeter: new SpeedMeter(0, owner.downMeter),
      extensions: { supports: () => true, send: (_name: string, bytes: Uint8Array) => told.push(parseDemand(bytes)) },
    } as unknown as PeerSession;
    sources.set(sources.size, session);
    demand.introduced(session);
    return session;
  };
  /** Meets a seeder that assigns one piece, and then announces all. */
  const afterFirstCopy = () => {
    const seeder = meet('hiding seeder');
    seeder.pieces.bits.add(3);
    demand.revealed(seeder);
    seeder.pieces.bits.addAll();
    demand.update(seeder);
    return seeder;
  };
  return { clock, picker, planner, demand, told, meet, afterFirstCopy };
}

/** `share` is the fraction of the received bytes that came from the seeder. */
function periodsUntilAsked({ neighbours, share }: { neighbours: number; share: number }) {
  const { clock, demand, meet, afterFirstCopy } = receiver();
  const [supplier] = Array.from({ length: neighbours }, () => meet('leecher'));
  const seeder = afterFirstCopy();
  supplier.downMeter.add(0, (1 - share) * 1024);
  seeder.downMeter.add(0, share * 1024);
  let periods = 0;
  for (; !demand.askable(seeder).isFull && periods < 100; periods++) clock.tick(PERIOD_MS);
  return periods;
}

describe('A receiver asks a seeder that hides its pieces', () => {
  it('for assignments, as soon as it may request them', () => {
    const { planner, demand, told, meet } = receiver();
    planner.mayRequest = () => false;
    const seeder = meet('hiding seeder');
    assert.deepEqual(told, []);
    planner.mayRequest = () => true;
    demand.update(seeder);
    demand.update(seeder);
    assert.deepEqual(told, ['assigned']);
  });

  it('for nothing while a neighbour has everything, until that one leaves it waiting', () => {
    const { clock, told, meet } = receiver();
    meet('seeder');
    meet('hiding seeder');
    assert.deepEqual(told, []);
    clock.tick(PERIOD_MS);
    assert.deepEqual(told, ['assigned']);
  });

  it('for everything once a web seed sends, which would be ahead of each offer', () => {
    const { demand, told, meet } = receiver();
    const webSeed = Object.assign(meet('seeder'), { hidesPieces: false, run: new PieceRun() });
    const seeder = meet('hiding seeder');
    assert.deepEqual(told, ['assigned']);
    webSeed.downMeter.add(0, 1);
    demand.update(seeder);
    assert.deepEqual(told, ['assigned', 'everything']);
  });

  it('for everything if it wants only some files', () => {
    const { picker, told, meet } = receiver();
    picker.wantsAll = false;
    meet('hiding seeder');
    assert.deepEqual(told, ['everything']);
  });

  it('for everything if another one would offer the same pieces', () => {
    const { told, meet } = receiver();
    meet('hiding seeder');
    meet('hiding seeder');
    assert.deepEqual(told, ['assigned', 'everything', 'everything']);
  });
});

describe('After the first copy, a receiver takes further pieces from the seeder', () => {
  it('immediately if it has no other source', () => {
    const { demand, afterFirstCopy } = receiver();
    assert.ok(demand.askable(afterFirstCopy()).isFull);
  });

  it('not while its neighbours keep it busy', () => {
    const { clock, picker, demand, meet, afterFirstCopy } = receiver();
    meet('leecher');
    picker.arrivedCount = 5;
    const seeder = afterFirstCopy();
    clock.tick(20 * PERIOD_MS);
    assert.deepEqual([...demand.askable(seeder)], [3]);
    demand.leave(seeder);
    assert.equal(clock.pendingTimers, 0);
  });

  it('the later the smaller its share of the first copy was, but within five seconds', () => {
    const periodsWith = (machines: number) => periodsUntilAsked({ neighbours: 1, share: 1 / machines });
    assert.deepEqual([1, 4, 6, 8, 64].map(periodsWith), [1, 1, 1, 5, 17]);
  });

  it('the later the more neighbours it has', () => {
    const periodsWith = (neighbours: number) => periodsUntilAsked({ neighbours, share: 1 / 4 });
    assert.deepEqual([1, 5, 8, 50].map(periodsWith), [1, 1, 7, 17]);
  });

  it('later still if it came too late for a share', () => {
    const periodsWith = (neighbours: number) => periodsUntilAsked({ neighbours, share: 0 });
    assert.deepEqual([1, 2, 4, 8].map(periodsWith), [1, 1, 9, 17]);
  });

  it('soon if it came too late for a share, but its only neighbour has stopped sending', () => {
    const { clock, demand, meet, afterFirstCopy } = receiver();
    meet('leecher').downMeter.add(0, 500_000);
    const seeder = afterFirstCopy();
    clock.tick(PERIOD_MS);
    assert.ok(demand.askable(seeder).isFull);
  });

  it('not if busy neighbours pause for half a second, but if they stay silent', () => {
    const { clock, picker, demand, meet, afterFirstCopy } = receiver();
    meet('leecher');
    picker.arrivedCount = 5;
    const seeder = afterFirstCopy();
    clock.tick(4 * PERIOD_MS);
    picker.arrivedCount = 0;
    demand.intakeChanged();
    const isAsked = Array.from({ length: 3 }, () => {
      clock.tick(PERIOD_MS);
      return demand.askable(seeder).isFull;
    });
    assert.deepEqual(isAsked, [false, false, true]);
  });

  it('once it waits for its neighbours, and continues although the seeder then keeps it busy', () => {
    const { clock, picker, demand, meet, afterFirstCopy } = receiver();
    const neighbour = meet('leecher');
    const seeder = afterFirstCopy();
    for (let period = 0; period < 5; period++) {
      neighbour.downMeter.add(clock.now(), 1_000_000);
      clock.tick(PERIOD_MS);
      assert.ok(demand.askable(seeder).isFull);
      seeder.downMeter.add(clock.now(), 50_000_000);
      picker.arrivedCount = 5;
      demand.intakeChanged();
    }
  });
});
