import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { type TestContext, test } from 'node:test';
import { hasBatchedCalls } from '../../net/platform.ts';
import { HurriedClock } from '../../peer/discovery/testing/hurried-clock.ts';
import { PlacedContent } from '../../peer/store/placed-content.ts';
import { CachedFiles } from '../../peer/store/reading/cached-files.ts';
import { Reading } from '../../peer/store/reading/reading.ts';
import { Download } from '../../peer/swarm/download.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { VersionedPath } from '../entries/versioned-path.ts';
import { Room } from '../items/testing/room.ts';
import { FileIndex } from './file-index.ts';
import { FollowedFiles } from './followed-files.ts';

const NAMES = ['task', 'notes', 'sub/deep/sheet', 'marks.db', 'marks.db-wal'];
const SPEED = 3;

/** A follower that has scanned version 1, and from then on finds changes only by events. */
async function following(t: TestContext) {
  const room = new Room(t);
  for (const name of NAMES) await room.write(`lesson/${name}`, name);
  await room.write('lesson/empty', new Uint8Array(0));
  const teacher = await room.open('teacher');
  const pupil = await room.open('pupil', 'everything', { clock: new HurriedClock(SPEED) });
  // A folder of this size is not scanned again for hours.
  t.mock.getter(FileIndex.prototype, 'count', () => 1_000_000);
  const check = t.mock.method(FollowedFiles.prototype, 'check');
  await teacher.share(room.path('lesson'), { watch: true });
  const { sha1 } = await (await pupil.get('lesson', { follow: true })).completed();
  await (await waitFor('the first scan', () => check.mock.calls[0])).result;
  const update = t.mock.method(VersionedPath.prototype, 'update');
  return {
    room,
    pupil,
    at: (name: string) => room.path(`pupil/lesson/${name}`),
    /** `trustsRecords` of each update so far. */
    trusted: () => update.mock.calls.map((call) => call.arguments[1]?.trustsRecords),
    modified: (count: number) =>
      waitFor(`${count} modified files`, async () => {
        const status = await pupil.status(sha1);
        return status.state === 'seeding' && status.taken?.count === count ? status : undefined;
      }),
  };
}

test('restores deleted files, empty files and folders, and watches the restored folders', async (t) => {
  const { room, pupil, at, trusted } = await following(t);
  const deletions: [string, () => void][] = [
    ['task', () => rmSync(at('task'))],
    ['empty', () => rmSync(at('empty'))],
    ['sub/deep/sheet', () => renameSync(at('sub'), room.path('moved'))],
    ['sub/deep/sheet', () => rmSync(at('sub/deep/sheet'))],
    ['notes', () => renameSync(at(''), room.path('all'))],
    ['notes', () => rmSync(at('notes'))],
  ];
  for (const [name, remove] of deletions) {
    remove();
    await waitFor(name, () => existsSync(at(name)));
    assert.equal((await room.has(pupil, 1)).following?.problem, null);
  }
  assert.deepEqual(new Set(trusted()), new Set([false]), 'a repair checks all files');
});

test('lets updates trust its records, mistakes no switch for an edit, and watches their new folders', async (t) => {
  const { room, pupil, at, trusted, modified } = await following(t);
  const problems = new Set<string | undefined>();
  pupil.on((event) => event.type === 'following' && problems.add(event.content.following?.problem?.code));
  await room.write('lesson/task', 'two');
  await room.has(pupil, 2);
  await room.write('new/sheet', 'three');
  renameSync(room.path('new'), room.path('lesson/new'));
  await room.has(pupil, 3);
  await room.write('lesson/task', 'four');
  await room.has(pupil, 4);
  assert.deepEqual([trusted(), problems], [[true, true, true], new Set([undefined])]);
  writeFileSync(at('new/sheet'), 'own');
  assert.equal((await modified(1)).following?.problem?.code, 'EDITED');
});

test('answers a read that meets the switch without the reading thread', { skip: !hasBatchedCalls }, async (t) => {
  const { room, pupil, at } = await following(t);
  await CachedFiles.makeReady();
  const states = t.mock.method(Download.prototype, 'followState');
  const slowRead = t.mock.method(Reading.prototype, 'read');
  const into = new Uint8Array(new SharedArrayBuffer(8));
  let reading: Promise<void> | undefined;
  const { takeOver } = PlacedContent.prototype;
  t.mock.method(
    PlacedContent.prototype,
    'takeOver',
    function (this: PlacedContent, ...what: Parameters<typeof takeOver>) {
      const downloads = states.mock.calls.map((call) => call.this as Download);
      const download = downloads.find(({ sha1, isShared }) => sha1 === what[0].sha1 && !isShared)!;
      const { offset } = [...download.info.files].find(({ path }) => path.at(-1) === 'task')!;
      reading = download.read(offset, into);
      return takeOver.apply(this, what);
    },
  );
  await room.write('lesson/task', randomBytes(into.length));
  await room.has(pupil, 2);
  await reading;
  assert.deepEqual(Buffer.from(into), readFileSync(at('task')));
  assert.ok(!slowRead.mock.calls.some((call) => call.arguments[2] === into));
});

test('reports an edit that is made during an update', async (t) => {
  const { room, pupil, at, modified } = await following(t);
  const forget = pupil.on((event) => {
    if (event.type !== 'following' || event.content.following?.newest !== 2) return;
    forget();
    writeFileSync(at('sub/deep/sheet'), 'own');
  });
  await room.write('lesson/task', 'two');
  await room.has(pupil, 2);
  assert.deepEqual((await modified(1)).taken?.files, [{ path: at('sub/deep/sheet'), why: 'edited' }]);
});

test('leaves the deleted companion of an edited database alone, and restores that of an untouched one', async (t) => {
  const { room, pupil, at, trusted, modified } = await following(t);
  rmSync(at('marks.db-wal'));
  await waitFor('the companion', () => existsSync(at('marks.db-wal')));
  await room.has(pupil, 1);
  writeFileSync(at('marks.db'), 'own');
  rmSync(at('marks.db-wal'));
  const { following: status } = await modified(2);
  // A follower that is about to repair is `updating`.
  assert.deepEqual([status?.state, status?.problem?.code, trusted().length], ['current', 'EDITED', 1]);
});
