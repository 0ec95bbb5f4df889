import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ContentFile } from '../../../bittorrent/content-layout.ts';
import { filePathsOf } from './file-paths.ts';

const file = (name: string): ContentFile => ({
  path: ['top', name],
  length: 1,
  offset: 0,
  kind: 'file',
  executable: false,
});

test('versions share their paths only if they have the same files', () => {
  const [a, b, c] = ['a', 'b', 'c'].map(file);
  assert.equal(filePathsOf([a, b]).paths, filePathsOf([a, { ...b, length: 2 }]).paths);
  for (const [files, paths] of [
    [[a], ['top/a']],
    [
      [a, c],
      ['top/a', 'top/c'],
    ],
    [
      [a, b, c],
      ['top/a', 'top/b', 'top/c'],
    ],
    [
      [a, { ...b, kind: 'pad' }],
      ['top/a', ''],
    ],
  ] as const) {
    filePathsOf([a, b]);
    const found = filePathsOf(files);
    assert.deepEqual(found.paths, paths);
    assert.deepEqual(
      [...found.indexes],
      paths.flatMap((path, index) => (path === '' ? [] : [[path, index]])),
    );
  }
});
