import assert from 'node:assert/strict';
import { openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { temporaryFolder } from '../../runtime/testing/storage-faults.ts';
import { ThreadCalls } from '../../runtime/thread-calls.ts';
import { hashOfPiece } from './piece-hash.ts';
import { SMALL_CONTENT_BYTES, Storage } from './storage.ts';
import { testContent } from './testing/test-content.ts';

const PIECE = 16 * 1024;

test('the log of a peer says how much of a content is there when it opens', async () => {
  const { sha1, metainfo, info, piece } = testContent([{ path: [], length: 3 * PIECE }], { pieceLength: PIECE });
  const folder = temporaryFolder();
  const log = join(temporaryFolder(), 'log');
  for (let run = 0; run < 2; run++) {
    const storage = new Storage(join(folder, 'data'), { level: 'info', format: 'text', fd: openSync(log, 'a') });
    await storage.open({ sha1, folder, metainfo }, info.pieceCount);
    const bytes = new Uint8Array(new SharedArrayBuffer(PIECE));
    bytes.set(piece(0));
    assert.equal(await storage.put(sha1, 0, bytes, hashOfPiece(info, 0)), true);
    await storage.close();
  }
  // It also says if the disk is slow.
  const lines = readFileSync(log, 'utf8').match(/writing: opened content .*/g) ?? [];
  assert.equal(lines.length, 2);
  assert.match(lines[0], /: 0 of 3 pieces are there/);
  assert.match(lines[1], /: 1 of 3 pieces are there/);
});

/** Puts all pieces of a content in one turn, the second with a wrong byte. @returns the calls to threads, from its opening on */
async function callsToPut(t: TestContext, length: number): Promise<string[]> {
  const pieceLength = 16 * PIECE;
  const { sha1, metainfo, info, piece } = testContent([{ path: [], length }], { pieceLength });
  const folder = temporaryFolder();
  const storage = new Storage(join(folder, 'data'));
  t.after(() => storage.close());
  const { mock } = t.mock.method(ThreadCalls.prototype, 'call');
  await storage.open({ sha1, folder, metainfo }, info.pieceCount);
  const pieces = Array.from({ length: info.pieceCount }, (_, index) => index);
  const puts = pieces.map((index) => {
    const bytes = new Uint8Array(new SharedArrayBuffer(pieceLength));
    bytes.set(piece(index));
    if (index === 1) bytes[0]++;
    return storage.put(sha1, index, bytes, hashOfPiece(info, index));
  });
  assert.deepEqual(
    await Promise.all(puts),
    pieces.map((index) => index !== 1),
  );
  return mock.calls.map(({ arguments: [name, , work] }) => (name === 'run' ? work : name));
}

test('a small content needs no thread to verify its pieces', async (t) => {
  assert.deepEqual(await callsToPut(t, SMALL_CONTENT_BYTES), ['open', 'put']);
});

test('pieces that arrive together take one call to verify them, and one to write them', async (t) => {
  assert.deepEqual(await callsToPut(t, 2 * SMALL_CONTENT_BYTES), ['open', 'load', 'verify', 'put']);
});
