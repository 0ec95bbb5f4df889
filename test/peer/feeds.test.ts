// `get --feed` against real trackers.

import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { describe, test } from 'node:test';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { PeerDaemon } from '../browser/peer-daemon.ts';
import { startCluster } from '../harness/start-cluster.ts';
import { runSwarmkeeper, type SwarmkeeperInstance, startSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { Stage } from './stage.ts';

/** Only the trackers in the torrents can bring the peers together. */
const WITHOUT_MULTICAST = '--no-local-discovery';

/** Publishes a new file, and seeds it with the torrent that the tracker serves. Returns its sha1. */
async function publish(stage: Stage, instance: SwarmkeeperInstance, name: string): Promise<string> {
  await stage.write(`origin/${name}`, 100_000);
  const { process, shared } = await stage.share(stage.path('origin', name));
  const [{ sha1, torrent }] = shared;
  const request = { method: 'POST', headers: { 'content-type': 'application/x-bittorrent' } };
  const reply = await new TrackerApi(instance).fetch('/api/v1/torrents', { ...request, body: await readFile(torrent) });
  assert.ok(reply.ok, await reply.text());
  await process[Symbol.asyncDispose]();
  const seeder = stage.run('get', `${instance.url}/torrents/${sha1}.torrent`, '-o', stage.path('origin'));
  await seeder.until('it seeds', () => seeder.jsonLines.find(({ event }) => event === 'done'));
  return sha1;
}

describe('get --feed', { concurrency: 2 }, () => {
  test('the background peer gets a release from another instance, after a restart without the first', async (t) => {
    await using cluster = await startCluster();
    const stage = await Stage.open(t);
    const [named] = await cluster.slaves();
    const feed = `${named.url}/torrents/feed.xml`;
    const data = ['--data', stage.path('seeder')];
    const run = (...args: string[]) => runSwarmkeeper([...args, ...data]);
    const follow = (url: string) => run('get', '--feed', url, '-o', stage.path('seeds'), '--background');
    const first = await PeerDaemon.start(stage, 'seeder', WITHOUT_MULTICAST);

    const page = await follow(`${named.url}/torrents/?passkey=secret`);
    assert.equal(page.code, 1);
    assert.match(page.stderr, /\/torrents\/ cannot be read: it sends a web page/);
    const followed = await follow(`${feed}?passkey=secret`);
    assert.equal(followed.code, 0, followed.stderr);
    await first.process[Symbol.asyncDispose]();
    await named.stop('SIGKILL');

    const second = await PeerDaemon.start(stage, 'seeder', WITHOUT_MULTICAST);
    await publish(stage, await cluster.master(), 'release.iso');
    await waitFor('the release', async () => (await second.contents())[0]?.state === 'seeding');
    await stage.assertSame('origin', 'seeds');

    assert.match((await run('pause', feed)).stdout, /feed\.xml {2}paused/);
    const { stdout } = await run('list');
    assert.match(stdout, /feed\.xml\s+paused +1 /);
    assert.doesNotMatch(stdout + followed.stdout + page.stderr, /secret/);
    assert.equal((await run('remove', `${feed}?passkey=secret`)).code, 0);
    assert.doesNotMatch((await run('list', '--json')).stdout, /"feed"/);
    await stage.assertSame('origin', 'seeds');
  });

  test('in the foreground it prints each release, removes a retired one, and ends at Ctrl-C', async (t) => {
    await using tracker = await startSwarmkeeper();
    const stage = await Stage.open(t);
    const api = new TrackerApi(tracker);
    await api.ready();
    const sha1 = await publish(stage, tracker, 'release.iso');
    const feed = ['--feed', `${tracker.url}/torrents/feed.xml`, '--remove-retired'];
    const get = stage.run('get', ...feed, '-o', stage.path('seeds'), WITHOUT_MULTICAST);
    const said = (name: string) => get.until(name, () => get.jsonLines.find(({ event }) => event === name));
    assert.equal((await said('done')).sha1, sha1);
    await stage.assertSame('origin', 'seeds');

    assert.ok((await api.fetch(`/api/v1/torrents/${sha1}`, { method: 'DELETE' })).ok);
    assert.equal((await said('feed-retired')).isRemoved, true);
    assert.ok(!existsSync(stage.path('seeds/release.iso')));
    get.kill('SIGINT');
    assert.equal((await get.ended()).code, 0);
  });
});
