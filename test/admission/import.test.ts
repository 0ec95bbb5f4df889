import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { parseInfoHash } from '../../src/bittorrent/info-hash.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { MAX_LISTED } from '../../src/tracker/base/admission.ts';
import { freePorts } from '../harness/free-ports.ts';
import { announceQuery, httpAnnounce } from '../harness/http-tracker.ts';
import { startCluster } from '../harness/start-cluster.ts';
import { type SwarmkeeperInstance, startSwarmkeeper, temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { testNetwork } from '../harness/test-network.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { LAST_RELEASE, programOf } from '../upgrades/releases.ts';
import { admission } from './command.ts';

const COUNT = 100_000;

const randomSha1s = (count: number): string[] =>
  randomBytes(20 * count)
    .toString('hex')
    .match(/.{40}/g)!;
const sizeAt = async (instance: SwarmkeeperInstance) => (await new TrackerApi(instance).admissionSummary()).sizes.allow;

test('an import through a slave takes effect whole although the master is killed halfway', async () => {
  await using folder = await temporaryFolder();
  const file = join(folder.path, 'contents.txt');
  const sha1s = randomSha1s(COUNT);
  const lines = ['# contents', 'info_hash', ...sha1s, sha1s[7].toUpperCase(), 'not an info-hash'];
  await writeFile(file, lines.join('\n'));
  await using cluster = await startCluster();
  const master = await cluster.master();
  const [slave] = await cluster.slaves();

  const batches = () => new TrackerApi(master).metric('batches_applied_total');
  const before = await batches();
  const importing = admission(slave, 'import', file);
  while ((await batches()) < before + 2);
  await master.stop('SIGKILL');
  const sizes = new Set([await sizeAt(slave)]);
  await waitFor('the list', async () => sizes.add(await sizeAt(slave)).has(COUNT));
  assert.deepEqual(sizes.difference(new Set([0, COUNT])), new Set());
  const first = await importing;
  assert.equal(first.code, 1, 'a bad line is reported, although the rest is imported');
  assert.match(first.stderr, new RegExp(`no info-hash on line ${lines.length}; everything else was imported`));

  await writeFile(file, sha1s.slice(15_000).join('\n'));
  const counts = {
    size: COUNT - 15_000,
    added: 0,
    removed: 15_000,
    listed: COUNT - 15_000,
    duplicates: 0,
    badLines: 0,
  };
  const second = await admission(slave, 'import', file, '--replace');
  assert.deepEqual(second.events, [{ event: 'imported', list: 'allow', mode: 'open', ...counts }]);

  await writeFile(file, `${sha1s[0]}\n<html>`);
  const refused = await admission(slave, 'import', file, '--replace');
  assert.match(refused.stderr, /With --replace, that could remove contents by mistake, so nothing was changed/);
  assert.equal((await admission(slave, 'mode', 'closed')).code, 2);

  const returned = await cluster.restart(cluster.instances.indexOf(master));
  await cluster.agree();
  assert.equal(await sizeAt(returned), counts.size);
});

test('a full list can replace another, and a longer one changes nothing', async () => {
  await using folder = await temporaryFolder();
  const file = join(folder.path, 'contents.txt');
  await using tracker = await startSwarmkeeper();
  const imported = async (count: number, ...args: string[]) => {
    await writeFile(file, randomSha1s(count).join('\n'));
    return await admission(tracker, 'import', file, ...args);
  };
  assert.equal((await imported(MAX_LISTED - 1)).code, 0);
  assert.match((await imported(2)).stderr, /would have 1048577 info-hashes.*nothing was changed/);
  assert.match((await imported(MAX_LISTED + 1, '--replace')).stderr, /more than 1048576 info-hashes/);
  const [{ added, removed, size }] = (await imported(MAX_LISTED, '--replace')).events;
  assert.deepEqual([added, removed, size], [MAX_LISTED, MAX_LISTED - 1, MAX_LISTED]);
  const oneMore = await new TrackerApi(tracker).request('POST', '/api/v1/admission/allow', { sha1s: randomSha1s(1) });
  assert.equal(oneMore.status, 409);
});

test('no instance of a new cluster serves a content before the allow-list of one of them is in force', async () => {
  await using folder = await temporaryFolder();
  await using instances = new AsyncDisposableStack();
  const file = join(folder.path, 'allowed.txt');
  const [unlisted, ...listed] = randomSha1s(COUNT);
  await writeFile(file, listed.join('\n'));
  const state = join(folder.path, 'state');
  await writeFile(state, `${listed[1]}:29000000:5\n`);
  const network = testNetwork();
  const ports = freePorts(3);
  const started = ports.map(async (port, number) => {
    const args = [
      '--port',
      String(port),
      '--expect',
      '3',
      '--name',
      `i${number}`,
      ...(number === 0 ? ['--allow-list', file, '--opentracker-state', state] : []),
    ];
    return instances.use(await startSwarmkeeper({ network, args }));
  });
  const firstReplies = ports.map(async (port) => {
    for (const end = performance.now() + 60_000; performance.now() < end;) {
      const reply = await httpAnnounce(port, announceQuery(parseInfoHash(unlisted), 1)).then(() => 'served', String);
      if (/served|does not serve/.test(reply)) return reply;
    }
  });
  await Promise.allSettled(started);
  const [, other] = await Promise.all(started);
  for (const reply of await Promise.all(firstReplies)) assert.match(String(reply), /does not serve/);
  const blocked = await admission(other, 'remove', listed[0]);
  assert.match(blocked.stderr, /i0 replaces the allow-list with .*allowed\.txt/);
});

test(`beside ${LAST_RELEASE.version}, a change either takes effect or is refused`, async () => {
  await using folder = await temporaryFolder();
  const file = join(folder.path, 'contents.txt');
  const network = testNetwork();
  await using old = await startSwarmkeeper({
    network,
    program: await programOf(LAST_RELEASE),
    args: ['--name', 'old'],
  });
  await using upgraded = await startSwarmkeeper({ network, args: ['--name', 'new', '--expect', '2'] });
  const sha1s = randomSha1s(6_000).sort();
  await writeFile(file, sha1s.slice(0, 3).join('\n'));
  await waitFor(
    'the instance to join',
    async () => (await new TrackerApi(upgraded).request('GET', '/readyz')).status === 200,
  );
  assert.match((await admission(old, 'unblock', sha1s[0])).stderr, /this instance is not upgraded yet/);
  assert.equal((await admission(upgraded, 'block', sha1s[0])).code, 0);
  assert.equal((await new TrackerApi(old).admission('deny')).mode, 'deny');
  assert.equal((await admission(upgraded, 'import', file, '--list', 'deny')).code, 0);
  await writeFile(file, sha1s.join('\n'));
  assert.match((await admission(upgraded, 'import', file, '--list', 'deny')).stderr, /upgrade every instance/);
  assert.match((await admission(upgraded, 'block', '192.0.2.0/24')).stderr, /upgrade every instance/);
  await using follower = await startSwarmkeeper({
    network,
    args: ['--name', 'follower', '--expect', '2', '--allow-list', file],
  });
  await waitFor('the followed list', async () => (await new TrackerApi(follower).admissionSummary()).mode === 'allow');
  assert.equal(await sizeAt(follower), sha1s.length);
  assert.match((await admission(follower, 'block', sha1s[9])).stderr, /upgrade every instance/);
  assert.deepEqual((await new TrackerApi(old).admission('deny')).sha1s, sha1s.slice(0, 3));
});
