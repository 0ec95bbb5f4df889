import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { HaveQueue, LONGEST_WAIT_MS, TOLD_AT_ONCE } from './have-queue.ts';

function swarm(size: number) {
  const peers = Array.from({ length: size }, (): number[] => []);
  const queue = new HaveQueue<number[]>((peer, pieces) => peer.push(...pieces));
  const aware = (piece: number) => peers.filter((heard) => heard.includes(piece)).length;
  return { peers, queue, aware };
}

describe('The queue of HAVE messages', () => {
  it('tells the peers in rotation, each of all that it has missed', () => {
    const { peers, queue, aware } = swarm(3 * TOLD_AT_ONCE);
    for (let piece = 0; piece < 3; piece++) queue.add(0, [piece], peers);
    assert.deepEqual([0, 1, 2].map(aware), [3 * TOLD_AT_ONCE, 2 * TOLD_AT_ONCE, TOLD_AT_ONCE]);
    queue.tellDue(Number.POSITIVE_INFINITY);
    for (const heard of peers) assert.deepEqual(heard, [0, 1, 2]);
    assert.equal(queue.dueMs, undefined);
  });

  it('lets the others wait briefly, and less so in a short download', () => {
    const { peers, queue, aware } = swarm(8);
    const waits = [0, 50, 60_000].map((nowMs, piece) => {
      queue.add(nowMs, [piece], peers);
      const dueMs = queue.dueMs!;
      queue.tellDue(dueMs - 1);
      assert.equal(aware(piece), TOLD_AT_ONCE);
      queue.tellDue(dueMs);
      assert.equal(aware(piece), peers.length);
      return dueMs - nowMs;
    });
    assert.deepEqual(waits, [0, 5, LONGEST_WAIT_MS]);
  });

  it('tells nothing to a peer that has left', () => {
    const { peers, queue } = swarm(8);
    queue.add(0, [0], peers);
    queue.forget(peers[7]);
    queue.tellDue(Number.POSITIVE_INFINITY);
    assert.deepEqual(peers[7], []);
  });
});
