import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { startCluster } from '../harness/start-cluster.ts';
import { runSwarmkeeper, startSwarmkeeper, temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { formed } from './formed.ts';

test('instances with the key form a cluster; one without it stays out, and its messages are counted', async () => {
  await using folder = await temporaryFolder();
  const keyFile = join(folder.path, 'cluster.key');
  assert.equal((await runSwarmkeeper(['keygen', '--out', keyFile])).code, 0);
  await using cluster = await startCluster({ args: ['--key-file', keyFile] });
  await using stranger = await startSwarmkeeper({ network: cluster.network });
  const alone = await formed(stranger, 1);
  assert.equal(alone.members.length, 1);
  const master = await cluster.master();
  assert.equal((await new TrackerApi(master).cluster()).members.length, 3);
  await waitFor(
    'its refused messages to be counted',
    async () => (await new TrackerApi(master).metric('member_messages_refused_total')) > 0,
  );
});
