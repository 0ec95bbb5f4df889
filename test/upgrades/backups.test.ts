import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { announceContents } from '../harness/announce-contents.ts';
import { startCluster } from '../harness/start-cluster.ts';
import { runSwarmkeeper, startSwarmkeeper, temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { testNetwork } from '../harness/test-network.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { newInfoHash } from '../harness/udp-client.ts';
import { NEXT_LEVEL, nextRelease } from './next-release.ts';
import { programOf, releaseOf } from './releases.ts';

test('`backup` keeps no file that an instance of 0.8.0 has sent without a majority', async () => {
  await using folder = await temporaryFolder();
  await using cluster = await startCluster({ program: await programOf(releaseOf('0.8.0')) });
  const [survivor, other] = await cluster.slaves();
  for (const instance of [other, await cluster.master()]) await instance.stop('SIGKILL');
  const command = ['backup', join(folder.path, 'backup'), '--tracker', `127.0.0.1:${survivor.clientPort}`];
  const refused = await runSwarmkeeper(command);
  assert.equal(refused.code, 1);
  assert.match(refused.stderr, /no majority has confirmed/);
  assert.deepEqual(readdirSync(folder.path), []);
  assert.equal((await runSwarmkeeper([...command, '--without-majority'])).code, 0);
});

test('a release restores the backups of an earlier one, and refuses those of a later one', async () => {
  await using release = await nextRelease();
  await using folder = await temporaryFolder();
  const network = testNetwork();
  const older = join(folder.path, 'older');
  const newer = join(folder.path, 'newer');
  const content = { infoHash: newInfoHash(), name: 'a film', size: 7 };
  const save = (clientPort: number, file: string) =>
    runSwarmkeeper(['backup', file, '--tracker', `127.0.0.1:${clientPort}`]);

  {
    await using instance = await startSwarmkeeper({ network });
    await announceContents(instance.clientPort, [content]);
    assert.equal((await save(instance.clientPort, older)).code, 0);
  }
  const dataDir = join(folder.path, 'data');
  const { program } = release;
  const { code, stderr } = await runSwarmkeeper(['restore', older, '--data', dataDir], { program });
  assert.equal(code, 0, stderr);
  await using upgraded = await startSwarmkeeper({ network, dataDir, program });
  const api = new TrackerApi(upgraded);
  assert.equal((await api.content(content.infoHash))?.name, content.name);

  // A backup has the format of the cluster's feature level.
  await waitFor('the next feature level', async () => (await api.cluster()).featureLevel === NEXT_LEVEL);
  assert.equal((await save(upgraded.clientPort, newer)).code, 0);
  const refused = await runSwarmkeeper(['restore', newer, '--data', join(folder.path, 'none')]);
  assert.equal(refused.code, 1);
  assert.match(refused.stderr, /release \S+ made it, and this program is older\. Upgrade the program/);
});
