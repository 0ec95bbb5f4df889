import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdirSync, renameSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { Scope } from '../../../runtime/scope.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { TestClock } from '../../../runtime/testing/test-clock.ts';
import { ThreadCalls } from '../../../runtime/threads/thread-calls.ts';
import { DiskFiles } from '../../disk/disk-files.ts';
import { stateOf } from '../../disk/file-identity.ts';
import { stateTable } from '../../disk/state-table.ts';
import { infoSavedAs } from '../base/content-info.ts';
import { PartNames } from '../base/part-names.ts';
import { RECHECK_MS } from '../base/sealed-files.ts';
import { StoreError } from '../messages/storage-messages.ts';
import { IDLE_MS } from '../pool/thread-pool.ts';
import { InProcessMachine } from '../testing/in-process-machine.ts';
import { statesOf, testContent } from '../testing/test-content.ts';
import { keepCached } from '../testing/test-page-cache.ts';
import { CachedFiles, MAX_CACHED_FILES } from './cached-files.ts';
import { Reading } from './reading.ts';

const PIECE = 16 * 1024;
const SIZE = 3 * PIECE + 1;

const code = (expected: string) => (error: unknown) => error instanceof StoreError && error.code === expected;

function newReading(t: TestContext) {
  const clock = new TestClock();
  const machine = new InProcessMachine({ clock });
  const scope = Scope.root({ clock, machine });
  t.after(() => scope.close());
  return { reading: new Reading(scope), clock, threads: machine.threads };
}

