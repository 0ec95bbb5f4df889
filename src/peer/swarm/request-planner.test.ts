import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { BLOCK_BYTES } from '../../bittorrent/peer-wire.ts';
import { Scope } from '../../runtime/scope.ts';
import { TestClock } from '../../runtime/testing/test-clock.ts';
import { Bitfield } from '../base/bitfield.ts';
import { testContent } from '../store/testing/test-content.ts';
import type { BlockSource } from './block-source.ts';
import type { DownloadStatus } from './download-status.ts';
import { LEAST_BUDGET_BYTES } from './exchange/request-budget.ts';
import { SpeedMeter } from './exchange/speed-meter.ts';
import type { Judge } from './judge.ts';
import { MAX_REQUESTERS } from './picking/active-piece.ts';
import { PiecePicker } from './picking/piece-picker.ts';
import { ENDGAME_MS, FIRST_BLOCKED_MS, RequestPlanner, STARVING_MS } from './request-planner.ts';
import { SLOW_BLOCK_MS } from './session/block-arrival.ts';
import { BlockRequests } from './session/block-requests.ts';

const PIECES = 400;
const { info } = testContent([{ path: [], length: PIECES * BLOCK_BYTES }], { pieceLength: BLOCK_BYTES });

/** A planner with a clock that the test sets, and peers that send only what the test says. */
function setting(maxActive = PIECES) {
  let nowMs = 0;
  const picker = new PiecePicker({ layout: info, have: new Bitfield(PIECES), random: () => 0, maxActive });
  const scope = Scope.root({ clock: new TestClock() });
  const download = { info, picker, scope, state: 'downloading', now: () => nowMs } as unknown as DownloadStatus;
  const sessions = new Map<number, BlockSource>();
  const downMeter = new SpeedMeter(0);
  const judge = { allowance: () => Number.POSITIVE_INFINITY } as unknown as Judge;
  const planner = new RequestPlanner(
    download,
    sessions,
    judge,
    downMeter,
    {
      update() {},
      intakeChanged() {},
      askable: ({ pieces }) => pieces.bits,
      isAssigning: () => false,
      isNeeded: () => false,
    },
    {
      room: () => Number.POSITIVE_INFINITY,
      isLeftOut: () => false,
      takesAll: () => false,
      goesInOrder: () => false,
      asked() {},
    },
  );
  return {
    picker,
    planner,
    /** Lets time pass as the download does, second by second. */
    pass(ms: number) {
      for (const end = nowMs + ms; nowMs < end;) {
        nowMs = Math.min(end, nowMs + 1_000);
        planner.tick(nowMs);
      }
    },
    /** Adds a peer that has these pieces and has unchoked us. */
    enter(...pieces: number[]) {
      const bits = pieces.length === 0 ? Bitfield.full(PIECES) : new Bitfield(PIECES);
      for (const piece of pieces) bits.add(piece);
      const out = { answersCancels: true, request() {}, cancel() {}, interest() {} };
      const requests = new BlockRequests(sessions.size + 1, picker, out);
      const meter = new SpeedMeter(nowMs);
      const session = {
        number: sessions.size + 1,
        requests,
        downMeter: meter,
        pieces: { bits, isInteresting: true, withPartial: (whole: Bitfield) => whole },
        requestBytes: BLOCK_BYTES,
        room: (now: number, fair: number) => Math.min(fair, requests.room(now, meter.bytesPerSecond(now), BLOCK_BYTES)),
        counted: (now: number) => requests.counted(now, meter.bytesPerSecond(now)),
      } as unknown as BlockSource;
      sessions.set(session.number, session);
      requests.unchoked(nowMs);
      planner.update(session);
      return {
        requests,
        unchoke: () => requests.unchoked(nowMs),
        /** Sends a whole piece, which has a single block. */
        complete(piece: number) {
          const block = { piece, begin: 0, length: BLOCK_BYTES };
          picker.active(piece)!.beginBlock(session.number, block);
          picker.active(piece)!.endBlock(session.number, block);
          requests.arrived(block);
          session.downMeter.add(nowMs, BLOCK_BYTES);
          picker.verified(piece);
        },
      };
    },
  };
}

