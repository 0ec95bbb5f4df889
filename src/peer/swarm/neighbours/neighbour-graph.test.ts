import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Random } from '../../../runtime/testing/random.ts';
import { MAX_SESSIONS } from '../connecting/make-room.ts';
import { ENOUGH_NEIGHBOURS, FIRST_NEIGHBOURS, NeighbourGraph } from './neighbour-graph.ts';

/** Lets members join a publisher, which dismisses the one with the most neighbours whenever it is full. */
function crowd(size: number, seed: number) {
  const graph = new NeighbourGraph<number>(new Random(seed).next);
  const connected: number[] = [];
  for (let member = 0; member < size; member++) {
    graph.link(member, connected);
    connected.push(member);
    if (connected.length > MAX_SESSIONS) connected.sort((a, b) => graph.degreeOf(b) - graph.degreeOf(a)).shift();
  }
  return graph;
}

/** Returns the steps from one member to each that it reaches. */
function distances(graph: NeighbourGraph<number>, from: number): number[] {
  const steps = new Map([[from, 0]]);
  for (const [member, count] of steps) {
    for (const other of graph.neighboursOf(member)) if (!steps.has(other)) steps.set(other, count + 1);
  }
  return [...steps.values()];
}

it('Each of 500 members has a few mutual neighbours, and is a few steps from the last', () => {
  for (let seed = 1; seed <= 5; seed++) {
    const graph = crowd(500, seed);
    for (let member = 0; member < 500; member++) {
      const neighbours = graph.neighboursOf(member);
      assert.ok(neighbours.length >= FIRST_NEIGHBOURS && neighbours.length <= ENOUGH_NEIGHBOURS);
      assert.ok(neighbours.every((other) => other !== member && graph.neighboursOf(other).includes(member)));
    }
    const steps = distances(graph, 499);
    assert.equal(steps.length, 500);
    assert.ok(Math.max(...steps) <= 8, `${Math.max(...steps)} steps`);
  }
});

it('Nearly all survivors still reach each other if a third dies, even before they find new neighbours', () => {
  for (let seed = 1; seed <= 5; seed++) {
    const graph = crowd(450, seed);
    for (let member = 0; member < 450; member += 3) graph.remove(member);
    assert.ok(distances(graph, 1).length >= 0.98 * 300);
  }
});

it('A member that is only forgotten keeps its place at its neighbours', () => {
  const graph = crowd(4, 1);
  graph.forget(1);
  graph.remove(2);
  assert.deepEqual(graph.neighboursOf(0), [1, 3]);
});
