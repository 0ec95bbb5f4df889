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

test('a content without a name takes one line', () => {
  const numbers = { seeders: 12_345, leechers: 678, completed: 1_234_567, sharedAt: 1 };
  const nameless = { name: null, size: null, sha1: 'a'.repeat(40), ...numbers };
  const named = { name: 'film.mkv', size: 1_023 * 2 ** 20, sha1: 'b'.repeat(40), ...numbers };
  for (const contents of [[nameless], [nameless, named], [nameless, { ...named, sharedBy: ['teacher'] }]]) {
    for (const room of [80, 100, 160]) {
      const lines = contentLines(contents, room);
      assert.equal(lines.length, 1 + contents.length, lines.join('\n'));
      assert.match(lines[1], /^a{40} +- +12345 /);
      assert.ok(lines.every((line) => line.length <= room));
    }
  }
});
