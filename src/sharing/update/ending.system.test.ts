import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { encodeVersion } from '../../peer/base/versions/version.ts';
import { ContentList } from '../../peer/content/content-list.ts';
import { DownloadManager } from '../../peer/content/download-manager.ts';
import { PeerContent } from '../../peer/content/peer-content.ts';
import { Discovery } from '../../peer/discovery/discovery.ts';
import { PlacedContent } from '../../peer/store/placed-content.ts';
import { Storage } from '../../peer/store/storage.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { PlacedEntry } from '../entries/entry.ts';
import { VersionedPath } from '../entries/versioned-path.ts';
import { Stage } from './stage/stage.ts';
import { StagedContent } from './stage/staged-content.ts';
import { lessonUsers } from './testing/lesson-users.ts';
import { Updates } from './updates.ts';

const UPDATE = { update: true };
const ENDS = {
  'is superseded': async (student, teacher) => student.get(await teacher.publish({ task: 'three' }), teacher, UPDATE),
  'is removed': (student, _, sha1) => student.peer.remove(sha1),
  'stops with its peer': (student) => student.peer.close(),
};

for (const [what, end] of Object.entries(ENDS)) {
  for (const step of ['claim', 'finish']) {
    test(`an update that ${what} during its ${step} reports no problem`, async (t) => {
      const machine = lessonUsers(t);
      const [teacher, student] = await Promise.all([machine(), machine()]);
      await student.get(await teacher.publish({ task: 'one' }), teacher);
      const sha1 = await teacher.publish({ task: 'two' });
      const problems = problemsOf(t);
      const isHeld = hold(t, step, nextCall(t, Stage.prototype, 'end'));

      await student.start(sha1, teacher, UPDATE);
      await isHeld;
      await end(student, teacher, sha1);
      await student.peer.close();
      assert.deepEqual(problems, []);
    });
  }
}

test('a first download by its sha1 resumes if the peer stops just before its files are opened', async (t) => {
  const machine = lessonUsers(t);
  const [teacher, student] = await Promise.all([machine(), machine()]);
  const sha1 = await teacher.publish({ task: 'one' });
  const stopping = Promise.withResolvers();
  const { record } = VersionedPath.prototype;
  t.mock.method(VersionedPath.prototype, 'record').mock.mockImplementationOnce(function () {
    stopping.resolve(student.restart());
    return record.call(this);
  });
  await student.start(sha1, teacher, UPDATE);
  await stopping.promise;
  assert.deepEqual(student.listed(), [sha1]);
});

const LATER = { 'other bytes': { task: 'three' }, 'only another link': { task: 'two', link: '-> task' } };

for (const [what, entries] of Object.entries(LATER)) {
  for (const atomic of [false, true]) {
    test(`a version with ${what} that comes during ${atomic ? 'an atomic' : 'a'} switch loses nothing of either`, async (t) => {
      const machine = lessonUsers(t);
      const [teacher, student] = await Promise.all([machine(), machine()]);
      const sha1 = await teacher.publish({ task: 'one' });
      await student.get(sha1, teacher, { follow: true, atomic });
      const edited = atomic ? [] : [join(student.lesson, 'task')];
      for (const path of edited) writeFileSync(path, 'mine');
      const problems = problemsOf(t);
      const overtaken = Promise.withResolvers();
      const isHeld = hold(t, 'finish', overtaken.promise);
      const { mock: starts } = t.mock.method(PeerContent.prototype, 'start');
      await teacher.publish({ task: 'two' });
      await isHeld;
      before(t, VersionedPath.prototype, 'update', (_, { version }) => {
        // Any peer may name it to the download first.
        for (const call of starts.calls) call.this.versions.receive(encodeVersion(version));
        overtaken.resolve();
      });

      await teacher.publish(entries);
      const { kept } = await waitFor('the third version', async () => {
        const { following } = await student.peer.status(sha1);
        return following.version === 3 && following;
      });
      assert.deepEqual([problems, kept.map(({ path }) => path)], [[], edited]);
      assert.deepEqual(student.entries(), { ...teacher.entries(), ...(!atomic && { 'task (edited)': 'mine' }) });
    });
  }
}

