import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { ROOT, testFiles, tierOf } from '../tiers.ts';

test('the name and the place of a file choose its tier', () => {
  for (const [path, tier] of [
    ['src/net/address.test.ts', 'quick'],
    ['test/platforms/wine.soak.test.ts', 'soak'],
    ['test/smoke/docs.test.ts', 'quick'],
    ['test/cli.test.ts', 'system'],
    ['test/faults/kills.test.ts', 'system'],
    ['src/cluster/etcd/etcd.system.test.ts', 'system'],
    ['test/faults/pause.timing.test.ts', 'timing'],
  ]) {
    assert.equal(tierOf(path), tier, path);
  }
});

test('no quick test needs another program', () => {
  const files = testFiles('quick');
  assert.ok(files.includes('test/harness/tiers.test.ts'));
  const needy = files.filter((path) => /\bmissing[A-Z]\w+\(/.test(readFileSync(join(ROOT, path), 'utf8')));
  assert.deepEqual(needy, [], 'name them *.system.test.ts');
});
