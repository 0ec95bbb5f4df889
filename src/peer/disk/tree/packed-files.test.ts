import assert from 'node:assert/strict';
import { test } from 'node:test';
import { differentFiles, FilePacker, fileIn, withFiles } from './packed-files.ts';
import type { FoundFile } from './source.ts';

function fileOf(path: string, length: number): FoundFile {
  const state = { bytes: length, changed: '1 1', inode: '1' };
  return { path: path.split('/'), length, executable: false, mode: 0o644, mtimeUs: 1, state, isSettled: length !== 2 };
}

function pack(files: ReadonlyMap<string, FoundFile>) {
  const packer = new FilePacker();
  for (const path of [...files.keys()].sort()) packer.add(files.get(path)!);
  return packer.finish();
}

test('any file can be added, changed and deleted, with the result of a new scan', () => {
  const paths = Array.from({ length: 500 }, (_, index) => `${index % 7}/${index}`);
  const files = new Map<string, FoundFile>();
  let packed = pack(files);
  for (const length of [0, 2, undefined]) {
    for (const path of paths) {
      const [before, file] = [packed, length === undefined ? undefined : fileOf(path, length)];
      if (file) files.set(path, file);
      else files.delete(path);
      packed = withFiles(packed, new Map([[path, file]]));
      assert.equal(JSON.stringify(packed.batches), JSON.stringify(pack(files).batches));
      assert.deepEqual([fileIn(packed, path), differentFiles(before, packed)], [file, [path]]);
    }
    assert.deepEqual(packed, pack(files));
    assert.ok(length === undefined || packed.batches.length > 2);
  }
});
