import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { Emitter } from '../../runtime/emitter.ts';
import type { Scope } from '../../runtime/scope.ts';
import { testScope } from '../../runtime/testing/test-scope.ts';
import { EntryLoop } from './entry-loop.ts';

/** How long each piece of work takes. */
const WORK_MS = 10;

/** A loop whose sources and content only record what is done to them. */
async function testLoop(t: TestContext) {
  const { scope, clock } = testScope(t);
  const work = () => new Promise<void>((resolve) => clock.after(WORK_MS, resolve));
  const seen = { steps: 0, isContentPaused: false, job: undefined };
  const started = new Set();
  const requireNoStep = () => assert.equal(seen.steps, 0, 'a step is under way');
  const newSource = () => ({
    sha1s: ['sha1'],
    state: { state: 'current', key: null },
    saved: { id: 'id', role: 'watch', sha1: 'sha1' },
    changed: new Emitter(),
    start() {
      started.add(this);
    },
    async step() {
      requireNoStep();
      seen.steps++;
      await work();
      seen.steps--;
    },
    recheck: requireNoStep,
    stop() {
      requireNoStep();
      started.delete(this);
    },
    close() {
      this.stop();
    },
  });
  const setPaused = (isPaused: boolean) => () => {
    requireNoStep();
    seen.isContentPaused = isPaused;
    return work();
  };
  const contents = { get: () => undefined, pause: setPaused(true), resume: setPaused(false) };
  const saveSource = async () => {
    seen.job = loop.source && { ...loop.source.saved, isPaused: loop.isPaused };
  };
  const loop = new EntryLoop({ path: 'path', saveSource }, { scope, contents });
  scope.defer(() => loop.close());
  await loop.steer(async () => loop.setSource(newSource(), false));
  const share = async (step: Scope) => {
    await step.sleep(WORK_MS);
    seen.isContentPaused = false;
    loop.setSource(newSource(), false);
  };
  const commands = {
    pause: () => loop.pause(),
    resume: () => loop.resume({}),
    task: () =>
      loop.run(async () => {
        requireNoStep();
        await work();
        requireNoStep();
      }),
    share: () => loop.steer(share).catch(({ code }) => assert.equal(code, 'ABORTED')),
    'failed share': () => assert.rejects(loop.steer(() => Promise.reject(new Error('unreadable')))),
  };
  const close = () => Promise.all([scope.close(), clock.advance(WORK_MS)]);
  return { loop, clock, seen, started, contents, commands, close };
}

const NAMES = ['pause', 'resume', 'task', 'share', 'failed share'] as const;
const PAIRS = NAMES.flatMap((first) => NAMES.map((second) => [first, second]));

for (const gapMs of [0, WORK_MS + 1]) {
  test(`the last of any three commands holds, ${gapMs} ms apart`, async (t) => {
    for (const names of PAIRS.flatMap((pair) => NAMES.map((third) => [...pair, third]))) {
      const { loop, clock, seen, started, commands, close } = await testLoop(t);
      const outcomes = [];
      for (const name of names) {
        outcomes.push(commands[name]());
        await clock.advance(gapMs);
      }
      await Promise.all([...outcomes, clock.advance(4 * WORK_MS)]);
      const found = [loop.status.state === 'paused', seen.isContentPaused, seen.job.isPaused, started.size !== 1];
      await close();
      const isPaused = names.findLast((name) => name !== 'task' && name !== 'failed share') === 'pause';
      assert.deepEqual(found, Array(found.length).fill(isPaused), `${names}: ${found}`);
    }
  });
}

test('no earlier command brings back a path that has ended', async (t) => {
  for (const names of PAIRS) {
    const { loop, clock, seen, started, commands } = await testLoop(t);
    await Promise.all([...names.map((name) => commands[name]()), loop.end(), clock.advance(4 * WORK_MS)]);
    assert.deepEqual([seen.job, started.size, clock.pendingTimers], [undefined, 0, 0], `${names}`);
  }
});

test('a pause does not wait for the hashing of a resume', async (t) => {
  const { loop, clock, seen, contents } = await testLoop(t);
  const hashing = Promise.withResolvers();
  contents.resume = () => hashing.promise;
  const resumed = loop.resume({});
  await clock.advance(WORK_MS);
  await Promise.all([loop.pause(), clock.advance(2 * WORK_MS)]);
  assert.equal(seen.isContentPaused, true);
  hashing.resolve();
  await resumed;
});

test('closing waits for the step, refuses the commands that wait, and keeps the job', async (t) => {
  const { loop, clock, seen, started, close } = await testLoop(t);
  await Promise.all([assert.rejects(loop.end(), { name: 'AbortError' }), close()]);
  assert.deepEqual([seen.job.id, started.size, clock.pendingTimers], ['id', 0, 0]);
});
