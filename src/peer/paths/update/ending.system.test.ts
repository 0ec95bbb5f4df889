import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { waitFor } from '../../../../test/harness/wait-for.ts';
import { encodeVersion } from '../../base/versions/version.ts';
import { Stage } from '../../store/stage/stage.ts';
import { Storage } from '../../store/storage.ts';
import { Download } from '../../swarm/download.ts';
import { VersionedPath } from '../versioned-path.ts';
import { testMachines } from './testing/test-machines.ts';

const UPDATE = { update: true };
const ENDS = {
  'is superseded': async (student, teacher) => student.get(await teacher.publish({ task: 'three' }), teacher, UPDATE),
  'is removed': (student, _, sha1) => student.peer.remove(sha1),
  'stops with its peer': (student) => student.peer.close(),
};

for (const [what, end] of Object.entries(ENDS)) {
  for (const step of ['claim', 'finish']) {
    test(`an update that ${what} during its ${step} reports no problem`, async (t) => {
      const machine = testMachines(t);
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

const LATER = { 'other bytes': { task: 'three' }, 'only another link': { task: 'two', link: '-> task' } };

for (const [what, entries] of Object.entries(LATER)) {
  for (const atomic of [false, true]) {
    test(`a version with ${what} that comes during ${atomic ? 'an atomic' : 'a'} switch loses nothing of either`, async (t) => {
      const machine = testMachines(t);
      const [teacher, student] = await Promise.all([machine(), machine()]);
      const sha1 = await teacher.publish({ task: 'one' });
      await student.get(sha1, teacher, { follow: true, atomic });
      const edited = atomic ? [] : [join(student.lesson, 'task')];
      for (const path of edited) writeFileSync(path, 'mine');
      const [problems, overtaken] = [problemsOf(t), Promise.withResolvers()];
      const isHeld = hold(t, 'finish', overtaken.promise);
      const { mock: starts } = t.mock.method(Download.prototype, 'start');
      await teacher.publish({ task: 'two' });
      await isHeld;
      before(t, VersionedPath.prototype, 'update', (_, { version }) => {
        // Any peer may name it to the download first.
        for (const call of starts.calls) call.this.version.hear(encodeVersion(version));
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

test('an update leaves nothing of the pieces that the download before it was about to write', async (t) => {
  const machine = testMachines(t);
  const [teacher, student] = await Promise.all([machine(), machine()]);
  const [arrived, paused] = [Promise.withResolvers(), nextCall(t, Download.prototype, 'pause')];
  const { put } = Storage.prototype;
  t.mock.method(Storage.prototype, 'put', async function (...values) {
    arrived.resolve();
    await paused;
    await twoAnswers(() => this.contents());
    return await put.apply(this, values);
  });
  await student.start(await teacher.publish({ 'old/file': 'one' }), teacher);
  await arrived.promise;
  await student.get(await teacher.publish({ task: 'two' }), teacher, UPDATE);
  assert.deepEqual(student.entries(), teacher.entries());
});

/** Collects the reasons for which downloads are paused. */
function problemsOf(t) {
  const problems = [];
  before(t, Download.prototype, 'pause', function (reason) {
    if (reason !== undefined && !this.isClosed) problems.push(reason);
  });
  return problems;
}

/** Holds a step of a stage at its first look at the disk, until a promise resolves. Resolves when the step waits. */
function hold(t, step, until) {
  const held = Promise.withResolvers();
  const [{ [step]: run }, { requireUpdatable }] = [Stage.prototype, VersionedPath.prototype];
  // Others look at the disk too, and `until` may depend on them.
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