test('an update that is told of another manifest just before its switch fetches that one', async (t) => {
  const machine = lessonUsers(t);
  const [teacher, student] = await Promise.all([machine(), machine()]);
  const { version } = await student.get(await teacher.publish({ task: 'one' }), teacher);
  const told = Promise.withResolvers();
  const isHeld = hold(t, 'finish', told.promise);
  const { mock: starts } = t.mock.method(PeerContent.prototype, 'start');
  const sha1 = await teacher.publish({ task: 'two' });
  const update = await student.start(sha1, teacher, { ...UPDATE, publisher: version.key });
  await isHeld;
  const [shared, staged] = starts.calls.map((call) => call.this);

  await teacher.publish({ task: 'two', link: '-> task' });
  await teacher.peer.pause(update.sha1);
  // A repeated `send` does this.
  staged.expectVersion(shared.version);
  told.resolve();
  await waitFor('the attempt to end', () => !staged.isSwitching);
  await teacher.peer.resume(update.sha1);
  await update.completed();
  assert.deepEqual(student.entries(), teacher.entries());
});

test('an update leaves nothing of the pieces that the download before it was about to write', async (t) => {
  const machine = lessonUsers(t);
  const [teacher, student] = await Promise.all([machine(), machine()]);
  const arrived = Promise.withResolvers();
  const paused = nextCall(t, PeerContent.prototype, 'setReplaced');
  const callingStore = watchStores(t);
  const { write } = PlacedContent.prototype;
  t.mock.method(PlacedContent.prototype, 'write', async function (...values) {
    const storage = callingStore();
    arrived.resolve();
    await paused;
    await twoAnswers(() => storage.contents());
    return await write.apply(this, values);
  });
  await student.start(await teacher.publish({ 'old/file': 'one' }), teacher);
  await arrived.promise;
  await student.get(await teacher.publish({ task: 'two' }), teacher, UPDATE);
  assert.deepEqual(student.entries(), teacher.entries());
});

test('a pause during a switch lets it finish, and holds across a restart', async (t) => {
  const machine = lessonUsers(t);
  const [teacher, student] = await Promise.all([machine(), machine()]);
  await student.get(await teacher.publish({ task: 'one' }), teacher, { follow: true });
  const problems = problemsOf(t);
  const isHeld = hold(t, 'finish', nextCall(t, PeerContent.prototype, 'pause'));
  const sha1 = await teacher.publish({ task: 'two' });
  await isHeld;
  await student.peer.pause(sha1);
  await student.restart();
  assert.deepEqual(student.entries(), { task: 'two' });
  assert.partialDeepStrictEqual(await student.peer.status(sha1), { state: 'paused', following: { state: 'paused' } });
  await student.peer.resume(sha1);
  await waitFor('the second version', async () => (await student.peer.status(sha1)).following.version === 2);
  assert.deepEqual(problems, []);
});

for (const when of ['during', 'after']) {
  test(`a new follower lists what the former one has renamed, if that was paused ${when} its switch`, async (t) => {
    const machine = lessonUsers(t);
    const [teacher, student] = await Promise.all([machine(), machine()]);
    const { sha1 } = await student.get(await teacher.publish({ task: 'one' }), teacher, { follow: true });
    const edited = join(student.lesson, 'task');
    writeFileSync(edited, 'mine');
    const isHeld = when === 'during' && hold(t, 'finish', nextCall(t, PeerContent.prototype, 'pause'));
    await teacher.publish({ task: 'two' });
    if (isHeld) await isHeld;
    else await waitFor('the second version', async () => (await student.peer.status(sha1)).following.version === 2);
    await student.peer.pause(sha1);

    const { following } = await student.get(await teacher.publish({ task: 'three' }), teacher, { follow: true });
    assert.partialDeepStrictEqual(following.kept, [{ path: edited }]);
  });
}

for (const follow of [false, true]) {
  test(`a resume never restarts the ${follow ? 'followed' : 'plain'} download that an update replaces`, async (t) => {
    const machine = lessonUsers(t);
    const [teacher, student] = await Promise.all([machine(), machine()]);
    const { sha1 } = await student.start(await torrentOf(teacher, 'one'), undefined, { follow });
    await student.start(await torrentOf(teacher, 'two'), undefined, UPDATE);
    await student.peer.pause(sha1);
    if (follow) await student.peer.resume(sha1);
    else await assert.rejects(student.peer.resume(sha1), { code: 'IN_USE' });
    assert.equal(student.peer.contents.find((each) => each.sha1 === sha1).state, 'paused');
  });
}

