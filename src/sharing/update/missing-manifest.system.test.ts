import assert from 'node:assert/strict';
import { chmodSync, existsSync, statSync, symlinkSync } from 'node:fs';
import { type TestContext, test } from 'node:test';
import { ManifestExchange } from '../../peer/swarm/blobs/manifest-exchange.ts';
import { ManifestWait } from '../../peer/swarm/blobs/manifest-wait.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import type { PeerControl } from '../base/peer-control.ts';
import { Room } from '../items/testing/room.ts';

/** No peer sends a manifest, and the waits for one are over, until the returned function is called. */
function withholdManifests(t: TestContext): () => void {
  const { blob } = ManifestExchange.prototype;
  t.mock.method(ManifestExchange.prototype, 'blob', function (this: ManifestExchange, hash: string) {
    return hash === this.hash ? undefined : blob.call(this, hash);
  });
  for (const wait of ['holdsRequests', 'holdsDone'] as const) t.mock.method(ManifestWait.prototype, wait, () => false);
  return () => t.mock.restoreAll();
}

/** Waits until a follower has a problem, or claims this version. */
function outcomeAt(peer: PeerControl, version: number): Promise<string> {
  return waitFor(`the outcome of version ${version}`, async () => {
    const [{ following }] = await peer.list();
    return following?.problem?.code ?? (following?.version === version ? following.state : undefined);
  });
}

test('a signed version is not switched in without its manifest, which has the modes', async (t) => {
  const room = new Room(t);
  await room.write('lesson/task', 'one');
  const [teacher, pupil] = await Promise.all([room.open('teacher'), room.open('pupil')]);
  await teacher.share(room.path('lesson'));
  await (await pupil.get('lesson', { follow: true })).completed();
  await room.has(pupil, 1);
  const release = withholdManifests(t);
  await room.write('lesson/secret', 'private');
  chmodSync(room.path('lesson/secret'), 0o600);
  await teacher.share(room.path('lesson'));
  assert.equal(await outcomeAt(pupil, 2), 'NO_MANIFEST');
  assert.ok(!existsSync(room.path('pupil/lesson/secret')));
  release();
  await room.has(pupil, 2);
  assert.equal(statSync(room.path('pupil/lesson/secret')).mode & 0o777, 0o600);
});

test('a follower whose first download lacks the manifest says so, and gets it later', async (t) => {
  const room = new Room(t);
  await room.write('lesson/task', 'one');
  symlinkSync('task', room.path('lesson/link'));
  const [teacher, pupil] = await Promise.all([room.open('teacher'), room.open('pupil')]);
  await teacher.share(room.path('lesson'));
  const release = withholdManifests(t);
  await pupil.get('lesson', { follow: true });
  assert.equal(await outcomeAt(pupil, 1), 'NO_MANIFEST');
  release();
  await room.has(pupil, 1);
  assert.equal(await room.read('pupil/lesson/link'), 'one');
});
