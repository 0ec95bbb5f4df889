import assert from 'node:assert/strict';
import { test } from 'node:test';
import { contentLines } from './content-lines.ts';

test('every content is listed with something that `get` takes', () => {
  const names = ['plain', 'twice', 'twice', null, 'long '.repeat(30), 'hid\u202eden'];
  const numbers = { size: 1, seeders: 1, leechers: 0, completed: 0, sharedAt: 1 };
  const contents = names.map((name, i) => ({ name, sha1: `${i}`.repeat(40), sharedBy: ['teacher'], ...numbers }));
  const lines = contentLines(contents, 80);
  assert.match(lines[1], /^plain +1 B .* teacher$/);
  assert.deepEqual(
    contents.map(({ sha1 }) => lines.some((line) => line.includes(sha1))),
    [false, true, true, true, true, true],
  );
  assert.match(contentLines(contents.slice(0, 1), 160)[1], / 0{40}$/);
});
