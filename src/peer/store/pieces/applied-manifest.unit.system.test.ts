import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import {
  chmodSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { before, describe, it, type TestContext } from 'node:test';
import { TEST_MTIME_US, testManifest } from '../../base/manifest/testing/test-manifest.ts';
import { modeOf, PIECE, TestCopy } from '../testing/test-copy.ts';

const NOBODY = 65_534;
const PHOTO_US = 1_563_105_600_123_457;
const timeOf = (path: string) => Number(statSync(path, { bigint: true }).mtimeNs / 1000n);

/** Piece 0 has all small files, and the start of `private/large`. */
const THINGS = {
  empty: { bytes: '', mode: 0o640 },
  open: { bytes: 'for all', mode: 0o666 },
  photo: { bytes: 'old', mtimeUs: PHOTO_US },
  private: { isFolder: true, mode: 0o700 },
  'private/a-script': { bytes: 'run', mode: 0o755 },
  'private/large': { bytes: randomBytes(2 * PIECE), mode: 0o400 },
  unused: { isFolder: true },
  way: { target: 'photo' },
} as const;

function assertExact(copy: TestCopy): void {
  const names = ['empty', 'open', 'photo', 'private', 'private/a-script', 'private/large', 'unused'];
  assert.deepEqual(
    names.map((name) => [name, modeOf(copy.path(name)), timeOf(copy.path(name))]),
    [0o640, 0o644, 0o644, 0o700, 0o755, 0o400, 0o755].map((mode, at) => [
      names[at],
      mode,
      names[at] === 'photo' ? PHOTO_US : TEST_MTIME_US,
    ]),
  );
  assert.equal(readlinkSync(copy.path('way')), 'photo');
}

/** Returns a finished download that is not open. */
async function completeCopy(t: TestContext): Promise<TestCopy> {
  const copy = new TestCopy(t, THINGS);
  await copy.begin();
  await copy.giveManifest();
  await copy.complete();
  await copy.close();
  return copy;
}

describe('The manifest of a download', { skip: process.platform === 'win32' }, () => {
  before(() => process.umask(0o022));

  it('gives files their modes from the start and their times at the end, which the store takes for no edit', async (t) => {
    const copy = new TestCopy(t, THINGS);
    await copy.begin();
    await copy.giveManifest();
    await copy.put([0]);
    assert.deepEqual([modeOf(copy.path('private')), modeOf(copy.part('private/large'))], [0o700, 0o600]);
    await copy.begin();
    assert.deepEqual(await copy.complete(), []);
    assertExact(copy);
    assert.deepEqual([copy.reports, await copy.read()], [[[]], copy.tree.data]);
    assert.equal((await copy.open()).unverified.count, 0);
    await copy.storage.remove(copy.sha1, true);
    assert.deepEqual(readdirSync(copy.folder), []);
  });

  it('is applied to the existing files if it arrives late, or after the last piece and before a restart', async (t) => {
    for (const pieces of [[0], [0, 1, 2]]) {
      const copy = new TestCopy(t, THINGS);
      await copy.begin();
      await copy.put(pieces);
      await copy.begin();
      await copy.giveManifest();
      assert.equal(timeOf(copy.path('photo')), PHOTO_US);
      if (pieces.length === 1) assert.equal(modeOf(copy.part('private/large')), 0o600);
      const { unverified, isSettled } = await copy.begin();
      assert.deepEqual([unverified.count, isSettled, await copy.complete()], [0, false, []]);
      assertExact(copy);
    }
  });

  it('does not undo what the user changes later, even when it repairs another file', async (t) => {
    const copy = await completeCopy(t);
    chmodSync(copy.path('open'), 0o600);
    rmSync(copy.path('photo'));
    await copy.begin();
    await copy.complete();
    assert.equal(modeOf(copy.path('open')), 0o600);
    chmodSync(copy.path('open'), 0o644);
    assertExact(copy);
  });

  it('does not undo it either if a file in the same piece is repaired in a much later run', async (t) => {
    const copy = await completeCopy(t);
    chmodSync(copy.path('open'), 0o700);
    utimesSync(copy.path('open'), 1, 1);
    await copy.begin();
    await copy.complete();
    await copy.close();
    rmSync(copy.path('photo'));
    await copy.begin();
    await copy.complete();
    assert.deepEqual([modeOf(copy.path('open')), timeOf(copy.path('open'))], [0o700, 1_000_000]);
    assert.equal(timeOf(copy.path('photo')), PHOTO_US);
  });

  it('does not undo it either if the next manifest changes only other files', async (t) => {
    const copy = await completeCopy(t);
    chmodSync(copy.path('open'), 0o700);
    utimesSync(copy.path('open'), 1, 1);
    await copy.begin();
    await copy.giveManifest(testManifest({ ...THINGS, photo: 'old' }, { pieceLength: PIECE }).manifest);
    await copy.complete();
    assert.deepEqual([modeOf(copy.path('open')), timeOf(copy.path('open'))], [0o700, 1_000_000]);
    assert.equal(timeOf(copy.path('photo')), TEST_MTIME_US);
  });

  it('does not open files again that the user has closed, if it arrives late', async (t) => {
    const names = ['open', 'private/a-script'];
    const late = new TestCopy(t, THINGS);
    await late.begin();
    await late.put([0]);
    await late.close();
    for (const name of names) chmodSync(late.path(name), 0o600);
    await late.begin();
    await late.giveManifest();
    assert.deepEqual(await late.complete(), []);
    assert.deepEqual([names.map((name) => modeOf(late.path(name))), late.reports.at(-1)], [[0o600, 0o700], []]);
  });

  it('leaves no file open if it arrives late', { skip: process.platform !== 'linux' }, async (t) => {
    const copy = new TestCopy(t, THINGS);
    await copy.begin();
    await copy.put([0]);
    await copy.begin();
    await copy.giveManifest();
    const targetOf = (fd: string) => {
      try {
        return readlinkSync(`/proc/self/fd/${fd}`);
      } catch {
        // It was closed meanwhile, like the one that listed them.
        return '';
      }
    };
    const open = readdirSync('/proc/self/fd').map(targetOf);
    assert.deepEqual(
      open.filter((path) => path.startsWith(copy.folder)),
      [],
    );
  });

  it('can be replaced by one with other modes and links', async (t) => {
    const copy = new TestCopy(t, THINGS);
    await copy.begin();
    const former = { ...THINGS, photo: { bytes: 'old', mode: 0o600 }, way: { target: 'open' }, z: { target: 'open' } };
    await copy.giveManifest(testManifest(former, { pieceLength: PIECE }).manifest);
    await copy.complete();
    await copy.giveManifest();
    assert.deepEqual(await copy.storage.of(copy.sha1).finish(true), []);
    assertExact(copy);
    assert.ok(!readdirSync(copy.path()).includes('z'));
  });

  it("leaves the user's files as they are, whether they are shared, correct already, or completed", async (t) => {
    const bytes = randomBytes(2 * PIECE);
    for (const [there, isShared] of [
      [bytes, true],
      [bytes, false],
      [bytes.subarray(0, PIECE), false],
    ] as const) {
      const copy = new TestCopy(t, { '': { bytes, mode: 0o644 } });
      writeFileSync(copy.path(), there, { mode: 0o600 });
      await copy.begin({ isShared, manifest: copy.tree.manifest.bytes });
      await copy.complete();
      assert.deepEqual([modeOf(copy.path()), readFileSync(copy.path())], [0o600, bytes]);
      assert.notEqual(timeOf(copy.path()), TEST_MTIME_US);
    }
  });

  it('lets a user who is not root repair and delete read-only files in read-only folders', async (t) => {
    const bytes = randomBytes(PIECE);
    const locked = { isFolder: true, mode: 0o555 } as const;
    const file = { bytes, mode: 0o444 };
    const copy = new TestCopy(t, { '': locked, sub: locked, 'sub/damaged': file, 'sub/lost': file });
    await copy.begin();
    await copy.giveManifest();
    await copy.complete();
    await copy.close();
    chmodSync(copy.path('sub'), 0o755);
    chmodSync(copy.path('sub/damaged'), 0o644);
    writeFileSync(copy.path('sub/damaged'), 'damage', { flag: 'r+' });
    rmSync(copy.path('sub/lost'));
    chmodSync(copy.path('sub/damaged'), 0o444);
    chmodSync(copy.path('sub'), 0o555);
    const isRoot = process.geteuid!() === 0;
    if (isRoot) {
      // This loads the modules that hash, overwrite and remove files, which an ordinary user may not be able to reach.
      const other = await completeCopy(t);
      writeFileSync(other.path('photo'), 'new');
      await other.begin({}, true);
      await other.complete();
      await other.storage.remove(other.sha1, true);
      execFileSync('chown', ['-R', String(NOBODY), copy.folder]);
      process.seteuid!(NOBODY);
    }
    try {
      await copy.begin({}, true);
      await copy.complete();
      for (const name of ['sub/damaged', 'sub/lost']) {
        const path = copy.path(name);
        assert.deepEqual([modeOf(path), timeOf(path), readFileSync(path)], [0o444, TEST_MTIME_US, bytes]);
      }
      assert.deepEqual([modeOf(copy.path()), modeOf(copy.path('sub'))], [0o555, 0o555]);
      await copy.storage.remove(copy.sha1, true);
    } finally {
      if (isRoot) process.seteuid!(0);
    }
    assert.deepEqual(readdirSync(copy.folder), []);
  });
});
