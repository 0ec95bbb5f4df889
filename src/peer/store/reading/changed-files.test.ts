import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { layOut } from '../../../bittorrent/content-layout.ts';
import { tableOf } from '../../../bittorrent/files/table-builder.ts';
import { testScope } from '../../../runtime/testing/test-scope.ts';
import type { FileState } from '../../disk/file-layer.ts';
import type { StoreError } from '../messages/storage-messages.ts';
import { ChangedFiles, FREE_CHANGES, LONGEST_PAUSE, LONGEST_RESTORE_MS, REST_MS } from './changed-files.ts';

const PIECE = 1024;
const CHECK_MS = 10;

/** Two files of four pieces each on a simulated disk, with a clock that advances by checks and pauses. */
function setting(t: TestContext) {
  const { scope, clock } = testScope(t);
  const file = (name: string) => ({ path: [name], length: 4 * PIECE, kind: 'file', executable: false }) as const;
  const layout = layOut(tableOf('x', [file('a'), file('b')]), true, PIECE);
  const disk = [1, 1];
  const accepted = [1, 1];
  const wrong = new Set<number>();
  const checked: number[] = [];
  const failures: StoreError[] = [];
  let verified = 0;
  const stateOf = (index: number): FileState | undefined =>
    disk[index] === 0 ? undefined : { bytes: 4 * PIECE, mtimeNs: 0n, ctimeNs: BigInt(disk[index]), inode: 1n };
  const files = new ChangedFiles(scope, {
    layout,
    has: () => true,
    changed: async (indexes) =>
      new Map(indexes.filter((index) => disk[index] !== accepted[index]).map((index) => [index, stateOf(index)])),
    accept: (states) => {
      for (const index of states.keys()) accepted[index] = disk[index];
    },
    check: async (piece) => {
      await scope.sleep(CHECK_MS);
      checked.push(piece);
      return !wrong.has(piece) && disk[piece < 4 ? 0 : 1] !== 0;
    },
    verified: async () => {
      verified++;
    },
    failed: (error) => failures.push(error),
  });
  const touch = (index: number) => {
    disk[index] = Math.max(disk[index], accepted[index]) + 1;
  };
  const pass = (ms: number) => clock.advance(ms);
  return { files, disk, wrong, checked, failures, touch, pass, verified: () => verified };
}

describe('Files that changed while they were shared', () => {
  it('are hashed again, first the pieces that uploads wait for, while unchanged files are still sent', async (t) => {
    const { files, touch, checked, pass, verified, failures } = setting(t);
    assert.equal(await files.inspect(0, PIECE), false);
    touch(0);
    // Several peers notice at the same time.
    const inspections = await Promise.all([files.inspect(0, PIECE), files.inspect(PIECE, PIECE)]);
    assert.deepEqual(inspections, [true, false]);
    assert.ok(files.isUnproven(3 * PIECE, 1));
    assert.ok(!files.isUnproven(4 * PIECE, 4 * PIECE), 'the other file');
    let isSent = false;
    void files.prove(3 * PIECE + 5, 1).then(() => {
      isSent = true;
    });
    await pass(CHECK_MS);
    assert.equal(isSent, false);
    await pass(2 * CHECK_MS);
    assert.deepEqual([isSent, checked.includes(3)], [true, true]);
    await pass(10 * CHECK_MS);
    assert.deepEqual(checked.toSorted(), [0, 1, 2, 3]);
    assert.deepEqual([verified(), files.isUnproven(0, 8 * PIECE), failures], [1, false, []]);
  });

  it('are given up early if another version can follow, but not for a touch of each file', async (t) => {
    const { files, touch, pass, failures } = setting(t);
    files.givesUpEarly = () => true;
    const change = async (index: number) => {
      touch(index);
      await files.inspect(4 * index * PIECE, PIECE);
      await pass(LONGEST_PAUSE * 8 * CHECK_MS);
    };
    for (let round = 0; round < FREE_CHANGES; round++) for (const index of [0, 1]) await change(index);
    assert.deepEqual(failures, []);
    await change(1);
    assert.match(failures[0].message, /b was changed/);
  });

  it('are given up if they are wrong and no program writes to them', async (t) => {
    const { files, touch, wrong, pass, failures } = setting(t);
    wrong.add(2);
    touch(0);
    await files.inspect(0, PIECE);
    const waiting = assert.rejects(files.prove(2 * PIECE, 1), /a was changed by another program; put it back/);
    await pass(REST_MS + 5 * CHECK_MS);
    await waiting;
    assert.equal(failures[0]?.code, 'CHANGED');
  });

  it('are given up if they are deleted', async (t) => {
    const { files, disk, pass, failures } = setting(t);
    disk[1] = 0;
    await files.inspect(4 * PIECE, 1);
    const waiting = assert.rejects(files.prove(4 * PIECE, 1), /b no longer exists/);
    await pass(REST_MS + 5 * CHECK_MS);
    await waiting;
    assert.equal(failures[0]?.code, 'MISSING');
  });

  it('are not given up while a copy is being restored, up to a time limit', async (t) => {
    const { files, touch, wrong, checked, pass, failures, verified } = setting(t);
    wrong.add(2);
    touch(0);
    await files.inspect(0, PIECE);
    for (let written = 0; written < 20; written++) {
      await pass(REST_MS / 2);
      touch(0);
    }
    assert.ok(checked.length <= 8, `hashed ${checked.length} pieces of a file that was being written`);
    wrong.clear();
    await pass(3 * REST_MS);
    assert.deepEqual([verified(), files.isUnproven(0, 4 * PIECE), failures], [1, false, []]);
    wrong.add(2);
    touch(0);
    await files.inspect(0, PIECE);
    for (let ms = 0; ms <= LONGEST_RESTORE_MS + REST_MS; ms += REST_MS / 2) {
      await pass(REST_MS / 2);
      touch(0);
    }
    assert.equal(failures.length, 1);
  });

  it('cost little however often they are touched, and are still sent', async (t) => {
    const { files, touch, checked, pass } = setting(t);
    const seconds = 600;
    let sent = 0;
    let isReading = false;
    const read = async () => {
      isReading = true;
      await files.inspect(0, PIECE);
      await files.prove(0, 4 * PIECE);
      sent++;
      isReading = false;
    };
    for (let second = 0; second < seconds; second++) {
      touch(0);
      if (!isReading) void read();
      await pass(1_000);
    }
    const first = checked.length;
    assert.ok(sent > 10, `sent ${sent} times`);
    // Two pieces are hashed at the same time.
    const share = (first * CHECK_MS) / 2 / (seconds * 1_000);
    assert.ok(share < 2 / LONGEST_PAUSE, `${share} of the time was spent on hashing`);
  });
});