test('a resume does not move the followed download that an update replaces', async (t) => {
  const machine = lessonUsers(t);
  const [teacher, student] = await Promise.all([machine(), machine()]);
  const { sha1 } = await student.start(await torrentOf(teacher, 'one'), undefined, { follow: true });
  await student.start(await torrentOf(teacher, 'two'), undefined, UPDATE);
  const { mock: resumes } = t.mock.method(ContentList.prototype, 'resume', async () => {});
  await student.peer.resume(sha1, { overwrite: true, saveAs: 'other' });
  assert.deepEqual(resumes.calls.find((call) => call.arguments[0] === sha1).arguments[1], {});
});

test('an unfinished download continues when the update that replaces it is removed', async (t) => {
  const machine = lessonUsers(t);
  const [teacher, student] = await Promise.all([machine(), machine()]);
  const one = await student.start(await torrentOf(teacher, 'one'));
  const two = await student.start(await torrentOf(teacher, 'two'), undefined, UPDATE);
  assert.equal((await student.peer.status(one.sha1)).reason, 'an update replaces it');
  await student.peer.remove(two.sha1);
  assert.notEqual((await student.peer.status(one.sha1)).state, 'paused');
});

for (const atomic of [false, true]) {
  for (const deleteFiles of [false, true]) {
    const removal = `a removal ${deleteFiles ? 'with' : 'without'} files`;
    test(`${removal} during ${atomic ? 'an atomic' : 'a'} switch applies to the new version`, async (t) => {
      const machine = lessonUsers(t);
      const [teacher, student] = await Promise.all([machine(), machine()]);
      const { sha1 } = await student.get(await teacher.publish({ task: 'one' }), teacher, { ...UPDATE, atomic });
      const isHeld = hold(t, 'finish', nextCall(t, Stage.prototype, 'end'));
      await student.start(await teacher.publish({ task: 'two' }), teacher, { ...UPDATE, atomic });
      await isHeld;

      await student.peer.remove(sha1, { deleteFiles });
      assert.deepEqual(student.listed(), []);
      if (deleteFiles) assert.deepEqual(readdirSync(student.downloads), []);
      else assert.deepEqual(student.entries(), { task: 'two' });
    });
  }
}

test('a removal that waits for its trackers deletes no version that has arrived meanwhile', async (t) => {
  const machine = lessonUsers(t);
  const [teacher, student] = await Promise.all([machine(), machine()]);
  const getVersion = async (task) => student.get(await teacher.publish({ task }), teacher, { ...UPDATE, atomic: true });
  const { sha1 } = await getVersion('one');
  const { deleteVersions } = PlacedEntry.prototype;
  t.mock.method(PlacedEntry.prototype, 'deleteVersions', async function () {
    await getVersion('two');
    await deleteVersions.call(this);
  });
  await student.peer.remove(sha1, { deleteFiles: true });
  assert.deepEqual(student.entries(), { task: 'two' });
});

for (const [what, options] of Object.entries({ update: UPDATE, 'plain download': {} })) {
  test(`a second ${what} of the same sha1 arrives if it begins while an update locks its folder`, async (t) => {
    const machine = lessonUsers(t);
    const [teacher, student] = await Promise.all([machine(), machine()]);
    await student.get(await teacher.publish({ task: 'one' }), teacher);
    const sha1 = await teacher.publish({ task: 'two' });
    const second = Promise.withResolvers();
    const { recover } = Stage.prototype;
    t.mock.method(Stage.prototype, 'recover').mock.mockImplementationOnce(async function () {
      second.resolve(await student.start(sha1, teacher, options));
      return await recover.call(this);
    });
    const first = student.get(sha1, teacher, { ...UPDATE, saveAs: 'lesson' });
    await (options.update ? first : assert.rejects(first, { code: 'ELSEWHERE' }));
    const { savedAs } = await (await second.promise).completed();
    assert.equal(readFileSync(join(student.downloads, savedAs, 'task'), 'utf8'), 'two');
    assert.deepEqual(student.entries(), { task: options.update ? 'two' : 'one' });
  });
}

