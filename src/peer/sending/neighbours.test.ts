import assert from 'node:assert/strict';
import { it } from 'node:test';
import { neighboursOf } from './neighbours.ts';

const group = (size: number) => Array.from({ length: size }, (_, i) => i);

it('connects all recipients of a small group', () => {
  assert.deepEqual(neighboursOf(group(1), 0), []);
  for (const at of group(4)) assert.equal(neighboursOf(group(4), at).length, 3);
});

it('gives each of thirty recipients a few neighbours, which have it as a neighbour too', () => {
  const joined = group(30);
  for (const at of joined) {
    const neighbours = neighboursOf(joined, at);
    assert.ok(neighbours.length >= 4 && neighbours.length <= 8, `${at} has ${neighbours.length}`);
    for (const other of neighbours) assert.ok(neighboursOf(joined, other).includes(at));
  }
});

it('reaches a thousand recipients in a few steps', () => {
  const joined = group(1_000);
  let reached = new Set([0]);
  for (let step = 0; step < 10; step++) {
    reached = new Set([...reached].flatMap((at) => [at, ...neighboursOf(joined, at)]));
  }
  assert.equal(reached.size, joined.length);
});
