import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openPeer } from '../../src/index.ts';
import { runSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { Stage } from '../peer/stage.ts';
import { programOf, releaseOf } from './releases.ts';

// They know nothing of its secret, and would give it to anybody who knows its sha1.
test('releases without `send` refuse the data folder of a peer that has a sent content', async (t) => {
  const stage = await Stage.open(t);
  const data = stage.path('data');
  await stage.write('answer.txt', 1_000);
  const place = { group: stage.network.group, interfaces: ['127.0.0.1'], host: '127.0.0.1', localDiscovery: false };
  await using peer = await openPeer({ ...place, data });
  await peer.send(stage.path('answer.txt'), ['teacher']);
  await peer.close();
  for (const release of ['0.1.0', '0.2.0'].map(releaseOf)) {
    const args = ['peer', ...stage.args, '--api-port', '0', '--data', data];
    const { code, stdout, stderr } = await runSwarmkeeper(args, { program: await programOf(release) });
    assert.equal(code, 1, release.version);
    assert.match(stdout + stderr, /has format \d+ and this program reads format \d+/, release.version);
  }
});
