import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { differentFiles, FoundFilesBuilder, fileIn, filesIn, withFiles } from './found-files.ts';
import type { FoundFile } from './source.ts';

function fileOf(path: string, length: number): FoundFile {
  const state = { bytes: length, mtimeNs: 1n, ctimeNs: 1n, inode: 1n };
  return { path: path.split('/'), length, executable: false, mode: 0o644, mtimeUs: 1, state, isSettled: length !== 2 };
}

function scanOf(files: ReadonlyMap<string, FoundFile>) {
  const builder = new FoundFilesBuilder();
  for (const path of [...files.keys()].sort()) builder.add(files.get(path)!);
  return builder.finish('top');
}

test('any file can be added, changed and deleted, with the result of a new scan', () => {
  const paths = Array.from({ length: 60 }, (_, index) => `${index % 7}/${index}`);
  const files = new Map<string, FoundFile>();
  let found = scanOf(files);
  for (const length of [0, 2, undefined]) {
    for (const path of paths) {
      const before = found;
      const file = length === undefined ? undefined : fileOf(path, length);
      if (file) files.set(path, file);
      else files.delete(path);
      found = withFiles(found, new Map([[path, file]]));
      assert.deepEqual([...filesIn(found)], [...filesIn(scanOf(files))]);
      assert.deepEqual([fileIn(found, path), differentFiles(before, found)], [file, [path]]);
    }
    assert.equal(found.unsettled, scanOf(files).unsettled);
  }
});

test('many changes in one call give the result of a new scan, and only the changed paths differ', async () => {
  // The order of UTF-16 differs from that of UTF-8 for the last two.
  const name = fc.constantFrom('a', 'a-b', 'a.b', 'a0', 'ä', '\u{1f600}', '\uff5e');
  const path = fc.array(name, { minLength: 1, maxLength: 3 }).map((names) => `${names.join('/')}.txt`);
  const changes = fc.array(fc.tuple(path, fc.option(fc.nat(3), { freq: 3 })), { maxLength: 20 });
  const check = fc.property(fc.array(changes, { maxLength: 5 }), (history) => {
    const files = new Map<string, FoundFile>();
    let found = scanOf(files);
    for (const step of history) {
      const before = found;
      const changed = new Map(step.map(([path, length]) => [path, length === null ? undefined : fileOf(path, length)]));
      const different = [...changed.keys()].filter((path) => files.get(path)?.length !== changed.get(path)?.length);
      for (const [path, file] of changed) {
        if (file) files.set(path, file);
        else files.delete(path);
      }
      found = withFiles(before, changed);
      assert.deepEqual([...filesIn(found)], [...filesIn(scanOf(files))]);
      assert.deepEqual(differentFiles(before, found).sort(), different.sort());
    }
  });
  await fc.assert(check);
});

test('a file differs if only its mode, its inode or one of its times does', () => {
  const file = fileOf('a', 1);
  const one = scanOf(new Map([['a', file]]));
  const states = [{ inode: 2n }, { mtimeNs: 2n }, { ctimeNs: 2n }].map((change) => ({ ...file.state, ...change }));
  for (const other of [{ ...file, mode: 0o600 }, ...states.map((state) => ({ ...file, state }))]) {
    assert.deepEqual(differentFiles(one, scanOf(new Map([['a', other]]))), ['a']);
  }
});
