import assert from 'node:assert/strict';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { repeated } from '../../src/cli/tracker-client/repeated.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { Stage } from '../faults/stage.ts';
import { announceQuery } from '../harness/http-tracker.ts';
import { runSwarmkeeper, startSwarmkeeper, temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { testNetwork } from '../harness/test-network.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { newInfoHash } from '../harness/udp-client.ts';
import { type Instance, Site } from './site.ts';
import { SteadyClient } from './steady-client.ts';

const KEY = 'c0ffee'.repeat(5);
const ANSWERED = /^200 d8:complete/;
const PRIVATE = /this tracker is private/;
const infoHash = newInfoHash();

async function announce(instance: Instance, path: string, fields = {}): Promise<string> {
  const query = announceQuery(infoHash, 7, { peer_id: 'p'.repeat(20), ...fields });
  const { status, body } = await new TrackerApi(instance).request('GET', `${path}?${query}`);
  return `${status} ${body.toString('latin1')}`;
}

test('an instance with --private makes an open cluster private, and nothing makes it open again by accident', async (t) => {
  await using folder = await temporaryFolder();
  const path = (name: string) => join(folder.path, name);
  const network = testNetwork();
  const first = { network, dataDir: path('first') };
  const site = new Site();
  const upload = (instance: Instance, uploaded: number) => announce(instance, `/${KEY}/announce`, { uploaded });
  await using open = await startSwarmkeeper(first);
  assert.match(await announce(open, '/announce', { left: 0 }), ANSWERED);
  await using strict = await startSwarmkeeper({
    network,
    args: ['--private', '--expect', '3', '--log-level', 'trace'],
  });

  await waitFor('a private cluster', async () => PRIVATE.test(await announce(open, '/announce')));
  assert.equal((await open.stop()).code, 0);
  await using restarted = await startSwarmkeeper(first);
  const tracker = ['--tracker', `127.0.0.1:${restarted.clientPort}`];

  await t.test('the restarted instance is private without the option, and has its peers', async () => {
    await waitFor('a private cluster', async () => PRIVATE.test(await announce(strict, '/announce')));
    assert.match(await announce(restarted, '/announce'), PRIVATE);
    assert.ok(await new TrackerApi(restarted).content(infoHash));
  });

  await t.test('imported passkeys work, and appear in no file, log or metric', async () => {
    await writeFile(path('keys.csv'), `Our users\r\nid,passkey\r\n"17","${KEY}"\r\n18\t${'d'.repeat(32)}\r\n19,\r\n`);
    const { code, stdout, stderr } = await runSwarmkeeper(['users', 'import', path('keys.csv'), ...tracker]);
    const how = 'The IDs are from the column "id", the passkeys from "passkey".\nSkipped the title on line 1.\n';
    assert.deepEqual([code, stdout], [1, `Imported 2 users.\n${how}`]);
    assert.match(stderr, /on line 5; everything else was imported/);
    for (const uploaded of [0, 100]) assert.match(await upload(strict, uploaded), ANSWERED);
    await new TrackerApi(strict).request('POST', `/${KEY}/announce`, {});
    await site.follow(strict);
    const files = (await readdir(strict.dataDir)).filter((name) => name.includes('.db'));
    const texts = await Promise.all(files.map((name) => readFile(join(strict.dataDir, name), 'latin1')));
    const metrics = (await new TrackerApi(strict).request('GET', '/metrics')).body.toString();
    for (const text of [...texts, metrics, strict.process.stderr]) assert.ok(!text.includes(KEY));
  });

  await t.test(
    'a restored cluster is private, continues the totals, counts later clients from zero, and refuses old cursors',
    async () => {
      assert.equal((await runSwarmkeeper(['backup', path('backup'), ...tracker])).code, 0);
      const later = new SteadyClient('d'.repeat(32), infoHash);
      await later.announce([restarted]);
      await later.announce([restarted]);
      assert.equal((await runSwarmkeeper(['restore', path('backup'), '--data', path('restored')])).code, 0);
      await using restored = await startSwarmkeeper({ dataDir: path('restored') });
      assert.match(await announce(restored, '/announce'), PRIVATE);
      assert.match(await upload(restored, 150), ANSWERED);
      await assert.rejects(site.follow(restored), { code: 'FOREIGN_CURSOR' });
      assert.equal((await site.user(restored, '17')).uploaded, 150);
      await later.announce([restored]);
      const { uploaded, downloaded } = await site.user(restored, '18');
      assert.deepEqual([uploaded, downloaded], [later.report.uploaded, later.report.downloaded]);
    },
  );
});

test('seeding time continues while the whole cluster is down', async () => {
  const DOWN_MS = 4_000;
  await using stage = await Stage.open({ args: ['--private'] });
  await stage.begin();
  const members = stage.alive;
  const site = new Site();
  await site.change(members[0], 'users', { users: [{ id: 'ann', passkey: KEY }] });
  await waitFor('a private cluster', async () => PRIVATE.test(await announce(members[0], '/announce')));
  const seeder = new SteadyClient(KEY, infoHash, { left: 0 });
  /** Returns the earliest and the latest second at which the master can have seen the announce. */
  const timedAnnounce = async () => {
    const sentAt = Date.now() / 1_000;
    await seeder.announce(members);
    return [sentAt, Date.now() / 1_000];
  };

  const first = await timedAnnounce();
  await Promise.all(members.map((member) => member.kill()));
  await pause(DOWN_MS);
  await Promise.all(members.map((member) => member.start()));
  const last = await timedAnnounce();
  // The tracker rounds its clocks to seconds.
  const least = last[0] - first[1] - 1;
  const most = last[1] - first[0] + 1;
  const users = await Promise.all(members.map((member) => repeated(() => site.user(member, 'ann'))));
  const [{ seedingSeconds }] = users;
  assert.ok(seedingSeconds >= least && seedingSeconds <= most, `${seedingSeconds} s are not from ${least} to ${most}`);
  for (const user of users) assert.equal(user.seedingSeconds, seedingSeconds);
});
