import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { HaveQueue, LONGEST_STEP_MS, SHORTEST_STEP_MS } from './have-queue.ts';

function swarm(size: number) {
  const peers = Array.from({ length: size }, (): number[] => []);
  const queue = new HaveQueue<number[]>((peer, pieces) => peer.push(...pieces));
  const aware = (piece: number) => peers.filter((heard) => heard.includes(piece)).length;
  return { peers, queue, aware };
}

describe('The queue of HAVE messages', () => {
  it('tells the peers in rotation, each of all that it has missed', () => {
    const { peers, queue, aware } = swarm(3);
    for (let piece = 0; piece < 3; piece++) queue.add(0, [piece], peers);
    assert.deepEqual([0, 1, 2].map(aware), [3, 2, 1]);
    queue.flush();
    for (const heard of peers) assert.deepEqual(heard, [0, 1, 2]);
    assert.equal(queue.dueMs, undefined);
  });

  it('lets the others wait briefly, and less so in a short download', () => {
    const { peers, queue, aware } = swarm(2);
    const waits = [0, 1_000, 60_000].map((nowMs, piece) => {
      queue.add(nowMs, [piece], peers);
      const dueMs = queue.dueMs!;
      assert.equal(aware(piece), 1);
      queue.tellNext(dueMs);
      assert.equal(aware(piece), peers.length);
      return dueMs - nowMs;
    });
    assert.deepEqual(waits, [SHORTEST_STEP_MS, 50, LONGEST_STEP_MS]);
  });

  it('tells nothing to a peer that has left', () => {
    const { peers, queue } = swarm(8);
    queue.add(0, [0], peers);
    queue.forget(peers[7]);
    queue.flush();
    assert.deepEqual(peers[7], []);
  });
});
