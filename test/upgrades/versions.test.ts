import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { findWanted } from '../../src/peer/content/wanted-content.ts';
import { follow, testUsers } from '../../src/peer/paths/versions/testing/test-users.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { SWARMKEEPER, SwarmkeeperProcess, startSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { programOf, releaseOf } from './releases.ts';

const HOUR_MS = 60 * 60 * 1_000;
/** The first release whose trackers replace older versions. */
const FIRST = releaseOf('0.2.0');

/** Starts a tracker, and returns users whose peers know only its address. */
async function network(t: TestContext, age: 'old' | 'new') {
  const tracker = await startSwarmkeeper({ program: age === 'old' ? await programOf(FIRST) : SWARMKEEPER });
  const instances = [{ host: '127.0.0.1', port: tracker.clientPort }];
  const user = testUsers(t, { localDiscovery: false, cluster: { group: tracker.network.group, instances } });
  const api = new TrackerApi(tracker);
  const lists = (sha1: string) =>
    waitFor(`only ${sha1} to be listed`, async () => {
      const seeded = (await api.contents()).filter(({ name, seeders }) => name === 'lesson' && seeders > 0);
      return isDeepStrictEqual(
        seeded.map((each) => each.sha1),
        [sha1],
      );
    });
  return { tracker, api, user, lists, [Symbol.asyncDispose]: () => tracker[Symbol.asyncDispose]() };
}

for (const age of ['old', 'new'] as const) {
  test(`no clock decides which version the ${age} tracker lists, and followers meet the publisher there`, async (t) => {
    await using lan = await network(t, age);
    const { now } = Date;
    let aheadMs = 0;
    Date.now = () => now() + aheadMs;
    t.after(() => {
      Date.now = now;
    });
    const reader = lan.user();
    const peers = [await reader.open()];

    // Each version has a peer of its own, which stays its seeder.
    const share = async (teacher: typeof reader, text: string, hoursAhead: number) => {
      const peer = await teacher.open();
      peers.push(peer);
      aheadMs = hoursAhead * HOUR_MS;
      const version = await teacher.share(peer, text);
      aheadMs = 0;
      await lan.lists(version.sha1);
      return version;
    };

    const upgraded = lan.user();
    upgraded.write('by the old release');
    const fastClock = join(upgraded.home, 'fast-clock.cjs');
    writeFileSync(fastClock, `const { now } = Date; Date.now = () => now() + ${2 * HOUR_MS};`);
    const args = ['--tracker', `127.0.0.1:${lan.tracker.clientPort}`, '--host', '127.0.0.1', '--no-local-discovery'];
    await using old = new SwarmkeeperProcess(['share', upgraded.lesson, ...args, '--data', upgraded.home, '--json'], {
      program: await programOf(FIRST),
      env: { ...process.env, NODE_OPTIONS: `--require ${fastClock}` },
    });
    await lan.lists(String((await old.until('it seeds', () => old.jsonLines.find(({ sha1 }) => sha1))).sha1));
    const first = await share(upgraded, 'one', 0);
    await share(upgraded, 'two', 10_000);
    await share(upgraded, 'three', -10_000);
    const rolledBack = await share(upgraded, 'one', 0);
    assert.deepEqual([rolledBack.number, rolledBack.sha1], [4, first.sha1]);
    assert.equal(
      (await findWanted('lesson', peers[0].discovery.directory)).listedKey,
      age === 'new' ? first.key : undefined,
    );

    const { heard } = follow(peers[0], first);
    await waitFor('the report of the follower', () => peers.at(-1)!.versions.machines(first.key).length > 0);
    assert.deepEqual(heard.at(-1), rolledBack);
    if (age === 'new')
      assert.deepEqual(
        (await lan.api.contents()).map(({ name }) => name),
        ['lesson'],
      );
    old.kill('SIGINT');
    await Promise.all([old.ended(), ...peers.splice(0).map((peer) => peer.close())]);

    // Trackers ignore the epoch of a place that began with such a clock.
    const beginner = lan.user();
    await share(beginner, 'a year ahead', 10_000);
    await share(beginner, 'corrected', 0);
    await Promise.all(peers.map((peer) => peer.close()));
  });
}
