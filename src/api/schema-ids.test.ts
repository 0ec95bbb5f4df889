import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

test('no two schemas have one ID, because a program that uses a peer and a tracker has one registry for both', () => {
  const texts = globSync(join(import.meta.dirname, '**/*schemas.ts')).map((path) => readFileSync(path, 'utf8'));
  const ids = texts.flatMap((text) => text.match(/(?<=\bid: ')\w+/g) ?? []);
  assert.ok(ids.includes('Cluster') && ids.includes('FollowedFeed'));
  assert.deepEqual(
    ids.filter((id, at) => ids.indexOf(id) !== at),
    [],
  );
});
