import assert from 'node:assert/strict';
import { test } from 'node:test';
import { TestPeerApi } from '../testing/test-peer-api.ts';

test('the routes of the room refuse other sites, bad IDs and unknown machines', async (t) => {
  const peer = await TestPeerApi.start(t);
  const foreign = { origin: 'http://other.example' };
  assert.equal((await peer.ask('GET', '/room', undefined, foreign)).status, 403);
  assert.equal((await peer.ask('DELETE', '/room/pc', undefined, foreign)).status, 403);
  assert.equal((await peer.ask('GET', '/room?content=exam')).status, 400);
  assert.equal((await peer.ask('DELETE', '/room/all')).status, 404);
});
