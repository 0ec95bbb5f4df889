import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { EtcdNodes } from '../harness/etcd-nodes.ts';
import { freePorts } from '../harness/free-ports.ts';
import { missingPrograms } from '../harness/programs.ts';
import {
  runSwarmkeeper,
  type SwarmkeeperInstance,
  startSwarmkeeper,
  temporaryFolder,
} from '../harness/start-swarmkeeper.ts';
import { testNetwork } from '../harness/test-network.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { ask } from './ask.ts';

const TOKEN = 'the-token-of-the-administrator';
const NAMED = '127.0.0.9';

async function rightsAt(
  { clientPort: port }: { clientPort: number },
  from = '127.0.0.1',
  token?: string,
): Promise<string> {
  const { body } = await ask({ from, host: '127.0.0.1', port }, { path: '/api/v1/caller' }, token);
  return JSON.parse(body).rights ?? 'stranger';
}

/** Starts an instance, and asks it without a token from before its start until it has caught up. @returns all rights that it gave */
async function joinWatched(options: Parameters<typeof startSwarmkeeper>[0]) {
  const [clientPort] = freePorts(1);
  const given = new Set<string>();
  let isReady = false;
  const watching = waitFor('the end of the watch', async () => {
    given.add(await rightsAt({ clientPort }));
    return isReady;
  });
  const instance = await startSwarmkeeper({
    ...options,
    args: [...(options?.args ?? []), '--port', String(clientPort)],
  });
  await new TrackerApi(instance).ready();
  isReady = true;
  await watching;
  return Object.assign(instance, { given: [...given] });
}

const operatorOf = ({ dataDir }: SwarmkeeperInstance) => readFileSync(join(dataDir, 'operator.token'), 'utf8').trim();

for (const engine of ['raft', 'etcd']) {
  const skip = engine === 'etcd' && missingPrograms('etcd');
  test(`with ${engine}, an instance without options has the viewers and the tokens of its cluster`, {
    skip,
  }, async (t) => {
    await using folder = await temporaryFolder();
    const etcd = engine === 'etcd' ? await EtcdNodes.start() : undefined;
    t.after(() => etcd?.close());
    const common = etcd ? ['--engine', 'etcd', '--etcd', etcd.urls.join(',')] : [];
    const network = testNetwork();
    const tokenFile = join(folder.path, 'token');
    writeFileSync(tokenFile, TOKEN);
    await using first = await startSwarmkeeper({
      network,
      args: [...common, '--viewer', NAMED, '--admin-token-file', tokenFile],
    });
    const joining = { network, args: [...common, '--expect', '3'], dataDir: join(folder.path, 'second') };
    await using second = await joinWatched(joining);
    assert.deepEqual(second.given, ['stranger']);
    await waitFor('the named viewer', async () => (await rightsAt(second, NAMED)) === 'named-viewer');
    assert.equal(await rightsAt(second, '127.0.0.1', TOKEN), 'administrator');
    assert.equal(await rightsAt(second, '127.0.0.1', operatorOf(first)), 'administrator');
    await waitFor(
      'its token at the first',
      async () => (await rightsAt(first, '127.0.0.1', operatorOf(second))) === 'administrator',
    );

    writeFileSync(tokenFile, 'the-next-token-of-the-administrator');
    first.process.kill('SIGHUP');
    await waitFor('the end of the old token', async () => (await rightsAt(second, '127.0.0.2', TOKEN)) === 'stranger');

    const signedIn = operatorOf(second);
    await first.stop();
    await second.stop();
    await using alone = await startSwarmkeeper(joining);
    assert.equal(await rightsAt(alone), 'stranger');
    assert.equal(await rightsAt(alone, '127.0.0.1', signedIn), 'administrator');
    await waitFor('the rules of the dead instance', async () => (await rightsAt(alone, NAMED)) === 'named-viewer');
  });
}

test('an instance without --private shows nothing of a private cluster, also before it has joined', async () => {
  const network = testNetwork();
  await using _first = await startSwarmkeeper({ network, args: ['--private'] });
  await using second = await joinWatched({ network, args: ['--expect', '3'] });
  assert.deepEqual(second.given, ['stranger']);
  await using waiting = await startSwarmkeeper({ args: ['--expect', '3'] });
  assert.equal(await rightsAt(waiting), 'stranger');
});

test('a forgotten --viewer leaves the tracker closed and is logged, until --viewer local opens it', async () => {
  await using folder = await temporaryFolder();
  const network = testNetwork();
  const run = async (args: readonly string[]) => {
    await using instance = await startSwarmkeeper({ network, dataDir: folder.path, args });
    const rights = [await rightsAt(instance), await rightsAt(instance, NAMED)];
    return { rights, isWarned: /--viewer local/.test((await instance.stop()).stderr) };
  };
  assert.deepEqual(await run(['--viewer', NAMED]), { rights: ['stranger', 'named-viewer'], isWarned: false });
  assert.deepEqual(await run([]), { rights: ['stranger', 'stranger'], isWarned: true });
  assert.deepEqual(await run(['--viewer', 'local']), { rights: ['viewer', 'viewer'], isWarned: false });
  assert.deepEqual(await run([]), { rights: ['viewer', 'viewer'], isWarned: false });
});

test('the backup of a closed cluster restores a closed one', async () => {
  await using folder = await temporaryFolder();
  for (const [name, args, rights] of [
    ['open', [], 'viewer'],
    ['closed', ['--viewer', NAMED], 'stranger'],
  ] as const) {
    const network = testNetwork();
    const file = join(folder.path, `${name}.backup`);
    const dataDir = join(folder.path, name);
    await using original = await startSwarmkeeper({ network, args });
    assert.equal((await runSwarmkeeper(['backup', file, '--tracker', `127.0.0.1:${original.clientPort}`])).code, 0);
    await original.stop();
    assert.equal((await runSwarmkeeper(['restore', file, '--data', dataDir])).code, 0);
    await using restored = await startSwarmkeeper({ network, dataDir });
    assert.equal(await rightsAt(restored), rights, name);
  }
});

test('`status` names the instances whose rules differ', async () => {
  const network = testNetwork();
  await using first = await startSwarmkeeper({ network, args: ['--name', 'first', '--viewer', NAMED] });
  await using second = await startSwarmkeeper({
    network,
    args: ['--name', 'second', '--expect', '3', '--viewer', 'local'],
  });
  await new TrackerApi(second).ready();
  const { stdout } = await runSwarmkeeper(['status', '--tracker', `127.0.0.1:${first.clientPort}`]);
  assert.match(stdout, /warning: the instances have different viewers \((first \/ second|second \/ first)\).*--viewer/);
});
