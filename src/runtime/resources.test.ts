import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir, totalmem } from 'node:os';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { cgroupMemoryBytes, ownResources } from './resources.ts';

/** Returns the limit on a system with this /proc/self/cgroup, and these files in /sys/fs/cgroup. */
function limitWith(t: TestContext, groups: string, files: Record<string, string | number>): number {
  const root = mkdtempSync(join(tmpdir(), 'swarmkeeper-test-'));
  t.after(() => rmSync(root, { recursive: true }));
  const write = (path: string, content: string | number) => {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, `${content}\n`);
  };
  write(join(root, 'proc/self/cgroup'), groups);
  for (const [path, content] of Object.entries(files)) write(join(root, 'sys/fs/cgroup', path), content);
  return cgroupMemoryBytes(root);
}

test('the lowest limit of a cgroup and its parents counts', (t) => {
  const loose = { 'a/memory.max': 'max', 'a/b/memory.max': 900, 'a/b/c/memory.high': 'max', 'a/other/memory.max': 1 };
  assert.equal(limitWith(t, '0::/a/b/c', loose), 900);
  for (const folder of ['.', 'a', 'a/b', 'a/b/c']) {
    for (const file of ['memory.max', 'memory.high']) {
      assert.equal(limitWith(t, '0::/a/b/c', { ...loose, [`${folder}/${file}`]: 500 }), 500, `${folder}/${file}`);
    }
  }
  assert.equal(limitWith(t, '0::/', { 'memory.max': 500 }), 500, 'in a namespace');
});

test('version 1 counts too, also beside version 2 and in a container', (t) => {
  const groups = '5:cpu,cpuacct:/x\n4:memory:/a/b\n0::/';
  const unlimited = { 'memory/a/b/memory.limit_in_bytes': '9223372036854771712' };
  assert.equal(limitWith(t, groups, { ...unlimited, 'memory/a/memory.limit_in_bytes': 500 }), 500);
  assert.equal(limitWith(t, groups, { 'memory/memory.limit_in_bytes': 500 }), 500);
  assert.equal(limitWith(t, groups, { 'memory/memory.stat': 'cache 1\nhierarchical_memory_limit 500\nrss 2' }), 500);
});

test('there is no limit without cgroups, or from groups that are not parents', (t) => {
  assert.equal(limitWith(t, '', {}), Number.POSITIVE_INFINITY);
  assert.equal(limitWith(t, '0::/a', { 'a/memory.max': 'max' }), Number.POSITIVE_INFINITY);
  assert.equal(limitWith(t, '0::/../a', { 'memory.max': 500 }), Number.POSITIVE_INFINITY);
});

test('a soft limit or a reservation is no limit', (t) => {
  const first = { 'memory/memory.limit_in_bytes': 900, 'memory/memory.soft_limit_in_bytes': 1 };
  assert.equal(limitWith(t, '4:memory:/', first), 900);
  assert.equal(limitWith(t, '0::/', { 'memory.max': 900, 'memory.low': 1, 'memory.min': 1 }), 900);
  t.mock.method(process, 'constrainedMemory', () => 1);
  assert.equal(ownResources().memoryBytes, Math.min(totalmem(), cgroupMemoryBytes()));
});