test('a switch succeeds although the old version was being checked, and cannot save its last pieces', async (t) => {
  const machine = lessonUsers(t);
  const [teacher, student] = await Promise.all([machine(), machine()]);
  const { sha1 } = await student.get(await teacher.publish({ task: 'one' }), teacher);
  const { finish } = StagedContent.prototype;
  const callingStore = watchStores(t);
  t.mock.method(StagedContent.prototype, 'finish', async function (...values) {
    const old = callingStore().of(sha1);
    await old.markAllUnverified();
    await old.check(0);
    return await finish.apply(this, values);
  });
  await student.get(await teacher.publish({ task: 'a longer one' }), teacher, UPDATE);
  assert.deepEqual(student.entries(), teacher.entries());
});

for (const call of ['requireUpdatable', 'stage']) {
  test(`an update stays listed with its reason while ${call} fails at each start, and can be resumed`, async (t) => {
    const machine = lessonUsers(t);
    const [teacher, student] = await Promise.all([machine(), machine()]);
    await student.get(await teacher.publish({ task: 'one' }), teacher, { saveAs: 'mine' });
    const { sha1 } = await student.start(await torrentOf(teacher, 'two'), undefined, { ...UPDATE, saveAs: 'mine' });
    const { mock: fault } = t.mock.method(Updates.prototype, call, diskFull);
    for (const start of ['first', 'second']) {
      await student.restart();
      assert.partialDeepStrictEqual(await student.peer.status(sha1), { state: 'paused', reason: 'disk full' }, start);
    }
    fault.restore();
    await student.peer.resume(sha1);
    await student.get(sha1, teacher);
    assert.equal(readFileSync(join(student.downloads, 'mine', 'task'), 'utf8'), 'two');

    await student.peer.remove(sha1);
    await student.restart();
    assert.deepEqual(student.listed(), []);
  });
}

test('an update that has failed at a start never undoes a later one', async (t) => {
  const machine = lessonUsers(t);
  const [teacher, student] = await Promise.all([machine(), machine()]);
  await student.get(await teacher.publish({ task: 'one' }), teacher);
  await student.start(await torrentOf(teacher, 'two'), undefined, UPDATE);
  const { mock: fault } = t.mock.method(Updates.prototype, 'stage', diskFull);
  await student.restart();
  fault.restore();
  const { sha1 } = await student.get(await teacher.publish({ task: 'three' }), teacher, UPDATE);
  assert.deepEqual(student.listed(), [sha1]);
  await student.restart();
  assert.deepEqual(student.listed(), [sha1]);
});

test('an update resumes after a start that has ended before it got that far', async (t) => {
  const machine = lessonUsers(t);
  const [teacher, student] = await Promise.all([machine(), machine()]);
  const { sha1 } = await student.start(await torrentOf(teacher, 'one'), undefined, { ...UPDATE, atomic: true });
  await student.peer.close();
  mkdirSync(join(student.downloads, '.swarmkeeper-versions-lesson'), { recursive: true });
  t.mock.method(ContentList.prototype, 'restore').mock.mockImplementationOnce(diskFull);
  await assert.rejects(student.restart(), /disk full/);
  await student.restart();
  assert.deepEqual(student.listed(), [sha1]);
});

test('an update by its sha1 stays listed while it finishes an interrupted switch to that version', async (t) => {
  const machine = lessonUsers(t);
  const [teacher, student] = await Promise.all([machine(), machine()]);
  await student.get(await teacher.publish({ task: 'one' }), teacher);
  const sha1 = await teacher.publish({ task: 'two' });
  const { mock: fault } = t.mock.method(PlacedContent.prototype, 'takeOver', diskFull);
  await assert.rejects(student.get(sha1, teacher, UPDATE), /disk full/);
  await student.peer.remove(sha1);
  fault.restore();
  await student.get(sha1, teacher, UPDATE);
  assert.deepEqual([student.listed(), student.entries()], [[sha1], { task: 'two' }]);
});

