import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { describe, it } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import * as fc from 'fast-check';
import { formatInfoHash } from '../../../bittorrent/info-hash.ts';
import { TEST_MTIME_US, testManifest } from '../../../peer/base/manifest/testing/test-manifest.ts';
import { workFoldersOf } from '../../../peer/disk/place.ts';
import { entriesOf, readEntries } from './testing/random-trees.ts';
import { PIECE_LENGTH, TestPlace, versionOf } from './testing/test-place.ts';

type Files = Record<string, string>;

/** Four files fill a piece. */
const text = (start: string) => start.padEnd(PIECE_LENGTH / 4, '.');
const nameOf = (at: number) => `part-${Math.floor(at / 100)}/file-${String(at).padStart(3, '0')}`;
const many = (count: number): Files =>
  Object.fromEntries(Array.from({ length: count }, (_, at) => [nameOf(at), text(`${at}`)]));

async function following(first: Files) {
  const place = new TestPlace(() => ({}));
  place.style = { onEdit: 'keep' };
  const folder = {
    place,
    publish: (files: Files) => place.update(versionOf(entriesOf(files))),
    write: (path: string, bytes: string) => fs.writeFileSync(join(place.top, path), bytes),
    files: () => Object.fromEntries([...readEntries(place.top)].filter(([, each]) => each !== '/')),
  };
  await folder.publish(first);
  place.suspects = [];
  return folder;
}

describe('An update that trusts its records', () => {
  it('deals only with the piece that changed, and its records name the long lists by their hashes', async () => {
    const files = many(400);
    const { place, publish, files: there } = await following(files);
    const work = workFoldersOf(place.place).beside;
    let bases: string[] | undefined;
    for (const changed of ['one', 'two', 'three']) {
      files[nameOf(201)] = text(changed);
      const { record } = await publish(files);
      assert.deepEqual([...record.files.indexes], [200, 201, 202, 203]);
      assert.ok(fs.statSync(join(work, 'previous/version.json')).size < 1_500);
      bases ??= fs.readdirSync(join(work, 'bases'));
      assert.deepEqual(fs.readdirSync(join(work, 'bases')), bases);
    }
    assert.deepEqual(there(), files);
    await place.revert();
    assert.deepEqual([there(), place.kept], [{ ...files, [nameOf(201)]: text('two') }, []]);
  });

  it('refuses a previous version whose base is damaged, and changes nothing', async () => {
    const { place, publish, files } = await following(many(400));
    await publish(many(401));
    const bases = join(workFoldersOf(place.place).beside, 'bases');
    for (const name of fs.readdirSync(bases)) fs.appendFileSync(join(bases, name), 'x');
    await assert.rejects(place.revert(), { code: 'BAD_WORK_FOLDER', message: /damaged/ });
    assert.deepEqual(files(), many(401));
    await publish(many(402));
    await place.revert();
    assert.deepEqual(files(), many(401));
  });

  it('gives a new mode or time to a file whose bytes stay', async () => {
    const { place } = await following({ a: text('a') });
    const version = (mode: number, mtimeUs: number, z: string) =>
      testManifest(
        { ...many(8), 'part-0/file-001': { bytes: text('1'), mode, mtimeUs }, z },
        { name: 'lesson', pieceLength: PIECE_LENGTH },
      );
    await place.update(version(0o644, TEST_MTIME_US, 'one'));
    const { record } = await place.update(version(0o600, TEST_MTIME_US + 5e6, 'two'));
    const { mode, mtimeMs } = fs.statSync(join(place.top, nameOf(1)));
    assert.deepEqual(
      [[...record.files.indexes], mode & 0o777, Math.floor(mtimeMs)],
      [[1, 8], 0o600, Math.floor(TEST_MTIME_US / 1000) + 5000],
    );
  });

  it('sends no edit that nobody has noticed yet', async () => {
    const { place, write } = await following(many(12));
    write(nameOf(1), text('my secret'));
    const { info, metainfo } = versionOf(entriesOf({ ...many(12), [nameOf(9)]: text('new') }));
    const locked = new place.Locked(place.place, {});
    await locked.recover();
    const next = { sha1: formatInfoHash(info.infoHash), metainfo, manifest: undefined, unwanted: undefined };
    const { have } = await locked.open(place.liveRecord(), { ...next, onEdit: 'keep' });
    assert.equal(have[0], 0b1100_0000);
    const into = Buffer.alloc(PIECE_LENGTH);
    assert.throws(() => locked.read(0, into), { code: 'LOST_PIECES', pieces: [0] });
    assert.equal(into.includes('secret'), false);
    locked.read(PIECE_LENGTH, into);
    await locked.unlock('staged');
  });

  it('ends like one that inspects everything, whether or not the edits were noticed', async () => {
    const path = fc.nat(23).map(nameOf);
    const round = fc.record({
      edited: fc.array(path, { maxLength: 2 }),
      isNoticed: fc.boolean(),
      changed: fc.array(fc.tuple(path, fc.constantFrom('same length', 'longer', 'removed', 'renamed')), {
        maxLength: 3,
      }),
    });
    const property = fc.asyncProperty(fc.array(round, { minLength: 1, maxLength: 4 }), async (rounds) => {
      const files = many(24);
      const trusting = await following(files);
      const looking = await following(files);
      looking.place.suspects = undefined;
      for (const [number, { edited, isNoticed, changed }] of rounds.entries()) {
        const there = edited.filter((each) => each in files);
        for (const each of there)
          for (const { write } of [trusting, looking]) write(each, text(`mine ${number} ${each}`));
        trusting.place.suspects = isNoticed ? there : [];
        for (const [each, how] of changed) {
          if (how === 'renamed' && each in files) files[`${each}-renamed`] = files[each];
          if (how === 'removed' || how === 'renamed') delete files[each];
          else files[each] = text(`new ${number}`) + (how === 'longer' ? 'more' : '');
        }
        files.z = `version ${number}`;
        for (const { publish } of [trusting, looking]) await publish(files);
        assert.deepEqual(trusting.files(), looking.files());
      }
      for (const { place } of [trusting, looking]) fs.rmSync(place.place.folder, { recursive: true });
    });
    await fc.assert(property, { numRuns: 25 });
  });
});

