import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Stage } from '../../store/stage/stage.ts';
import { Storage } from '../../store/storage.ts';
import { Download } from '../../swarm/download.ts';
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
      const problems = [];
      before(t, Download.prototype, 'pause', function (reason) {
        if (reason !== undefined && !this.isClosed) problems.push(reason);
      });
      const isHeld = holdUntilEnd(t, step);

      await student.start(sha1, teacher, UPDATE);
      await isHeld;
      await end(student, teacher, sha1);
      await student.peer.close();
      assert.deepEqual(problems, []);
    });
  }
}

/** Holds a step of a stage at its first look at the disk, until the stage is told to end. Resolves when the step waits. */
function holdUntilEnd(t, step) {
  const [held, ending] = [Promise.withResolvers(), Promise.withResolvers()];
  const { requireUpdatable } = Storage.prototype;
  let isDue = false;
  before(t, Stage.prototype, step, () => {
    isDue = true;
  });
  before(t, Stage.prototype, 'end', ending.resolve);
  t.mock.method(Storage.prototype, 'requireUpdatable', async function (...values) {
    const waits = isDue;
    isDue = false;
    await requireUpdatable.apply(this, values);
    if (!waits) return;
    held.resolve();
    await ending.promise;
  });
  return held.promise;
}

/** Calls `act` before each call of a method. */
function before(t, prototype, name, act) {
  const method = prototype[name];
  t.mock.method(prototype, name, function (...values) {
    act.apply(this, values);
    return method.apply(this, values);
  });
}
