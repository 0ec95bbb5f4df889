import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { appendFileSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Download } from '../../peer/swarm/download.ts';
import { countInstances } from '../../runtime/testing/count-instances.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { HOST, Room } from './testing/room.ts';

const VERSIONS = 8;

test('the padding of later versions neither shows nor travels, and earlier versions leave the memory', async (t) => {
  const room = new Room(t);
  const [publisher, follower, late] = await Promise.all(
    ['publisher', 'follower', 'late'].map((name) => room.open(name)),
  );
  const lesson = room.path('lesson');
  mkdirSync(lesson);
  writeFileSync(join(lesson, 'a-note'), randomBytes(20_000));
  writeFileSync(join(lesson, 'video'), randomBytes(2_000_000));
  const { sha1 } = await publisher.share(lesson, { watch: true });
  const peers = [{ host: HOST, port: publisher.port }];
  await (await follower.get(sha1, { peers, follow: true })).completed();
  for (let version = 2; version <= VERSIONS; version++) {
    appendFileSync(join(lesson, 'a-note'), 'x');
    await waitFor(`version ${version}`, async () => (await follower.status(sha1)).following?.version === version);
  }
  // No tracker answers here, so each announce has waited for one. Each peer may keep only its last version.
  await waitFor('earlier versions to be freed', async () => (await countInstances(Download)) === 2);

  const size = 2_020_000 + VERSIONS - 1;
  const last = await publisher.status(sha1);
  const fetched = await (await late.get(last.sha1, { peers })).completed();
  for (const status of [last, await follower.status(sha1), fetched]) {
    assert.deepEqual([status.size, status.bytesDone, status.bytesLeft], [size, size, 0]);
  }
  assert.equal(fetched.downloaded, size);
  for (const name of ['follower', 'late']) {
    assert.deepEqual(readdirSync(room.path(name, 'lesson')).sort(), ['a-note', 'video']);
    assert.deepEqual(readFileSync(room.path(name, 'lesson', 'a-note')), readFileSync(join(lesson, 'a-note')));
  }

  // The same files without padding are no later version.
  await publisher.share(lesson, { isPrivate: true });
  assert.equal((await publisher.status(last.sha1)).state, 'seeding');
});
