import assert from 'node:assert/strict';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { encode } from '../../bittorrent/bencode.ts';
import { MAX_IN_FLIGHT } from '../../peer/discovery/trackers/address-queue.ts';
import { serve } from '../../peer/swarm/web/testing/test-web-seed.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { Room } from './testing/room.ts';

const COUNT = 3 * MAX_IN_FLIGHT;

test('a burst of announces shares connections, and closes them afterwards', async (t) => {
  const room = new Room(t);
  const peer = await room.open('seeds', 'nothing');
  const isAdded = Promise.withResolvers();
  const { server, url, asked } = await serve(t, async (_, response) => {
    await isAdded.promise;
    response.end(encode({ interval: 1_800, peers: '' }));
  });
  server.keepAliveTimeout = 0;
  let connections = 0;
  server.on('connection', () => connections++);
  for (let number = 0; number < COUNT; number++) {
    await peer.get(`magnet:?xt=urn:btih:${String(number).padStart(40, 'a')}&tr=${url}announce`);
  }
  isAdded.resolve();
  await waitFor('all announces', () => asked.length >= COUNT);
  assert.ok(connections < (2 * COUNT) / 3, `${connections} connections`);
  await waitFor('no connection', async () => (await promisify(server.getConnections).call(server)) === 0);
});
