import assert from 'node:assert/strict';
import { encodeGaps, type Gap, MAX_GAPS, parseGaps } from '../../src/bittorrent/partial-pieces.ts';
import type { Target } from '../target.ts';

/** The gaps of the pieces that a peer has only in part. */
export const partialPieces: Target = {
  name: 'partial-pieces',
  covers: ['bittorrent/partial-pieces.ts'],
  refusals: [],
  tokens: ['\x00\x00\x00\x00', '\x00\x00\x40\x00'],
  sample(random) {
    const gaps: Gap[] = [];
    for (let piece = random.integer(0, 9); piece < 40; piece += random.integer(1, 9)) {
      for (let begin = random.integer(0, 20_000); begin < 30_000; begin += 20_000) {
        gaps.push({ piece, begin, length: random.integer(1, 20_000) });
      }
    }
    return encodeGaps(gaps);
  },
  check(input) {
    const gaps = parseGaps(input);
    assert.ok(gaps.length <= MAX_GAPS);
    if (gaps.length > 0) assert.equal(Buffer.compare(encodeGaps(gaps), input), 0);
    for (const [index, { piece, begin, length }] of gaps.entries()) {
      const next = gaps[index + 1];
      assert.ok(length > 0);
      assert.ok(!next || next.piece > piece || (next.piece === piece && next.begin >= begin + length));
    }
  },
};
