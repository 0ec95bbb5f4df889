import assert from 'node:assert/strict';
import { once } from 'node:events';
import { openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { Logger } from '../../runtime/logger.ts';
import { Scope } from '../../runtime/scope.ts';
import { temporaryFolder } from '../../runtime/testing/storage-faults.ts';
import { TestClock } from '../../runtime/testing/test-clock.ts';
import { ThreadCalls } from '../../runtime/threads/thread-calls.ts';
import { PEER_FILE } from '../base/peer-file.ts';
import { PeerDatabase } from './database/database.ts';
import { BACKLOG_BYTES, SMALL_CONTENT_BYTES } from './placed-content.ts';
import { Storage } from './storage.ts';
import { InProcessMachine, inProcessScope } from './testing/in-process-machine.ts';
import { testContent } from './testing/test-content.ts';

const PIECE = 16 * 1024;
const MIB = 1024 * 1024;

test('the log of a peer says how much of a content is there when it opens', async () => {
  const { sha1, metainfo, info, piece } = testContent([{ path: [], length: 3 * PIECE }], { pieceLength: PIECE });
  const folder = temporaryFolder();
  const log = join(temporaryFolder(), 'log');
  for (let run = 0; run < 2; run++) {
    const logger = new Logger({ level: 'info', format: 'text', fd: openSync(log, 'a') });
    const storage = new Storage(join(folder, 'data'), Scope.root({ logger }));
    await storage.of(sha1).open({ sha1, folder, metainfo }, info.pieceCount);
    const bytes = new Uint8Array(new SharedArrayBuffer(PIECE));
    bytes.set(piece(0));
    assert.deepEqual(await storage.of(sha1).write([{ piece: 0, bytes }]), [true]);
    await storage.close();
  }
  // It also says if the disk is slow.
  const lines = readFileSync(log, 'utf8').match(/writing: opened content .*/g) ?? [];
  assert.equal(lines.length, 2);
  assert.match(lines[0], /: 0 of 3 pieces are there/);
  assert.match(lines[1], /: 1 of 3 pieces are there/);
});

/**
 * Puts the first pieces of a content in one turn, every other one with a wrong byte.
 * @returns the calls to threads, from its opening on
 */
async function callsToPut(t: TestContext, length: number, putBytes: number): Promise<string[]> {
  const pieceLength = 16 * PIECE;
  const { sha1, metainfo, info, piece } = testContent([{ path: [], length }], { pieceLength });
  const folder = temporaryFolder();
  const storage = new Storage(join(folder, 'data'), inProcessScope());
  t.after(() => storage.close());
  const { mock } = t.mock.method(ThreadCalls.prototype, 'call');
  await storage.of(sha1).open({ sha1, folder, metainfo }, info.pieceCount);
  const pieces = Array.from({ length: putBytes / pieceLength }, (_, index) => index);
  const puts = pieces.map((index) => {
    const bytes = new Uint8Array(new SharedArrayBuffer(pieceLength));
    bytes.set(piece(index));
    if (index % 2 === 1) bytes[0]++;
    return storage.of(sha1).write([{ piece: index, bytes }]);
  });
  assert.deepEqual(
    await Promise.all(puts),
    pieces.map((index) => [index % 2 === 0]),
  );
  const calls = mock.calls.map(({ arguments: [name, , work] }) => (name === 'run' ? work : name));
  await storage.closeContent(sha1);
  const { have } = await storage.of(sha1).open({ sha1, folder, metainfo }, info.pieceCount);
  assert.deepEqual(
    [...have],
    pieces.filter((index) => index % 2 === 0),
  );
  return calls;
}

test('pieces that arrive together take one call to verify and write them', async (t) => {
  assert.deepEqual(await callsToPut(t, MIB, MIB), ['open', 'write']);
});

test('a small content needs no other thread to verify its pieces', async (t) => {
  assert.deepEqual(await callsToPut(t, BACKLOG_BYTES + MIB, BACKLOG_BYTES + MIB), ['open', 'write', 'write', 'write']);
});

test('the pool verifies the pieces that the writing thread has no time for', async (t) => {
  const calls = await callsToPut(t, SMALL_CONTENT_BYTES + 1, BACKLOG_BYTES + MIB);
  assert.deepEqual(calls, ['open', 'write', 'write', 'verify', 'write']);
});

/** Returns a store that has written the first of three pieces, and has not ended its group. */
async function withOnePiece() {
  const { sha1, metainfo, info, piece } = testContent([{ path: [], length: 3 * PIECE }], { pieceLength: PIECE });
  const content = { sha1, metainfo, folder: temporaryFolder() };
  const data = temporaryFolder();
  const clock = new TestClock();
  const machine = new InProcessMachine({ clock });
  const scope = Scope.root({ clock, machine });
  const storage = new Storage(data, scope);
  await storage.of(content.sha1).open(content, info.pieceCount);
  await storage.of(sha1).write([{ piece: 0, bytes: piece(0) }]);
  const rows = () => {
    const database = PeerDatabase.open(join(data, PEER_FILE));
    const chunks = database.chunks(sha1);
    database.close();
    return chunks;
  };
  return { storage, scope, machine, clock, rows, sha1, piece };
}

test('a file that has just got its final name is sent without the reading thread', async (t) => {
  const { storage, machine, clock, sha1, piece } = await withOnePiece();
  t.after(() => storage.close());
  const into = new Uint8Array(new SharedArrayBuffer(PIECE));
  await storage.of(sha1).read(0, into);
  const threads = machine.threads.size;
  await storage.of(sha1).write([1, 2].map((index) => ({ piece: index, bytes: piece(index) })));
  // The group ends.
  await clock.advance(2_000);
  assert.equal(storage.of(sha1).readCached(PIECE, into), false);
  await storage.of(sha1).read(PIECE, into);
  assert.deepEqual(into, piece(1));
  assert.equal(machine.threads.size, threads);
});

test('a store outlives the tasks of its scope, then saves its pieces and leaves nothing running', async () => {
  const { storage, scope, machine, clock, rows, sha1 } = await withOnePiece();
  const task = scope.child().run(async (signal) => {
    await once(signal, 'abort');
    await storage.of(sha1).read(0, new Uint8Array(new SharedArrayBuffer(PIECE)));
    return await storage.of(sha1).check(0);
  });
  await scope.close();
  assert.equal(await task, true);
  assert.deepEqual(rows(), [0]);
  assert.equal(machine.threads.size, 0);
  assert.equal(clock.pendingTimers, 0);
  await storage.close();
});

test('a store whose threads have died saves nothing more, and fails instead of waiting', async () => {
  const { storage, machine, clock, rows, sha1 } = await withOnePiece();
  await machine.kill();
  await assert.rejects(storage.of(sha1).check(0), { code: 'STORE_CLOSED' });
  await assert.rejects(storage.close(), { code: 'STORE_CLOSED' });
  assert.equal(clock.pendingTimers, 0);
  assert.deepEqual(rows(), []);
});
