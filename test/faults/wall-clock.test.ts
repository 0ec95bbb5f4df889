import assert from 'node:assert/strict';
import { test } from 'node:test';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { announceContents } from '../harness/announce-contents.ts';
import { startCluster } from '../harness/start-cluster.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { newInfoHash } from '../harness/udp-client.ts';
import { type StageMember, underLoad } from './stage.ts';
import { noSteppedClock, steppedClock } from './stepped-clock.ts';

const HOUR_SECONDS = 3_600;
/** Peers expire after twice this interval, so they would all expire if it were measured by the wall clock. */
const INTERVAL_SECONDS = 300;

test('no peer expires when the wall clock jumps an hour ahead on the master and an hour back on a slave', {
  skip: noSteppedClock(),
}, async (t) => {
  const clocks = new Map([
    ['a', await steppedClock(t)],
    ['b', await steppedClock(t)],
    ['c', await steppedClock(t)],
  ]);
  const members = Object.fromEntries([...clocks].map(([name, { env }]) => [name, { env }]));
  await underLoad(t, { args: ['--interval', String(INTERVAL_SECONDS)], members }, async (stage) => {
    const master = await stage.master();
    const slave = await stage.slave();
    clocks.get(master.name)!.step(HOUR_SECONDS);
    clocks.get(slave.name)!.step(-HOUR_SECONDS);
    // Instances report times by their own clocks, so this shows that the clocks were changed.
    const aheadMs = async ({ api }: StageMember) => (await stage.load.latestAnnounce(api)) - Date.now();
    await waitFor('the master to be ahead', async () => (await aheadMs(master)) > (HOUR_SECONDS * 1_000) / 2);
    await waitFor('the slave to be behind', async () => (await aheadMs(slave)) < (-HOUR_SECONDS * 1_000) / 2);
    await stage.serves();
    clocks.get(master.name)!.step(-HOUR_SECONDS);
    await stage.serves();
    for (const { api } of stage.alive) assert.equal(await api.metric('peers_expired_total'), 0);
    // Fail over while the clocks of the two are two hours apart.
    clocks.get(slave.name)!.step(HOUR_SECONDS);
    await master.kill();
    await stage.serves();
    await master.start();
    await stage.voters(3);
    for (const { api } of stage.alive) assert.equal(await api.metric('peers_expired_total'), 0);
  });
});

test('all instances show the same dates, also after a restart, and after the whole cluster has stood still for an hour', {
  skip: noSteppedClock(),
}, async (t) => {
  const clock = await steppedClock(t);
  await using cluster = await startCluster({ env: clock.env });
  const share = async (): Promise<Uint8Array> => {
    const infoHash = newInfoHash();
    await announceContents((await cluster.waitForMaster()).clientPort, [{ infoHash, name: 'film', size: 1 }]);
    return infoHash;
  };
  const datesOf = async (infoHash: Uint8Array) => {
    await cluster.agree();
    const all = [];
    for (const instance of cluster.instances) {
      const api = new TrackerApi(instance);
      const masterSince = await waitFor('the date of the term', async () => (await api.cluster()).masterSince);
      const { sharedAt, peers } = await api.content(infoHash);
      all.push({ masterSince, sharedAt, lastSeen: peers[0].lastSeen });
    }
    for (const dates of all) assert.deepEqual(dates, all[0]);
    return all[0];
  };
  const beganAt = Date.now();
  const early = await share();
  const before = await datesOf(early);
  assert.ok(before.sharedAt > beganAt - 1_500 && before.sharedAt <= Date.now());

  const [slave] = await cluster.slaves();
  await cluster.restart(cluster.instances.indexOf(slave));
  assert.deepEqual(await datesOf(early), before);

  await Promise.all(cluster.instances.map((instance) => instance.stop()));
  clock.step(HOUR_SECONDS);
  await Promise.all(cluster.instances.map((_, i) => cluster.restart(i)));
  const late = await datesOf(await share());
  for (const date of Object.values(late)) assert.ok(date > beganAt + HOUR_SECONDS * 1_000 - 1_500);
  assert.deepEqual(await datesOf(early), { ...before, masterSince: late.masterSince });
});
