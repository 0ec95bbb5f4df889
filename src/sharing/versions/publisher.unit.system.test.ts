import assert from 'node:assert/strict';
import { chmodSync, copyFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import type { Peer } from '../items/peer.ts';
import { PATH_KEYS_FILE } from './signing/path-keys.ts';
import { VERSIONS_FOLDER } from './signing/version-counter.ts';
import { follow, testUsers } from './testing/test-users.ts';

const at = ({ port }: Peer) => [{ host: '127.0.0.1', port }];

test('all peers of a user count together, a changed mode counts too, and a restart keeps the version', async (t) => {
  const teacher = testUsers(t)();
  const [command, lasting] = [await teacher.open(), await teacher.open({ remembers: true })];
  const first = await teacher.share(command, 'one');
  assert.deepEqual([first.number, await teacher.share(lasting)], [1, first]);
  const second = await teacher.share(lasting, 'two');
  chmodSync(join(teacher.lesson, 'task.txt'), 0o400);
  const third = await teacher.share(lasting);
  assert.deepEqual([second.number, third.number, third.sha1, third.key], [2, 3, second.sha1, first.key]);
  await lasting.close();
  const again = await teacher.open({ remembers: true });
  assert.deepEqual(
    again.contents.all.map(({ version }) => version),
    [third],
  );
  // The command still runs with the first version.
  const { following, received } = follow(await testUsers(t)().open(), first, at(command));
  await waitFor('the last version', () => received.length > 0 && !following.swarm.hasPublisher);
  assert.deepEqual(received, [third]);
});

test('a download learns its version before it is done, keeps it, and passes it on', async (t) => {
  const user = testUsers(t, { localDiscovery: false });
  const [teacher, first, second] = [user(), user(), user()];
  const publisher = await teacher.open();
  const version = await teacher.share(publisher, 'one');
  const before = await first.open({ remembers: true });
  assert.deepEqual((await first.get(before, version.sha1, { peers: at(publisher) })).version, version);
  await Promise.all([publisher.close(), before.close()]);

  const command = await first.open({ dataFolder: join(first.home, 'peer') });
  assert.deepEqual(await command.contents.versionOf(version.sha1), { version, versionDispute: undefined });
  await first.get(command, version.sha1);
  const copy = await second.get(await second.open(), version.sha1, { peers: at(command) });
  assert.deepEqual([copy.version, copy.download?.manifest.hash], [version, version.manifest]);
});

test('if two users share the same files, a download is disputed until its user names a key', async (t) => {
  const user = testUsers(t, { localDiscovery: false });
  const [teacher, stranger, student] = [user(), user(), user()];
  const sharers = [await teacher.open(), await stranger.open()];
  const versions = [await teacher.share(sharers[0], 'one'), await stranger.share(sharers[1], 'one')];
  const peer = await student.open();
  const content = await student.get(peer, versions[0].sha1, { claimed: versions, peers: sharers.flatMap(at) });
  assert.match(content.versionDispute ?? '', /two publishers have signed/);
  await student.get(peer, content.sha1, { publisher: '0'.repeat(64) });
  assert.ok(content.version && content.versionDispute, 'an unknown key changes nothing');
  const other = versions.find(({ key }) => key !== content.version?.key)!;
  await student.get(peer, content.sha1, { publisher: other.key, peers: sharers.flatMap(at) });
  assert.deepEqual([content.version, content.versionDispute], [other, undefined]);
});

test('private and sent contents have keys of their own, and leave the public number alone', async (t) => {
  const teacher = testUsers(t)();
  const peer = await teacher.open();
  const first = await teacher.share(peer, 'one');
  teacher.write('secret');
  const hidden = [
    await peer.paths.share(teacher.lesson, { isPrivate: true }),
    await peer.paths.share(teacher.lesson, { sentBy: 'pc' }),
  ];
  assert.equal(new Set([first, ...hidden.map(({ version }) => version!)].map(({ key }) => key)).size, 3);
  for (const { version } of hidden)
    assert.deepEqual([version?.number, version?.isPrivate, peer.versions.isPublishing(version!)], [1, true, false]);
  assert.equal((await teacher.share(peer, 'two')).number, 2);
});

test('without a tracker, a follower finds a plain share that starts later, and gets each version', async (t) => {
  const user = testUsers(t);
  const teacher = user();
  const monday = await teacher.open();
  const first = await teacher.share(monday, 'one');
  const { received } = follow(await user().open(), first);
  await waitFor('its report', () => monday.versions.machines(first.key).length === 1);
  await monday.close();
  const tuesday = await teacher.open();
  const second = await teacher.share(tuesday, 'two');
  await waitFor('the second version', () => received.length === 1);
  const rolledBack = await teacher.share(tuesday, 'one');
  await waitFor('the third version', () => received.length === 2);
  assert.deepEqual([received, rolledBack.number, rolledBack.sha1], [[second, rolledBack], 3, first.sha1]);
});

test('a follower reaches a publisher that accepts only encrypted connections', async (t) => {
  const user = testUsers(t, { localDiscovery: false });
  const teacher = user();
  const publisher = await teacher.open({ encryption: 'require' });
  const { following } = follow(await user().open(), await teacher.share(publisher, 'one'), at(publisher));
  await waitFor('the publisher', () => following.swarm.hasPublisher);
});

test('a publisher that has lost its counter continues above what its followers have', async (t) => {
  const user = testUsers(t, { localDiscovery: false });
  const teacher = user();
  const before = await teacher.open();
  await teacher.share(before, 'one');
  const second = await teacher.share(before, 'two');
  await before.close();
  rmSync(join(teacher.home, VERSIONS_FOLDER), { recursive: true });
  const after = await teacher.open();
  const { number, sha1 } = await teacher.share(after, 'three');
  const { received } = follow(await user().open(), second, at(after));
  await waitFor('the new version', () => received.length > 0);
  assert.deepEqual(
    [number, received[0].number, received[0].sha1, after.contents.get(sha1)?.version],
    [1, 3, sha1, received[0]],
  );
});

test('two copies of one machine stop outdoing each other, and say so', async (t) => {
  const user = testUsers(t, { localDiscovery: false });
  const [teacher, clone] = [user(), user()];
  const one = await teacher.open();
  const first = await teacher.share(one, 'one');
  copyFileSync(join(teacher.home, PATH_KEYS_FILE), join(clone.home, PATH_KEYS_FILE));
  const other = await clone.open();
  await teacher.share(other, 'other');
  const warnings: string[] = [];
  for (const peer of [one, other]) peer.on((event) => event.type === 'outdone' && warnings.push(event.message));
  follow(await user().open(), first, [...at(one), ...at(other)]);
  await waitFor('the warning', () => warnings.length > 0);
  assert.match(warnings[0], /another machine publishes .*lesson with the same key/);
});
