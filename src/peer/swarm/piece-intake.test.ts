import assert from 'node:assert/strict';
import { it } from 'node:test';
import { BLOCK_BYTES } from '../../bittorrent/peer-wire.ts';
import { Bitfield } from '../base/bitfield.ts';
import type { Storage } from '../store/storage.ts';
import { testContent } from '../store/testing/test-content.ts';
import { Judge } from './judge.ts';
import { PiecePicker } from './picking/piece-picker.ts';
import type { PieceFiller } from './piece-filler.ts';
import { PieceIntake } from './piece-intake.ts';

it('A piece gets the memory of one that was given up', () => {
  const { info, sha1 } = testContent([{ path: [], length: 3 * BLOCK_BYTES }], { pieceLength: BLOCK_BYTES });
  const picker = new PiecePicker({
    layout: info,
    have: new Bitfield(3),
    random: () => 0,
    maxActive: 2,
    sequential: true,
  });
  const intake = new PieceIntake({
    info,
    picker,
    storage: { placed: () => ({}) } as unknown as Storage,
    filler: {} as PieceFiller,
    judge: new Judge(() => 0),
    sha1,
    isReadSoon: () => true,
    maxActive: 2,
  });
  const peer = { peer: 1, has: Bitfield.full(3), bytes: 2 * BLOCK_BYTES, maxRequestBytes: BLOCK_BYTES };
  picker.pick(peer);
  const [first, second] = [0, 1].map((piece) => intake.bufferOf(piece));
  assert.ok(first && second);
  assert.equal(intake.bufferOf(2), undefined);
  picker.failed(0);
  assert.ok(intake.bufferOf(2) === first);
  assert.ok(intake.bufferOf(1) === second);
});
