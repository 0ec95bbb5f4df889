import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PeerSampler } from './peer-sampler.ts';

function choose(sampler: PeerSampler, first: number, end: number, wanted: number, except = -1): number[] {
  return [...sampler.chosen.subarray(0, sampler.choose(first, end, wanted, except))];
}

const range = (first: number, end: number) => Array.from({ length: end - first }, (_, i) => first + i);

test('chooses as many different indexes of the range as it can, but never the exception', () => {
  const sampler = new PeerSampler();
  for (const end of range(3, 20)) {
    for (const except of range(-1, end + 1)) {
      const allowed = new Set(range(3, end).filter((index) => index !== except));
      for (const wanted of range(0, end)) {
        const chosen = choose(sampler, 3, end, wanted, except);
        assert.equal(chosen.length, Math.min(wanted, allowed.size));
        assert.equal(allowed.intersection(new Set(chosen)).size, chosen.length);
      }
    }
  }
});

test('gives every peer the same chance to be chosen, and to be the first', () => {
  const sampler = new PeerSampler();
  for (const size of [6, 7, 9, 23]) {
    const replies = range(0, 500 * size).map(() => choose(sampler, 0, size, 6));
    for (const indexes of [replies.flat(), replies.map(([first]) => first)]) {
      const counts = range(0, size).map((peer) => indexes.filter((index) => index === peer).length);
      assert.ok(Math.max(...counts) < 1.3 * Math.min(...counts), `${size} peers: ${counts}`);
    }
  }
});

test('reaches every tenth of the largest possible swarm', () => {
  const size = 40 << 20;
  const tenths = choose(new PeerSampler(), 0, size, 50).map((index) => Math.floor((10 * index) / size));
  assert.deepEqual(new Set(tenths), new Set(range(0, 10)));
});

test('misses one of ten sites that arrive in turn in under 2 % of the replies, whatever the size of the swarm', () => {
  const sampler = new PeerSampler();
  for (const size of [100, 250, 500, 510, 1_000, 100_000]) {
    const replies = range(0, 1_000).map(() => choose(sampler, 0, size, 50));
    const misses = replies.filter((chosen) => chosen.every((index) => index % 10 !== 3));
    assert.ok(misses.length < 20, `${size} peers: ${misses.length} of 1,000`);
  }
});

test('chooses nothing from a range that a reader took from half a change', () => {
  for (const end of [2, Number.NaN]) assert.deepEqual(choose(new PeerSampler(), 5, end, 50), []);
});
