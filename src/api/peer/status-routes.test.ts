import assert from 'node:assert/strict';
import { test } from 'node:test';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { TestPeerApi } from './testing/test-peer-api.ts';

test('the user can stop the peer and gets the reply, but a page of another site cannot', async (t) => {
  let closed: Promise<void> | undefined;
  const peer: TestPeerApi = await TestPeerApi.start(t, {
    onStop: () => {
      closed = peer.api.close();
    },
  });
  assert.equal((await peer.ask('POST', '/peer/stop', undefined, { origin: 'http://other.example' })).status, 403);
  assert.equal((await peer.ask('GET', '/peer')).status, 200);
  assert.equal((await peer.ask('POST', '/peer/stop')).status, 202);
  await waitFor('the peer to stop', () => closed !== undefined);
  await closed;
});

test('a peer that nothing would end refuses to stop', async (t) => {
  const peer = await TestPeerApi.start(t);
  assert.equal((await peer.ask('POST', '/peer/stop')).body.error.code, 'NOT_NOW');
});
