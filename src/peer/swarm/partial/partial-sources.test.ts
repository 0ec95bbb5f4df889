import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { layOut } from '../../../bittorrent/content-layout.ts';
import { tableOf } from '../../../bittorrent/files/table-builder.ts';
import type { Gap } from '../../../bittorrent/partial-pieces.ts';
import { BLOCK_BYTES, type Block } from '../../../bittorrent/peer-wire.ts';
import { Bitfield } from '../../base/bitfield.ts';
import type { BlockSource } from '../block-source.ts';
import type { DownloadStatus } from '../download-status.ts';
import { STALL_MS } from '../exchange/request-pipeline.ts';
import { PiecePicker } from '../picking/piece-picker.ts';
import { RemotePieces } from '../picking/remote-pieces.ts';
import { BlockRequests } from '../session/block-requests.ts';
import { PIECES_PER_TICK } from './partial-source.ts';
import { PartialSources } from './partial-sources.ts';

const PIECES = 100;
const gapIn = (piece: number): Gap => ({ piece, begin: 10, length: 20 });
const blockOf = (piece: number): Block => ({ piece, begin: 0, length: BLOCK_BYTES });

/** A download whose pieces have one block each, with a planner that requests all that it may. */
function setUp({ canFill = true } = {}) {
  const files = tableOf('file', [{ path: [], length: PIECES * BLOCK_BYTES }]);
  const info = layOut(files, false, BLOCK_BYTES);
  const picker = new PiecePicker({ layout: info, have: new Bitfield(PIECES), random: () => 0, maxActive: PIECES });
  const counts = { nowMs: 0, recipes: 0 };
  const download = { info, picker, state: 'downloading', now: () => counts.nowMs } as unknown as DownloadStatus;
  const sources = new Map<number, BlockSource>();
  const partial = new PartialSources(
    { download, sources, planner: { mayRequest: () => true } },
    { canFill: () => ++counts.recipes > 0 && canFill, beginWithGaps: (piece) => picker.beginLocal(piece) },
  );
  const fill = ({ number, requests, pieces }: BlockSource) => {
    const has = pieces.withPartial(pieces.bits);
    requests.setInterested(pieces.isInteresting);
    requests.send(counts.nowMs, picker.pick({ peer: number, has, bytes: info.size, maxRequestBytes: BLOCK_BYTES }));
  };
  const enter = (gaps: readonly Gap[], hidesPieces = false) => {
    const number = sources.size + 1;
    const asked: Block[] = [];
    const out = { answersCancels: true, request: (block: Block) => asked.push(block), cancel() {}, interest() {} };
    const requests = new BlockRequests(number, picker, out);
    const source = { number, requests, pieces: new RemotePieces(PIECES, picker), hidesPieces } as BlockSource;
    requests.unchoked(0);
    sources.set(number, source);
    partial.receive(source, gaps);
    return { source, asked };
  };
  const pass = (seconds: number, afterTick = () => {}) => {
    for (let passed = 0; passed < seconds; passed++) {
      counts.nowMs += 1_000;
      partial.tick(counts.nowMs);
      for (const source of sources.values()) fill(source);
      afterTick();
    }
  };
  return { picker, partial, counts, enter, fill, pass };
}

describe('A peer that has part of a piece', () => {
  it('is not asked while another one has all of it', () => {
    for (const hidesPieces of [false, true]) {
      const { enter, pass } = setUp();
      const { source, asked } = enter([gapIn(3)]);
      const other = enter([], hidesPieces);
      if (!hidesPieces) other.source.pieces.add(3);
      pass(5);
      assert.deepEqual([asked, source.pieces.isInteresting], [[], false]);
    }
  });

  it('is asked ever more rarely if it rejects the requests', () => {
    const { partial, enter, fill, pass } = setUp();
    const { source, asked } = enter([gapIn(3)]);
    pass(600, () => {
      if (source.requests.rejected(blockOf(3))) partial.rejected(source, 3);
      fill(source);
      assert.equal(source.requests.pipeline.requests, 0);
    });
    assert.equal(asked.length, 9);
  });

  it('is asked ever more rarely if the piece turns out wrong', () => {
    const { picker, enter, fill, pass } = setUp();
    const { source, asked } = enter([gapIn(3)]);
    pass(600, () => {
      source.requests.arrived(blockOf(3));
      picker.failed(3);
      fill(source);
    });
    assert.equal(asked.length, 9);
  });

  it('gives way to another one if it sends nothing, and its late answer is not taken', () => {
    const { counts, enter, pass } = setUp();
    const silent = enter([gapIn(3)]);
    const other = enter([gapIn(3)]);
    pass(3);
    assert.deepEqual([silent.asked, other.asked], [[blockOf(3)], []]);
    pass(STALL_MS / 1_000);
    assert.deepEqual([silent.asked, other.asked], [[blockOf(3)], [blockOf(3)]]);
    assert.equal(silent.source.requests.expects(counts.nowMs, blockOf(3)), false);
  });

  it('is not believed when it answers a request from the time in which it had all of the piece', () => {
    const { partial, enter, pass } = setUp();
    const { source } = enter([]);
    source.pieces.add(3);
    pass(1);
    source.requests.stalled();
    source.pieces.remove(3);
    partial.receive(source, [gapIn(3)]);
    assert.equal(source.requests.expects(1_000, blockOf(3)), false);
  });

  it('holds no memory after it has left', () => {
    const { picker, partial, enter, pass } = setUp();
    const { source } = enter([gapIn(3), gapIn(4)]);
    pass(2);
    assert.equal(picker.activeCount, 2);
    partial.leave(source);
    assert.equal(picker.activeCount, 0);
  });

  it('costs few recipes, however many pieces it offers and however often', () => {
    const { partial, counts, enter, pass } = setUp({ canFill: false });
    const gaps = Array.from({ length: PIECES }, (_, piece) => gapIn(piece));
    const { source, asked } = enter(gaps);
    for (let i = 0; i < 100; i++) partial.receive(source, gaps);
    pass(1);
    assert.deepEqual([counts.recipes, asked], [PIECES_PER_TICK, []]);
  });

  it('is ignored if a gap lies outside its piece', () => {
    const { enter, pass } = setUp();
    const beyondContent = enter([gapIn(3), gapIn(PIECES)]);
    const beyondPiece = enter([{ piece: 3, begin: 1, length: BLOCK_BYTES }]);
    pass(5);
    assert.deepEqual([beyondContent.asked, beyondPiece.asked], [[], []]);
  });
});
