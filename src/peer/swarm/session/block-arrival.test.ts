import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { BLOCK_BYTES, type Block } from '../../../bittorrent/peer-wire.ts';
import { Bitfield } from '../../base/bitfield.ts';
import { MemoryPeerNetwork } from '../../base/transport/testing/memory-peer-transport.ts';
import { testContent } from '../../store/testing/test-content.ts';
import { STALL_MS } from '../exchange/request-pipeline.ts';
import { PiecePicker } from '../picking/piece-picker.ts';
import { BlockArrival } from './block-arrival.ts';
import { BlockRequests } from './block-requests.ts';
import { MessageWriter } from './message-writer.ts';

const PEER = 1;
const { info } = testContent([{ path: [], length: 4 * BLOCK_BYTES }], { pieceLength: 4 * BLOCK_BYTES });
const half = (value: number) => new Uint8Array(BLOCK_BYTES / 2).fill(value);

/** Requests all blocks of a piece from one peer without the fast extension. */
async function requested(t: TestContext) {
  const network = new MemoryPeerNetwork();
  const listener = await network.transport('them').listen('them', 1, () => {});
  t.after(() => listener.close());
  const link = await network.transport('us').connect({ host: 'them', port: 1 });
  const picker = new PiecePicker({ layout: info, have: new Bitfield(1), random: () => 0, maxActive: 1 });
  const requests = new BlockRequests(PEER, picker, new MessageWriter(link));
  const blocks = picker.pick({
    peer: PEER,
    has: Bitfield.full(1),
    bytes: info.size,
    maxRequestBytes: BLOCK_BYTES,
  });
  requests.send(0, blocks);
  const piece = new Uint8Array(info.size);
  const arrival = new BlockArrival(PEER, { bufferOf: () => piece, isTooSlow: () => false }, picker, requests);
  return { arrival, requests, picker, piece, blocks };
}

describe('An arriving block', () => {
  it('is copied to its place in the piece', async (t) => {
    const { arrival, requests, piece, blocks } = await requested(t);
    assert.equal(arrival.take(0, blocks[1], 0, half(1)), undefined);
    assert.deepEqual(arrival.take(0, blocks[1], BLOCK_BYTES / 2, half(2)), []);
    assert.deepEqual([piece[BLOCK_BYTES - 1], piece[BLOCK_BYTES], piece[2 * BLOCK_BYTES - 1]], [0, 1, 2]);
    assert.equal(requests.pipeline.requests, 3);
  });

  it('counts the parts of a compressed block as unfinished, until its request is cancelled', async (t) => {
    const { arrival, requests, blocks } = await requested(t);
    const part = { block: blocks[0], isFirst: false, frame: undefined, wireBytes: 10, blockBytes: 100 };
    arrival.takeCompressed(0, { ...part, isFirst: true });
    arrival.takeCompressed(0, part);
    assert.equal(arrival.unfinishedBytes, 200);
    requests.cancel(blocks[0]);
    arrival.takeCompressed(0, part);
    assert.deepEqual([arrival.unfinishedBytes, arrival.usefulBytes], [0, 0]);
  });

  it('is kept if another request is cancelled meanwhile', async (t) => {
    const { arrival, requests, blocks } = await requested(t);
    arrival.take(0, blocks[0], 0, half(1));
    requests.cancel(blocks[1]);
    assert.deepEqual(arrival.take(0, blocks[0], BLOCK_BYTES / 2, half(1)), []);
    assert.equal(arrival.unwantedBytes, 0);
  });

  it('is dropped if its own request is cancelled, and can then be requested again', async (t) => {
    const { arrival, requests, picker, piece, blocks } = await requested(t);
    arrival.take(0, blocks[0], 0, half(1));
    requests.cancel(blocks[0]);
    assert.equal(arrival.take(0, blocks[0], BLOCK_BYTES / 2, half(2)), undefined);
    assert.equal(piece[BLOCK_BYTES / 2], 0);
    assert.equal(arrival.unwantedBytes, BLOCK_BYTES / 2);
    assert.equal(picker.active(0)?.openBlocks, 1);
  });

  it('is counted as unwanted if it was not requested', async (t) => {
    const { arrival, piece } = await requested(t);
    const other: Block = { piece: 0, begin: 1, length: BLOCK_BYTES / 2 };
    assert.equal(arrival.take(0, other, 0, half(1)), undefined);
    assert.equal(piece[1], 0);
    assert.equal(arrival.unwantedBytes, BLOCK_BYTES / 2);
  });

  it('does not hide that the peer has stalled if it was not requested', async (t) => {
    const { arrival, requests, blocks } = await requested(t);
    requests.isSnubbing = true;
    arrival.take(STALL_MS, { piece: 0, begin: 0, length: 1 }, 0, Uint8Array.of(1));
    assert.deepEqual([requests.pipeline.isStalled(STALL_MS), requests.isSnubbing], [true, true]);
    for (const at of [0, BLOCK_BYTES / 2]) arrival.take(STALL_MS, blocks[0], at, half(1));
    assert.deepEqual([requests.pipeline.isStalled(STALL_MS), requests.isSnubbing], [false, false]);
  });
});