describe('Requests', () => {
  it('that were given up may still be answered, but only by the peer that was asked', () => {
    const { enter } = setting();
    const { requests } = enter(0);
    const block = { piece: 0, begin: 0, length: BLOCK_BYTES };
    requests.stalled();
    assert.equal(enter(1).requests.expects(0, block), false);
    assert.equal(requests.expects(0, block), true);
    requests.stalled();
    const other = enter(0);
    assert.equal(requests.expects(0, block), true, 'although another peer owes it too');
    requests.stalled();
    other.complete(0);
    assert.equal(requests.expects(0, block), false);
  });

  it('do not wait for a tick when a stored piece frees memory, or a failed one is open again', () => {
    for (const maxActive of [1, PIECES]) {
      const { enter, planner, picker } = setting(maxActive);
      const peer = maxActive === 1 ? enter(0, 1) : enter(0);
      peer.complete(picker.active(0) ? 0 : 1);
      if (maxActive > 1) picker.failed(0);
      assert.equal(peer.requests.pipeline.requests, 0);
      planner.piecesStored();
      assert.equal(peer.requests.pipeline.requests, 1);
    }
  });

  it('go to an honest peer although others unchoke us again and again, but send nothing', () => {
    const { enter, pass } = setting();
    const idle = Array.from({ length: 4 }, () => enter());
    for (let second = 0; second < 8; second++) {
      pass(1_000);
      for (const { unchoke } of idle) unchoke();
    }
    assert.ok(enter().requests.pipeline.bytes >= LEAST_BUDGET_BYTES / 8);
  });

  it('for a piece that failed its hash check go to another peer if the first one sends nothing', () => {
    const { enter, pass, picker } = setting();
    for (let piece = 1; piece < PIECES; piece++) picker.setWanted(piece, false);
    picker.wrong(0);
    const silent = enter(0);
    assert.equal(silent.requests.pipeline.requests, 1);
    const honest = enter(0);
    assert.equal(honest.requests.pipeline.requests, 0);
    pass(SLOW_BLOCK_MS + STARVING_MS);
    assert.equal(honest.requests.pipeline.requests, 1);
  });

  it('for the last block go to another peer if as many as may be asked for it send nothing', () => {
    const { enter, pass, picker } = setting();
    for (let piece = 1; piece < PIECES; piece++) picker.setWanted(piece, false);
    const silent = Array.from({ length: MAX_REQUESTERS }, () => enter(0));
    const asked = () => silent.filter(({ requests }) => requests.pipeline.requests === 1).length;
    assert.equal(asked(), 1);
    pass(ENDGAME_MS);
    assert.equal(asked(), MAX_REQUESTERS);
    const honest = enter(0);
    assert.equal(honest.requests.pipeline.requests, 0);
    pass(SLOW_BLOCK_MS);
    assert.equal(honest.requests.pipeline.requests, 1);
  });

  it('go to a peer that has other pieces than those for which slow peers occupy all memory', () => {
    const { enter, pass } = setting(2);
    for (const piece of [0, 1]) assert.equal(enter(piece).requests.pipeline.requests, 1);
    const honest = enter(2, 3);
    assert.equal(honest.requests.pipeline.requests, 0);
    pass(FIRST_BLOCKED_MS + 1_000);
    assert.equal(honest.requests.pipeline.requests, 1);
  });

  for (const isFastAgain of [true, false]) {
    const wait = isFastAgain
      ? 'no longer than the first, if the slow peer is fast again'
      : 'longer, if it is still slow';
    it(`go there the next time after a wait that is ${wait}`, () => {
      const { enter, pass } = setting(2);
      const slow = enter(0);
      enter(1);
      const first = enter(2);
      pass(FIRST_BLOCKED_MS + 1_000);
      first.complete(2);
      pass(1_000);
      if (isFastAgain) {
        slow.complete(0);
        enter(4);
      }
      pass(1_000);
      const next = enter(3);
      assert.equal(next.requests.pipeline.requests, 0);
      pass(FIRST_BLOCKED_MS + 1_000);
      assert.equal(next.requests.pipeline.requests, isFastAgain ? 1 : 0);
    });
  }

  it('go there no later the next time if the peers that began those pieces have stopped sending', () => {
    const { enter, pass } = setting(2);
    const begin = (piece: number) => {
      const { requests } = enter(piece);
      assert.equal(requests.pipeline.requests, 1);
      requests.isChoking = true;
      requests.giveUp();
    };
    begin(0);
    begin(1);
    const first = enter(2);
    pass(FIRST_BLOCKED_MS + 1_000);
    first.complete(2);
    begin(4);
    const next = enter(3);
    pass(FIRST_BLOCKED_MS + 1_000);
    assert.equal(next.requests.pipeline.requests, 1);
  });
});