describe('An update that checks for edits itself', () => {
  const EDITS: Record<string, (path: string) => void> = {
    'same length and time'(path) {
      const { size, atime, mtime } = fs.statSync(path);
      fs.writeFileSync(path, 'x'.repeat(size));
      fs.utimesSync(path, atime, mtime);
    },
    longer: (path) => fs.appendFileSync(path, 'mine'),
    deleted: (path) => fs.rmSync(path),
    'now a folder'(path) {
      fs.rmSync(path);
      fs.mkdirSync(path);
    },
    'now behind a link'(path) {
      fs.renameSync(dirname(path), `${dirname(path)}-moved`);
      fs.symlinkSync(`${basename(dirname(path))}-moved`, dirname(path));
    },
  };

  it('plans only the piece that changed', async () => {
    const { place, publish } = await following(many(400));
    place.style = {};
    place.suspects = undefined;
    const { record } = await publish({ ...many(400), [nameOf(201)]: text('new') });
    assert.deepEqual([...record.files.indexes], [200, 201, 202, 203]);
  });

  for (const [name, edit] of Object.entries(EDITS)) {
    it(`ends like one that plans every file, if an unchanged file is edited: ${name}`, async () => {
      const first = { ...many(8), 'part-0/empty': '', z: 'one' };
      const outcome = async (onEdit, path, isLate, plansAll) => {
        const { place, publish, files } = await following(first);
        // The clock of the file system must move before the edit.
        await pause(11);
        place.style = { onEdit };
        place.suspects = undefined;
        place.record = { ...place.record, isApplied: !plansAll };
        place.beforeSwitch = () => {
          place.beforeSwitch = () => {};
          edit(join(place.top, path));
        };
        if (!isLate) place.beforeSwitch();
        await publish({ ...first, z: 'two' });
        if (onEdit === 'rename') assert.equal(files()[path], first[path]);
        return files();
      };
      for (const onEdit of ['rename', 'keep']) {
        for (const path of [nameOf(1), 'part-0/empty']) {
          for (const isLate of [false, true]) {
            assert.deepEqual(await outcome(onEdit, path, isLate, false), await outcome(onEdit, path, isLate, true));
          }
        }
      }
    });
  }
});

describe('A folder that was restored from a copy', () => {
  const FILES = { a: 'one', 'sub/b': 'two', 'sub/c': 'three' };
  const restore = (top: string) => {
    fs.cpSync(top, `${top}.backup`, { recursive: true });
    fs.rmSync(top, { recursive: true });
    fs.renameSync(`${top}.backup`, top);
  };

  for (const own of [{}, { answer: 'mine', a: 'edited' }] as Files[]) {
    it(`gets hidden files, also in a later version, with ${Object.keys(own).length} files of the user`, async () => {
      const { place, publish, write, files } = await following(FILES);
      place.suspects = undefined;
      restore(place.top);
      for (const [path, bytes] of Object.entries(own)) write(path, bytes);
      await publish({ ...FILES, d: 'four' });
      await publish({ ...FILES, '.gitignore': 'build' });
      assert.deepEqual(files(), { ...FILES, ...own, '.gitignore': 'build' });
    });
  }

  it('is told from a folder of the user that only has the same name, and one of the files', async () => {
    const { place, publish, write } = await following(FILES);
    place.suspects = undefined;
    restore(place.top);
    for (const path of ['sub/b', 'sub/c']) write(path, 'my project');
    await assert.rejects(publish({ ...FILES, '.envrc': 'run' }), { code: 'FOLDER_EXISTS' });
  });
});

describe('A cache leaves no copy', () => {
  for (const cache of ['.DS_Store', 'sub/Thumbs.db', '__pycache__/a.cpython-311.pyc', 'a.pyc']) {
    for (const onEdit of ['keep', 'rename']) {
      it(`${cache}, ${onEdit === 'keep' ? 'followed' : 'updated'}: if the user's programs have made it first, or rewritten it`, async () => {
        const { place, publish, write, files } = await following({ 'sub/a': 'a', '__pycache__/b.pyc': 'b' });
        place.style = { onEdit };
        for (const published of ['one', 'two']) {
          write(cache, 'by a program');
          await publish({ 'sub/a': 'a', '__pycache__/b.pyc': 'b', [cache]: published });
          assert.deepEqual([files()[cache], place.kept], [published, []]);
        }
        fs.appendFileSync(join(workFoldersOf(place.place).beside, 'previous/files/lesson', cache), 'still open');
        write(cache, 'by a program');
        await publish({ 'sub/a': 'a' });
        assert.deepEqual([files(), place.kept], [{ 'sub/a': 'a' }, []]);
      });
    }
  }
});
