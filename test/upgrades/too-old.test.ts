// Only the last release can share a running cluster with this one.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { formatInfoHash } from '../../src/bittorrent/info-hash.ts';
import { inSoak } from '../../src/runtime/testing/variants.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { LEAST_LEVEL, NEWEST_LEVEL } from '../../src/tracker/base/feature-levels.ts';
import { announceContents } from '../harness/announce-contents.ts';
import { startArtemis } from '../harness/brokers/artemis.ts';
import { EtcdNodes } from '../harness/etcd-nodes.ts';
import { missingArtemis, missingPrograms } from '../harness/programs.ts';
import { type SwarmkeeperInstance, startSwarmkeeper, temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { testNetwork } from '../harness/test-network.ts';
import { newInfoHash } from '../harness/udp-client.ts';
import { programOf, releaseOf } from './releases.ts';
import { textOf } from './stored/view.ts';

const ADVICE =
  /too old to work with this one: upgrade all instances to 0\.8\.0 first, or stop all and upgrade them together/;

/** The replies of old releases do not fit today's schemas. */
async function read(instance: SwarmkeeperInstance, path: string) {
  return JSON.parse(await textOf(instance, path));
}

async function upgradeTogether(t: TestContext, version: string, more: readonly string[] = []): Promise<void> {
  const release = releaseOf(version);
  const old = { program: await programOf(release) };
  await using folder = await temporaryFolder();
  await using running = new AsyncDisposableStack();
  const network = testNetwork();
  const args = ['--expect', '3', ...more];
  const start = async (name: string, options = {}) =>
    running.use(await startSwarmkeeper({ network, args, dataDir: join(folder.path, name), ...options }));
  const content = { infoHash: newInfoHash(), name: 'a film', size: 7 };
  const hasContent = (instance: SwarmkeeperInstance) =>
    waitFor('the content', () => read(instance, `contents/${formatInfoHash(content.infoHash)}`));
  const hasLevel = (instance: SwarmkeeperInstance, level: number) =>
    waitFor(`level ${level}`, async () => {
      const { master, members, featureLevel = 1 } = await read(instance, 'cluster');
      return master !== null && members.length === 3 && featureLevel === level;
    });

  const instances = await Promise.all(['a', 'b', 'c'].map((name) => start(name, old)));
  for (const instance of instances) await hasLevel(instance, release.level);
  await announceContents(instances[0].clientPort, [content]);

  t.diagnostic('one upgraded instance stops, and its old release continues');
  await instances[0].stop();
  const tables = () => readFile(join(folder.path, 'a', 'tracker.db'));
  const before = await tables();
  await assert.rejects(start('a'), ADVICE);
  assert.deepEqual(await tables(), before);
  instances[0] = await start('a', old);
  await hasLevel(instances[0], release.level);
  await hasContent(instances[0]);

  t.diagnostic('a new instance stops instead of joining');
  const lastWords = await start('new').then(
    async ({ process }) => (await process.ended()).stderr,
    (error: Error) => error.message,
  );
  assert.match(lastWords, ADVICE);
  await hasLevel(instances[0], release.level);

  t.diagnostic('after all have stopped, a majority serves without the third');
  await Promise.all(instances.map((instance) => instance.stop()));
  const upgraded = await Promise.all([start('a'), start('b')]);
  await hasLevel(upgraded[0], LEAST_LEVEL);
  await announceContents(upgraded[0].clientPort, [{ ...content, infoHash: newInfoHash() }]);

  t.diagnostic('the third is refused until it is upgraded');
  const late = await start('c', old).catch((error: Error) => error);
  if (late instanceof Error) assert.match(late.message, /upgrade the program/);
  else {
    // Release 0.1.0 cannot say it, so the master does.
    const speakers = release.level === 1 ? upgraded : [late];
    await waitFor('the advice', () => speakers.some(({ process }) => /upgrade (it|the program)/.test(process.stderr)));
    await late.stop();
  }
  for (const instance of [await start('c'), ...upgraded]) {
    await hasLevel(instance, NEWEST_LEVEL);
    await hasContent(instance);
  }
}

for (const version of ['0.1.0', ...inSoak('0.2.0', '0.3.0', '0.4.0', '0.5.0', '0.6.0'), '0.7.0']) {
  test(`a cluster of ${version} is upgraded together, and not one instance at a time`, (t) =>
    upgradeTogether(t, version));
}

test('the same holds with etcd', { skip: missingPrograms('etcd') }, async (t) => {
  const etcd = await EtcdNodes.start();
  t.after(() => etcd.close());
  await upgradeTogether(t, '0.7.0', ['--engine', 'etcd', '--etcd', etcd.urls.join(',')]);
});

for (const startBroker of inSoak(startArtemis)) {
  test('the same holds with a broker', { skip: missingArtemis() }, async (t) => {
    await using broker = await startBroker();
    await upgradeTogether(t, '0.7.0', ['--broker', broker.url, '--broker-login-file', broker.loginFile]);
  });
}
