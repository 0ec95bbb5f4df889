import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { HaveQueue, MOST_WRITES_AT_ONCE, WRITES_PER_PIECE } from './have-queue.ts';

function swarm(size: number) {
  const peers = Array.from({ length: size }, () => ({ heard: [] as number[] }));
  const queue = new HaveQueue<(typeof peers)[0]>((peer, piece) => peer.heard.push(piece));
  /** Returns the number of peers that were told something. */
  const add = (nowMs: number, piece: number) => {
    const before = peers.map(({ heard }) => heard.length);
    queue.add(nowMs, piece, peers);
    return peers.filter(({ heard }, i) => heard.length > before[i]).length;
  };
  return { peers, queue, add };
}

describe('The queue of HAVE messages', () => {
  it('tells all peers immediately while pieces are rare', () => {
    const { add } = swarm(30);
    for (let piece = 0; piece < 20; piece++) assert.equal(add(piece * 1000, piece), 30);
  });

  it('tells a few peers immediately, however quickly pieces arrive', () => {
    const told = [1, 4, 8, 30].map((size) => {
      const { add } = swarm(size);
      return Math.min(...Array.from({ length: 500 }, (_, piece) => add(0, piece)));
    });
    assert.deepEqual(told, [1, 1, 2, WRITES_PER_PIECE]);
  });

  it('lets many peers take turns, and leaves out nothing', () => {
    const { peers, queue, add } = swarm(30);
    const pieces = Array.from({ length: 200 }, (_, piece) => piece);
    let writes = 0;
    for (const piece of pieces) {
      writes += add(piece * 50, piece);
      for (const { heard } of peers) assert.ok(heard.length > piece - 30 / WRITES_PER_PIECE);
    }
    assert.ok(writes <= MOST_WRITES_AT_ONCE + pieces.length * WRITES_PER_PIECE + 10, `${writes} writes`);
    queue.flush();
    for (const { heard } of peers) assert.deepEqual(heard, pieces);
  });

  it('tells nothing to a peer that has left', () => {
    const { peers, queue, add } = swarm(MOST_WRITES_AT_ONCE + 2);
    add(0, 7);
    queue.forget(peers.at(-1)!);
    queue.flush();
    assert.deepEqual([peers.at(-2)!.heard, peers.at(-1)!.heard], [[7], []]);
  });
});