describe('Data read for uploads', () => {
  const { sha1, info, bytes } = testContent([{ path: [], length: SIZE }], { pieceLength: PIECE });

  function setting(t: TestContext) {
    const folder = temporaryFolder();
    const fullPath = join(folder, info.name);
    writeFileSync(fullPath, bytes);
    const { reading, clock, threads } = newReading(t);
    reading.open({ sha1, folder, info });
    const read = async (offset: number, length: number) => {
      const into = new Uint8Array(new SharedArrayBuffer(length));
      // Read as an upload does.
      if (!reading.readCached(sha1, offset, into)) await reading.read(sha1, offset, into);
      return Buffer.from(into);
    };
    const seal = () => reading.accept(sha1, new Map(statesOf(info, new DiskFiles({ folder })).entries()));
    return { folder, fullPath, reading, read, seal, clock, threads };
  }

  it('has a thread that ends when it is idle, but not during a read, and returns for the next', async (t) => {
    // From then on, `read` always goes to the thread.
    await CachedFiles.makeReady();
    const { reading, clock, threads } = setting(t);
    for (const offset of [5, PIECE]) {
      const into = new Uint8Array(new SharedArrayBuffer(100));
      const read = reading.read(sha1, offset, into);
      clock.tick(IDLE_MS);
      await read;
      assert.deepEqual(Buffer.from(into), Buffer.from(bytes.subarray(offset, offset + 100)));
      const [worker] = threads;
      clock.tick(IDLE_MS);
      await once(worker, 'exit');
    }
  });

  it('needs no thread while it is in the page cache', { skip: process.platform !== 'linux' }, async (t) => {
    const { fullPath, reading, read, seal, threads } = setting(t);
    keepCached(fullPath);
    assert.deepEqual(await read(5, PIECE), Buffer.from(bytes.subarray(5, 5 + PIECE)));
    seal();
    assert.deepEqual(await read(0, SIZE), Buffer.from(bytes));
    assert.equal(threads.size, 0);
    writeFileSync(fullPath, bytes.subarray(0, PIECE));
    reading.beginWrite(sha1, [0]);
    await assert.rejects(read(0, SIZE), code('TOO_SHORT'));
    assert.equal(threads.size, 1);
  });

  it('never comes from a file that changed after it was sealed, even if the thread started after the change', async (t) => {
    const { fullPath, reading, read, seal, clock } = setting(t);
    seal();
    writeFileSync(fullPath, bytes.subarray(1));
    await assert.rejects(read(0, PIECE), code('CHANGED'));
    const endWrite = reading.beginWrite(sha1, [0]);
    assert.deepEqual(await read(0, PIECE), Buffer.from(bytes.subarray(1, 1 + PIECE)));
    seal();
    endWrite();
    writeFileSync(fullPath, bytes);
    clock.tick(RECHECK_MS);
    await assert.rejects(read(0, PIECE), code('CHANGED'));
  });

  it('does not take a write of this peer for a change, even if it begins while the thread looks', async (t) => {
    const { fullPath, reading, seal } = setting(t);
    seal();
    writeFileSync(fullPath, bytes.subarray(1));
    assert.deepEqual([...(await reading.changed(sha1, [0])).keys()], [0]);
    const changed = reading.changed(sha1, [0]);
    // The call is on its way after these turns, and its reply cannot arrive before the next one of the event loop.
    for (let turn = 0; turn < 10; turn++) await Promise.resolve();
    reading.beginWrite(sha1, [0]);
    assert.deepEqual([await changed, reading.sealed(sha1, [0])], [new Map(), new Map()]);
  });

  it('is refused if the content is not open, or no longer open', async (t) => {
    const { reading, read } = setting(t);
    await reading.close(sha1);
    await assert.rejects(read(0, 1), code('NOT_OPEN'));
    assert.equal(reading.readCached(sha1, 0, new Uint8Array(new SharedArrayBuffer(1))), false);
  });

  it('is checked against its seals, however many other files the thread has read since', async (t) => {
    const many = Array.from({ length: 384 }, (_, i) => ({ path: ['in', `${i}`], length: 10 }));
    const content = testContent(many, { pieceLength: PIECE });
    const { files } = content.info;
    const folder = temporaryFolder();
    const names = new PartNames(files, content.sha1);
    names.setPart(1, true);
    const fullPathOf = (index: number) => join(folder, 'saved', ...names.path(index).slice(1));
    mkdirSync(dirname(fullPathOf(0)), { recursive: true });
    for (const [index, { offset }] of [...files].entries())
      writeFileSync(fullPathOf(index), content.bytes.subarray(offset, offset + 10));
    const stateAt = (index: number) => stateOf(statSync(fullPathOf(index), { bigint: true }));
    const { reading } = newReading(t);
    const { sha1 } = content;
    reading.open(
      { sha1, folder, info: infoSavedAs(content.info, 'saved'), parts: names.shared },
      stateTable(files.length, stateAt),
    );
    const read = async (from: number, to: number) => {
      const into = new Uint8Array(new SharedArrayBuffer(to - from));
      await reading.read(sha1, from, into);
      return Buffer.from(into);
    };
    const readFrom = async (start: number) => {
      // Each read ends inside a file, which then stays open until there are too many.
      for (let at = start; at + 20 <= content.info.size; at += 20) {
        assert.deepEqual(await read(at, at + 20), Buffer.from(content.bytes.subarray(at, at + 20)));
      }
    };
    await readFrom(5);
    writeFileSync(join(folder, 'new'), 'abcdefghij');
    renameSync(join(folder, 'new'), fullPathOf(0));
    await assert.rejects(read(5, 10), code('CHANGED'));
    const changed = await reading.changed(sha1, [0, 1, 2]);
    assert.deepEqual(changed, new Map([[0, stateAt(0)]]));
    reading.accept(sha1, changed);
    await readFrom(10);
    assert.equal((await read(5, 10)).toString(), 'fghij');
    assert.deepEqual(
      reading.sealed(sha1, files.stored()),
      new Map([...files].map((_, index) => [index, stateAt(index)])),
    );
  });

  it('is available as soon as its folder exists', async (t) => {
    const many = Array.from({ length: MAX_CACHED_FILES + 1 }, (_, i) => ({ path: [`${i}`], length: 10 }));
    const content = testContent(many, { pieceLength: PIECE });
    const folder = join(temporaryFolder(), 'later');
    const { reading } = newReading(t);
    const { mock } = t.mock.method(ThreadCalls.prototype, 'call');
    reading.open({ sha1: content.sha1, folder, info: content.info });
    assert.equal(mock.callCount(), 0, 'no thread starts before the first read');
    const into = new Uint8Array(new SharedArrayBuffer(30));
    await assert.rejects(reading.read(content.sha1, 5, into), StoreError);
    for (const { path, offset, length } of content.info.files) {
      const fullPath = join(folder, ...path);
      mkdirSync(dirname(fullPath), { recursive: true });
      writeFileSync(fullPath, content.bytes.subarray(offset, offset + length));
    }
    await reading.read(content.sha1, 5, into);
    assert.deepEqual(Buffer.from(into), Buffer.from(content.bytes.subarray(5, 35)));
  });
});
