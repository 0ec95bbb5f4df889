import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { CHANGE_BYTES, QUIET_SHARE, SpareMemory } from './spare-memory.ts';

it('Freed memory is returned once after each large change, when the peer is quiet', () => {
  let [bytes, releases] = [0, 0];
  const memory = new SpareMemory(
    () => bytes,
    () => releases++,
  );
  const releasesAfter = (changeBytes: number, busyShare: number) => {
    bytes += changeBytes;
    memory.look(busyShare);
    return releases;
  };
  assert.equal(releasesAfter(CHANGE_BYTES - 1, 0), 0);
  assert.equal(releasesAfter(3 * CHANGE_BYTES, QUIET_SHARE), 0);
  assert.equal(releasesAfter(0, 0), 1);
  assert.equal(releasesAfter(0, 0), 1);
  assert.equal(releasesAfter(-CHANGE_BYTES, 0), 2);
});

it('No code of the product forces a garbage collection', () => {
  const cwd = join(import.meta.dirname, '../..');
  const paths = globSync('**/*.ts', { cwd }).filter((path) => !path.endsWith('.test.ts'));
  const forces = /expose[-_]gc|\bgc\(|collectGarbage|measureMemory|queryObjects/;
  assert.ok(paths.length > 100);
  assert.deepEqual(
    paths.filter((path) => forces.test(readFileSync(join(cwd, path), 'utf8'))),
    [],
  );
});
