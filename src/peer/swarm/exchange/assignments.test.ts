import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { planContent } from '../../../bittorrent/metainfo-create.ts';
import {
  Assignments,
  FIRST_WINDOW_BYTES,
  HANDLING_MS,
  LATE_MS,
  LEAST_WINDOW_BYTES,
  OVERDUE,
  PROMPT_MS,
  RUNS,
} from './assignments.ts';

const PIECE = 32 * 1024;
const RUN = FIRST_WINDOW_BYTES / RUNS / PIECE;
type Run = NonNullable<ReturnType<Assignments<number>['next']>>;

function seeding(peers: number, pieces = 2_000, confirms = true) {
  const layout = planContent('content', [{ path: [], length: pieces * PIECE }], { pieceLength: PIECE });
  const holders = new Uint8Array(pieces);
  const speeds: number[] = [];
  const assignments = new Assignments<number>({
    layout,
    holders: (piece) => holders[piece],
    measured: (speed) => speeds.push(speed),
  });
  for (let peer = 0; peer < peers; peer++) assignments.enter(0, peer, { confirms, isPrompt: true });
  const assign = (nowMs: number) => {
    const runs: Run[] = [];
    for (let run = assignments.next(nowMs); run; run = assignments.next(nowMs)) runs.push(run);
    return runs;
  };
  const deliver = (nowMs: number, runs: readonly Run[], sentBytes = PIECE) => {
    for (const { peer, pieces } of runs) {
      for (const piece of pieces) {
        assignments.sent(nowMs, peer, piece, sentBytes);
        holders[piece]++;
        assignments.confirmed(nowMs, peer, piece);
      }
    }
  };
  /** As over a slow link: one piece after another. */
  const trickle = (nowMs: number, runs: readonly Run[]) => {
    for (const { peer, pieces } of runs) {
      for (const [at, piece] of pieces.entries()) deliver(nowMs + at, [{ peer, pieces: [piece] }]);
    }
  };
  return { assignments, speeds, trickle, holders, assign, deliver };
}

const piecesOf = (runs: readonly Run[]) => runs.flatMap(({ pieces }) => pieces);

describe('Assignments', () => {
  it('name each piece once and in order, except those that a peer has', () => {
    const { assignments, holders, assign, deliver } = seeding(20, 500);
    holders[7] = 1;
    const all: Run[] = [];
    while (!assignments.isExhausted) {
      const runs = assign(0);
      assert.ok(assignments.isSending);
      deliver(0, runs);
      all.push(...runs);
    }
    assert.deepEqual(piecesOf(all), [...holders.keys()].toSpliced(7, 1));
    assert.equal(new Set(all.map(({ peer }) => peer)).size, 20);
    assert.equal(assignments.isSending, false);
  });

  it('come in longer runs on a fast link, and in shorter ones on a slow link', () => {
    const { assignments, assign, deliver, trickle } = seeding(20);
    deliver(1, assign(0));
    const runs = assign(1);
    assert.equal(runs[0].pieces.length, 2 * RUN);
    trickle(1 + PROMPT_MS, runs);
    for (let round = 2; round < 8; round++) trickle((round + 1) * PROMPT_MS, assign(round * PROMPT_MS));
    assert.equal(assignments.window, LEAST_WINDOW_BYTES);
  });

  it('do not shrink for receivers that are merely busy', () => {
    const { assignments, assign, deliver } = seeding(20);
    deliver(3 * PROMPT_MS, assign(0));
    assert.ok(assignments.window > FIRST_WINDOW_BYTES);
  });

  it('measure the link by what has arrived, however much the system buffers', () => {
    const { speeds, assign, deliver } = seeding(20);
    deliver(HANDLING_MS + 1_000, assign(0));
    assert.equal(speeds.at(-1), FIRST_WINDOW_BYTES);
  });

  it('start small and do not grow if a receiver takes pieces from its own disk', () => {
    const { assignments, assign, deliver } = seeding(20);
    deliver(1, assign(0), 0);
    assert.equal(assignments.window, LEAST_WINDOW_BYTES);
  });

  it('go to others if their receiver leaves, and so do pieces that only it had', () => {
    const { assignments, holders, assign, trickle } = seeding(1);
    const first = assign(0);
    assert.equal(first.length, 2, 'an unknown peer cannot take the whole window');
    trickle(PROMPT_MS, first.slice(0, 1));
    holders.fill(0);
    assignments.leave(0);
    assignments.enter(PROMPT_MS, 1, { confirms: true, isPrompt: true });
    assignments.enter(PROMPT_MS, 2, { confirms: true, isPrompt: true });
    assert.deepEqual(piecesOf(assign(PROMPT_MS)).slice(0, 2 * RUN), piecesOf(first));
  });

  it('that silent peers hold delay an honest one only until they are late', () => {
    const { assignments, assign } = seeding(RUNS + 1);
    assign(0);
    assert.deepEqual(assignments.tick(LATE_MS - 1), []);
    assert.deepEqual(assign(LATE_MS - 1), []);
    assert.equal(assignments.tick(LATE_MS).length, RUNS);
    assert.deepEqual(
      assign(LATE_MS).map(({ peer }) => peer),
      [RUNS, RUNS],
    );
  });

  it('that are overdue go to one other peer too, whatever the slow peer does next', () => {
    const { assignments, assign, deliver } = seeding(2);
    const first = assign(0);
    const slow = first.filter(({ peer }) => peer === 0);
    deliver(
      1,
      first.filter(({ peer }) => peer === 1),
    );
    assignments.tick(OVERDUE * LATE_MS);
    const again = assign(OVERDUE * LATE_MS);
    assert.deepEqual(new Set(again.map(({ peer }) => peer)), new Set([1]));
    assert.deepEqual(piecesOf(again).slice(0, 2 * RUN), piecesOf(slow));

    assignments.leave(0);
    deliver(OVERDUE * LATE_MS + 1, again.slice(-1));
    const later = piecesOf(assign(OVERDUE * LATE_MS + 1));
    assert.ok(Math.min(...later) > Math.max(...piecesOf(again)), String(later));
    assert.notDeepEqual(later, []);
  });

  it('are never overdue before a piece has arrived anywhere', () => {
    const { assignments, assign } = seeding(RUNS + 1);
    const first = piecesOf(assign(0));
    assignments.tick(10 * OVERDUE * LATE_MS);
    assert.equal(assign(10 * OVERDUE * LATE_MS)[0].pieces[0], first.length);
  });

  it('continue for a client that never confirms a piece', () => {
    const { assignments, assign } = seeding(1, 2_000, false);
    for (const piece of piecesOf(assign(0))) assignments.sent(1, 0, piece, PIECE);
    assert.equal(assign(1)[0].pieces[0], 2 * RUN);
    assert.equal(assignments.window, FIRST_WINDOW_BYTES, 'the buffers of the system say nothing about the link');
  });

  it('seldom go to a peer that passes nothing on', () => {
    const { holders, assign, trickle } = seeding(2 * RUNS);
    const counts = new Uint8Array(2 * RUNS);
    for (let round = 0; round < 40; round++) {
      const runs = assign(round * PROMPT_MS);
      trickle((round + 1) * PROMPT_MS, runs);
      for (const { peer } of runs) counts[peer]++;
      for (const piece of piecesOf(runs.filter(({ peer }) => peer !== 0))) holders[piece]++;
    }
    assert.ok(counts[0] > 1 && counts[0] < counts[1] / 3, String(counts));
  });
});
