import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { BLOCK_BYTES } from '../../bittorrent/peer-wire.ts';
import { testScope } from '../../runtime/testing/test-scope.ts';
import { Bitfield } from '../base/bitfield.ts';
import { testContent } from '../store/testing/test-content.ts';
import type { DownloadStatus } from './download-status.ts';
import { HeadStart } from './head-start.ts';
import { PiecePicker } from './picking/piece-picker.ts';
import { RemotePieces } from './picking/remote-pieces.ts';
import type { PeerSession } from './session/peer-session.ts';
import { PATIENCE_MS, SPARING_MS, TurnTaking } from './turn-taking.ts';

const { info } = testContent([{ path: [], length: 3 * BLOCK_BYTES }], { pieceLength: BLOCK_BYTES });

/** A receiver of an update that has just met the publisher, with a clock that the test sets. */
function receiver(hasOtherPeer: boolean, headStart?: HeadStart, pendingBytes = 0) {
  let nowMs = 0;
  let speed = 0;
  const have = new Bitfield(3);
  const picker = new PiecePicker({ layout: info, have, random: () => 0, maxActive: 3, sequential: true });
  const download = { info, have, picker, state: 'downloading', now: () => nowMs } as unknown as DownloadStatus;
  const told: boolean[] = [];
  const publisher = {
    number: 1,
    hidesPieces: true,
    pieces: new RemotePieces(3, picker),
    requests: { isChoking: false, pipeline: { bytes: pendingBytes } },
    extensions: { givesTurns: true, tellTakesTurns: (takesTurns: boolean) => told.push(takesTurns) },
  } as unknown as PeerSession;
  const sessions = new Map([[1, publisher]]);
  if (hasOtherPeer) sessions.set(2, {} as PeerSession);
  const owner = {
    download,
    sessions,
    sources: sessions,
    downMeter: { bytesPerSecond: () => speed },
    planner: { update() {} },
    firstCopy: { leave() {} },
    headStart,
  };
  const turns = new TurnTaking(owner, true);
  turns.greeted(publisher);
  return {
    picker,
    told,
    askable: () => [0, 1, 2].filter((piece) => turns.askable(publisher).has(piece)),
    /** Requests a piece from the publisher, which rejects it. */
    beRejected() {
      const request = { peer: 1, has: turns.askable(publisher), bytes: 1, maxRequestBytes: BLOCK_BYTES };
      const blocks = picker.pick(request);
      picker.release(1, blocks);
      turns.rejected(publisher, blocks[0]);
    },
    pass(ms: number, bytesPerSecond = 0) {
      speed = bytesPerSecond;
      nowMs += ms;
      turns.tick(nowMs);
    },
  };
}

describe('A receiver of an update', () => {
  it('gives up a rejected piece, and asks for it again after the next tick', () => {
    const { picker, askable, beRejected, pass } = receiver(true);
    beRejected();
    assert.deepEqual([askable(), picker.activeCount], [[1, 2], 0]);
    pass(1_000);
    assert.deepEqual(askable(), [0, 1, 2]);
  });

  it('takes turns during its head start only for a large change, and then looks for other receivers', (t) => {
    for (const isLarge of [false, true]) {
      const headStart = new HeadStart(
        {
          isWaiting: () => false,
          isAnswered: () => true,
          receivedBytes: () => 0,
          retry() {},
          ended() {},
        },
        testScope(t).scope,
      );
      const { told, beRejected } = receiver(false, headStart, isLarge ? 1_000_000 : 0);
      beRejected();
      assert.deepEqual([told.at(-1), headStart.isRunning], [isLarge, !isLarge]);
    }
  });

  it('spares the publisher the pieces that others have, unless they are too slow', () => {
    const { picker, askable, pass } = receiver(true);
    picker.availability.add(1);
    pass(10 * SPARING_MS);
    assert.deepEqual(askable(), [0, 2], 'the wait for the manifest does not count');
    pass(10 * SPARING_MS, BLOCK_BYTES);
    pass(SPARING_MS - 1, 100);
    assert.deepEqual(askable(), [0, 2]);
    pass(1, 100);
    assert.deepEqual(askable(), [0, 1, 2]);
  });

  it('stops taking turns if the publisher keeps rejecting it', () => {
    const { told, beRejected, pass } = receiver(true);
    pass(10 * PATIENCE_MS);
    beRejected();
    pass(PATIENCE_MS - 1);
    assert.deepEqual(told, [true]);
    beRejected();
    pass(1);
    assert.deepEqual(told, [true, false]);
  });

  it('stops taking turns if it is rejected and has no other peer', () => {
    const { told, askable, beRejected } = receiver(false);
    beRejected();
    assert.deepEqual(askable(), [0, 1, 2]);
    assert.deepEqual(told, [true, false]);
  });
});
