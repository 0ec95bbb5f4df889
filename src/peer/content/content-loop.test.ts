import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { Scope } from '../../runtime/scope.ts';
import { TestClock } from '../../runtime/testing/test-clock.ts';
import { Bitfield } from '../base/bitfield.ts';
import { InProcessMachine } from '../store/testing/in-process-machine.ts';
import { testContent } from '../store/testing/test-content.ts';
import type { PeerContent } from './peer-content.ts';
import { assertFiles, KIB, seeder } from './testing/test-managers.ts';

const files = testContent(
  [
    { path: ['a'], length: 16 * KIB },
    { path: ['b'], length: 16 * KIB },
  ],
  { pieceLength: 16 * KIB },
);
/** New announces wait for the farewell, which waits this long for a tracker. */
const FAREWELL_MS = 1_000;
const STEPS = ['markAllUnverified', 'check', 'claim', 'finish'] as const;
const COMMANDS = {
  pause: (content: PeerContent) => content.pause(),
  resume: (content: PeerContent) => content.resume(),
  recheck: (content: PeerContent) => content.recheck(),
  verify: (content: PeerContent) => content.verify(),
  choose: (content: PeerContent) => content.choose(new Bitfield(2)),
};

/** A complete content whose calls to the store are watched. */
async function complete(t: TestContext) {
  const clock = new TestClock();
  const scope = Scope.root({ clock, machine: new InProcessMachine() });
  const { manager, folder, download } = await seeder(t, files, { scope });
  const content = manager.contents.get(download.sha1)!;
  const underWay: string[] = [];
  const overlaps: string[] = [];
  const hooks = new Map<string, () => void>();
  for (const step of [...STEPS, 'choose', 'remove']) {
    const owner = step === 'remove' ? manager.storage : manager.storage.of(download.sha1);
    const call = owner[step].bind(owner);
    t.mock.method(owner, step, async (...values) => {
      if (underWay.some((other) => other !== 'check' || step !== 'check')) overlaps.push(`${step} during ${underWay}`);
      underWay.push(step);
      try {
        const result = await call(...values);
        const hook = hooks.get(step);
        hooks.delete(step);
        hook?.();
        return result;
      } finally {
        underWay.splice(underWay.indexOf(step), 1);
      }
    });
  }
  /** Starts a re-check, and acts when the store has done this step but the loop does not know yet. */
  async function during(step: string, act: () => unknown) {
    const acted = Promise.withResolvers();
    hooks.set(step, () => acted.resolve(act()));
    await Promise.all([content.recheck(), acted.promise]);
    assert.deepEqual(overlaps, []);
  }
  return { clock, manager, folder, content, download, hooks, during };
}

describe('The loop of a content', () => {
  it('follows the last command, whichever two come during whichever step', async (t) => {
    const { clock, content, download, folder, during } = await complete(t);
    const names = Object.keys(COMMANDS);
    for (const step of STEPS) {
      for (const pair of names.flatMap((first) => names.map((second) => [first, second]))) {
        await during(step, () => Promise.all(pair.map((name) => COMMANDS[name](content))));
        const isPaused = pair.lastIndexOf('pause') > pair.lastIndexOf('resume');
        const what = `${pair} during ${step}`;
        assert.equal(content.state, isPaused ? 'paused' : 'seeding', what);
        await clock.advance(FAREWELL_MS);
        assert.equal(content.announcing === undefined, isPaused, what);
        await content.resume();
        assert.deepEqual([content.state, content.reason, download.have.isFull], ['seeding', undefined, true], what);
      }
    }
    assertFiles(folder, files);
  });

  it('stops with the reason if any step fails, and continues at a resume', async (t) => {
    const { content, download, hooks } = await complete(t);
    for (const step of STEPS) {
      hooks.set(step, () => {
        throw Object.assign(new Error(`${step} failed`), { code: 'EIO' });
      });
      await Promise.allSettled([content.recheck()]);
      assert.deepEqual([content.state, content.reason, content.announcing], ['paused', `${step} failed`, undefined]);
      await content.resume();
      assert.deepEqual([content.state, download.have.isFull], ['seeding', true], step);
    }
  });

  it('touches no file while an update replaces it unfinished, whatever the command', async (t) => {
    const { manager, content, download, hooks } = await complete(t);
    download.files.askForAll(false);
    hooks.set('finish', () => assert.fail('unwritable'));
    await content.recheck();
    assert.deepEqual([content.reason, download.have.isFull], ['unwritable', true]);
    const writes = () =>
      manager.storage.of(content.sha1).claim.mock.callCount() +
      manager.storage.of(content.sha1).finish.mock.callCount();
    const before = writes();

    content.setReplaced(true);
    for (const [name, command] of Object.entries(COMMANDS)) {
      await command(content);
      assert.deepEqual([content.state, writes()], ['paused', before], name);
    }
    content.setReplaced(false);
    await content.settled();
    assert.equal(content.state, 'seeding');
  });

  it('keeps the pieces that it has hashed if hashing another one fails', async (t) => {
    const { manager, content, hooks } = await complete(t);
    hooks.set('check', () => assert.fail('unreadable'));
    await assert.rejects(content.recheck(), /unreadable/);
    const before = manager.storage.of(content.sha1).check.mock.callCount();
    await content.resume();
    assert.deepEqual([content.state, manager.storage.of(content.sha1).check.mock.callCount() - before], ['seeding', 1]);
  });

  it('continues with its former choice of files if a new one cannot be saved', async (t) => {
    const { content, download, hooks } = await complete(t);
    hooks.set('choose', () => assert.fail('unwritable'));
    await assert.rejects(content.choose(Bitfield.full(2)), /unwritable/);
    assert.deepEqual([content.state, download.unwanted.count], ['seeding', 0]);
  });

  it('hashes a paused content on request, and neither announces it nor leaves it running', async (t) => {
    const { content, download, folder } = await complete(t);
    content.pause();
    rmSync(join(folder, 'content/a'));
    const seen: unknown[] = [];
    content.on((event) => event.type === 'state' && seen.push([event.state, content.announcing]));
    await content.recheck();
    assert.deepEqual(seen, [
      ['checking', undefined],
      ['paused', undefined],
    ]);
    assert.deepEqual([...download.have], [1]);
  });

  it('obeys a listener that pauses it at any change of state', async (t) => {
    const { content } = await complete(t);
    for (const state of ['checking', 'seeding']) {
      const remove = content.on((event) => event.type === 'state' && event.state === state && content.pause());
      await content.recheck();
      remove();
      assert.deepEqual([content.state, content.announcing], ['paused', undefined]);
      await content.resume();
    }
  });

  for (const step of STEPS) {
    it(`lets its ${step} end before it is removed, and before the same sha1 opens elsewhere`, async (t) => {
      const { clock, manager, content, folder, during } = await complete(t);
      const elsewhere = { metainfo: files.metainfo, folder: join(folder, 'elsewhere') };
      await during(step, () =>
        Promise.all([manager.remove(content.sha1), manager.add(elsewhere), clock.advance(FAREWELL_MS)]),
      );
      const again = manager.download(content.sha1)!;
      await again.settled();
      assert.deepEqual([content.reason, again.state, again.have.count], [undefined, 'downloading', 0]);
    });
  }
});
