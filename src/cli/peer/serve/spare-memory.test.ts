import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GROWTH_BYTES, QUIET_SHARE, SpareMemory } from './spare-memory.ts';

function watched({ frees }) {
  const state = { bytes: 1_000, releases: 0 };
  const release = () => {
    state.releases++;
    state.bytes -= frees;
  };
  return { state, memory: new SpareMemory(() => state.bytes, release) };
}

test('memory is returned after a growth, but only once the peer is quiet', () => {
  const { state, memory } = watched({ frees: GROWTH_BYTES / 2 });
  state.bytes += GROWTH_BYTES - 1;
  memory.look(0);
  state.bytes += 1;
  memory.look(QUIET_SHARE);
  assert.equal(state.releases, 0);
  memory.look(0);
  assert.equal(state.releases, 1);
});

test('a peer that needs all its memory is not paused again until it has grown again', () => {
  const { state, memory } = watched({ frees: 0 });
  state.bytes += GROWTH_BYTES;
  for (let i = 0; i < 5; i++) memory.look(0);
  assert.equal(state.releases, 1);
  state.bytes += GROWTH_BYTES;
  memory.look(0);
  assert.equal(state.releases, 2);
});

test('growth counts from the least memory in use', () => {
  const { state, memory } = watched({ frees: 0 });
  state.bytes += GROWTH_BYTES;
  memory.look(0);
  state.bytes -= GROWTH_BYTES;
  memory.look(0);
  state.bytes += GROWTH_BYTES;
  memory.look(0);
  assert.equal(state.releases, 2);
});
