import assert from 'node:assert/strict';
import { closeSync, openSync, readFileSync, truncateSync, utimesSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { loadNative } from '../../../net/platform.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { TestPlace } from '../../../sharing/update/stage/testing/test-place.ts';
import { testManifest } from '../../base/manifest/testing/test-manifest.ts';
import { PEER_FILE } from '../../base/peer-file.ts';
import { areKnownZeros, knownZeros } from '../../base/zeros.ts';
import { peer } from '../../content/testing/test-managers.ts';
import { PeerDatabase } from '../database/database.ts';
import { PieceRows } from '../database/piece-rows.ts';
import { PlacedContent } from '../placed-content.ts';
import { MIB, noise, publish } from '../reuse/testing/test-versions.ts';
import { PIECE, TestCopy } from '../testing/test-copy.ts';

const native = await loadNative(() => import('../../disk/linux-file-calls.ts'));
const HOLE = 16 * MIB;
/** The first file makes all pieces end in the middle of the image's blocks. */
const filesOf = (seed: number) => ({
  a: noise(3, 0),
  image: Buffer.concat([noise(1_000, seed), Buffer.alloc(HOLE), noise(1_000, 9)]),
});
const treeOf = (seed: number) => testManifest(filesOf(seed), { name: 'lesson', pieceLength: PIECE });

/** Checks that all threads together read only a small part of the hole. */
async function readsLittle(act: () => Promise<unknown>): Promise<void> {
  const bytesRead = () => Number(/rchar: (\d+)/.exec(readFileSync('/proc/self/io', 'utf8'))![1]);
  const before = bytesRead();
  await act();
  const bytes = bytesRead() - before;
  assert.ok(bytes < HOLE / 2, `${bytes} bytes were read`);
}

function writeByte(path: string, offset: number): void {
  const fd = openSync(path, 'r+');
  writeSync(fd, 'x', offset);
  closeSync(fd);
}

async function downloaded(t: TestContext): Promise<TestCopy> {
  const copy = new TestCopy(t, filesOf(1));
  await copy.begin();
  await copy.complete();
  return copy;
}

/** Returns the pieces that a re-check finds wrong. */
async function recheck({ storage, sha1, pieces }: TestCopy): Promise<number[]> {
  await storage.of(sha1).markAllUnverified();
  const wrong: number[] = [];
  for (const piece of pieces) if (!(await storage.of(sha1).check(piece))) wrong.push(piece);
  return wrong;
}

describe('Pieces of zeros', () => {
  it('reach the store without any bytes to inspect', async (t) => {
    const put = t.mock.method(PlacedContent.prototype, 'write');
    await (await publish(t, undefined, filesOf(1), { pieceLength: PIECE })).get(await peer(t));
    const withBytes = put.mock.calls.flatMap((call) => call.arguments[0]).filter(({ bytes }) => !areKnownZeros(bytes));
    assert.deepEqual(new Set(withBytes.map(({ piece }) => piece)), new Set([0, HOLE / PIECE]));
  });

  it('are refused where the torrent has other bytes', async (t) => {
    const copy = new TestCopy(t, filesOf(1));
    await copy.begin();
    const zeros = [0, 1].map((piece) => ({ piece, bytes: knownZeros(PIECE) }));
    assert.deepEqual(await copy.storage.of(copy.sha1).write(zeros), [false, true]);
  });

  it('do not fill a group, so they cause few syncs', (t) => {
    const database = PeerDatabase.open(join(temporaryFolder(), PEER_FILE));
    t.after(() => database.close());
    const rows = new PieceRows(database, treeOf(1).info, () => new Map());
    for (let piece = 1; piece <= 64; piece++) rows.join(piece);
    assert.equal(rows.groupBytes, PIECE);
  });

  it('are checked without being read', { skip: !native }, async (t) => {
    const copy = await downloaded(t);
    // A thread reads its code first.
    await recheck(copy);
    await readsLittle(async () => assert.deepEqual(await recheck(copy), []));
  });

  it('are wrong if the file has a byte in the hole, or ends there', async (t) => {
    const copy = await downloaded(t);
    const last = HOLE / PIECE;
    writeByte(copy.path('image'), 8 * PIECE - 4);
    truncateSync(copy.path('image'), (last - 1) * PIECE + 100);
    assert.deepEqual(await recheck(copy), [7, last - 1, last]);
  });

  it('are not read by an update, even if the file was touched', { skip: !native }, async () => {
    const place = new TestPlace(() => native!);
    const path = join(place.top, 'image');
    await place.update(treeOf(1));
    for (const seed of [2, 3]) {
      const next = treeOf(seed);
      await readsLittle(() => place.update(next));
      assert.ok(readFileSync(path).equals(filesOf(seed).image));
      utimesSync(path, 1, 1);
    }
    assert.deepEqual(place.kept, []);
  });

  it('do not hide an edit from an update', async () => {
    const place = new TestPlace(() => native ?? {});
    await place.update(treeOf(1));
    writeByte(join(place.top, 'image'), HOLE / 2);
    await place.update(treeOf(2));
    assert.ok(readFileSync(join(place.top, 'image')).equals(filesOf(2).image));
    assert.equal(place.kept.length, 1);
  });
});