test('a content stays listed if its removal fails, and no overlapping removal reports success', async (t) => {
  const machine = lessonUsers(t);
  const [teacher, student] = await Promise.all([machine(), machine()]);
  const { sha1 } = await student.get(await teacher.publish({ task: 'one' }), teacher);
  t.mock.method(Storage.prototype, 'remove').mock.mockImplementationOnce(async function () {
    await this.closeContent(sha1);
    await twoAnswers(() => this.contents());
    await diskFull();
  });
  const removals = [false, false, true].map((deleteFiles) => student.peer.remove(sha1, { deleteFiles }));
  await Promise.all(removals.map((removal) => assert.rejects(removal, { code: 'DISK_FULL' })));
  assert.equal((await student.peer.status(sha1)).state, 'paused');
  await student.peer.remove(sha1);
  await student.restart();
  assert.deepEqual(student.listed(), []);
});

test('a peer that closes waits for a removal under way', async (t) => {
  const teacher = await lessonUsers(t)();
  const sha1 = await teacher.publish({ task: 'one' });
  const order = [];
  const closing = nextCall(t, ContentList.prototype, 'close');
  const removing = Promise.withResolvers();
  const { remove } = DownloadManager.prototype;
  t.mock.method(DownloadManager.prototype, 'remove', async function (...values) {
    await remove.apply(this, values);
    removing.resolve();
    await closing;
    await twoAnswers(() => this.storage.contents());
    order.push('removed');
  });
  before(t, Discovery.prototype, 'close', () => order.push('closed'));
  await Promise.all([teacher.peer.remove(sha1), removing.promise.then(() => teacher.peer.close())]);
  assert.deepEqual(order, ['removed', 'closed']);
});

test('a resumed follower with an edit runs again, even if its repair cannot begin', async (t) => {
  const machine = lessonUsers(t);
  const [teacher, student] = await Promise.all([machine(), machine()]);
  const { sha1 } = await student.get(await teacher.publish({ task: 'one' }), teacher, { follow: true });
  writeFileSync(join(student.lesson, 'task'), 'mine');
  await student.peer.content(sha1).recheck();
  await student.peer.pause(sha1);
  t.mock.method(VersionedPath.prototype, 'update', diskFull);
  await student.peer.resume(sha1, { overwrite: true });
  assert.equal((await student.peer.status(sha1)).state, 'seeding');
  assert.deepEqual(student.entries(), { task: 'mine' });
});

async function diskFull() {
  throw Object.assign(new Error('disk full'), { code: 'DISK_FULL' });
}

async function torrentOf(teacher, task) {
  return { bytes: await teacher.peer.torrent(await teacher.publish({ task })), called: task };
}

/** Returns a function that tells which store has last returned the storage of a content. */
function watchStores(t) {
  const { mock } = t.mock.method(Storage.prototype, 'of');
  return () => mock.calls.at(-1).this;
}

/** Collects the reasons for which downloads are paused. */
function problemsOf(t) {
  const problems = [];
  before(t, PeerContent.prototype, 'followState', function () {
    if (this.reason !== undefined) problems.push(this.reason);
  });
  return problems;
}

/** Holds a step of a stage at its first access to the disk, until a promise resolves. Resolves when the step waits. */
function hold(t, step, until) {
  const held = Promise.withResolvers();
  const run = Stage.prototype[step];
  const { requireUpdatable } = VersionedPath.prototype;
  // Others inspect the disk too, and `until` may depend on them.
  let isInStep = false;
  t.mock.method(Stage.prototype, step, function () {
    isInStep = true;
    const result = run.call(this);
    isInStep = false;
    return result;
  });
  t.mock.method(VersionedPath.prototype, 'requireUpdatable', async function (...values) {
    const waits = isInStep;
    const record = await requireUpdatable.apply(this, values);
    if (!waits) return record;
    held.resolve();
    await until;
    await twoAnswers(() => this.record());
    return record;
  });
  return held.promise;
}

/** Lets whoever has ended a wait get ahead, even if that needs an answer of the database. */
async function twoAnswers(askDatabase) {
  await askDatabase();
  await askDatabase();
}

function nextCall(t, prototype, name) {
  return new Promise((resolve) => before(t, prototype, name, () => resolve()));
}

/** Calls `act` before each call of a method. */
function before(t, prototype, name, act) {
  const method = prototype[name];
  t.mock.method(prototype, name, function (...values) {
    act.apply(this, values);
    return method.apply(this, values);
  });
}
