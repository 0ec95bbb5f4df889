import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { testScope } from '../../runtime/testing/test-scope.ts';
import { Bitfield } from '../base/bitfield.ts';
import { testContent } from '../store/testing/test-content.ts';
import { DamageCheck, PERIOD_MS } from './damage-check.ts';

/** Takes two reads. */
const PIECE = 512 * 1024;
const LAST_PIECE = 300_000;
const FILES = [
  { path: ['a'], length: PIECE + 10 },
  { path: ['b'], length: LAST_PIECE - 10 },
];
const { info, bytes } = testContent(FILES, { pieceLength: PIECE, padFiles: false });

function seeder(t: TestContext) {
  const { scope, clock } = testScope(t);
  const disk = { bytes: bytes.slice(), readBytes: 0, error: undefined as Error | undefined };
  const failures: Error[] = [];
  const download = { scope, info, state: 'seeding', isShared: true, have: Bitfield.full(info.pieceCount) } as const;
  const check = new DamageCheck(download, {
    async read({ piece, begin, length }, into) {
      if (disk.error) throw disk.error;
      disk.readBytes += length;
      into.set(disk.bytes.subarray(piece * PIECE + begin).subarray(0, length));
    },
    failed: (error) => failures.push(error),
  });
  /** A new connection fetches the beginning of a piece. */
  const fetch = async (piece: number, length: number, times: number) => {
    const connection = {};
    for (let i = 0; i < times; i++) check.uploading(connection, { piece, begin: 0, length }, length);
    await clock.advance(0);
  };
  return { clock, disk, failures, fetch };
}

test('ordinary uploads to many peers cause no hashing', async (t) => {
  const { disk, fetch } = seeder(t);
  for (let i = 0; i < 10; i++) await fetch(0, PIECE, 1);
  assert.equal(disk.readBytes, 0);
});

test('a piece that a peer fetches again is hashed, and the error names its files', async (t) => {
  const { disk, failures, fetch } = seeder(t);
  disk.bytes[info.size - 1] ^= 1;
  await fetch(0, PIECE, 2);
  assert.deepEqual(failures, []);
  await fetch(1, LAST_PIECE, 2);
  assert.partialDeepStrictEqual(
    failures.map((each) => ({ ...each })),
    [{ code: 'DAMAGED' }],
  );
  assert.match(failures[0].message, /^content\/a or content\/b is damaged/);
});

test('a failed read keeps its own cause', async (t) => {
  const { disk, failures, fetch } = seeder(t);
  disk.error = new Error('edited');
  await fetch(0, PIECE, 2);
  assert.deepEqual(failures, [disk.error]);
});

test('peers cause no more hashing than they download, and at most one for each piece and period', async (t) => {
  const { clock, disk, failures, fetch } = seeder(t);
  await fetch(1, 1, 1_000);
  assert.equal(disk.readBytes, 0);
  for (let i = 0; i < 10; i++) await fetch(1, LAST_PIECE, 10);
  assert.equal(disk.readBytes, LAST_PIECE);
  assert.deepEqual(failures, []);
  disk.bytes[PIECE] ^= 1;
  clock.tick(PERIOD_MS);
  await fetch(1, LAST_PIECE, 2);
  assert.equal(failures.length, 1);
});
