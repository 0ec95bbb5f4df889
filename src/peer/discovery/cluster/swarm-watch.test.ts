import assert from 'node:assert/strict';
import { test } from 'node:test';
import { countInstances } from '../../../runtime/testing/count-instances.ts';
import { testScope } from '../../../runtime/testing/test-scope.ts';
import type { Announcer } from '../announcer.ts';
import type { ClusterLink } from './cluster-link.ts';
import { MAX_WATCHED, WATCH_MS, watchSwarms } from './swarm-watch.ts';

test('a round asks for a bounded number of contents, and each gets its turn', async (t) => {
  const { scope, clock } = testScope(t);
  const counted: number[] = [];
  const contents = Array.from({ length: 2.5 * MAX_WATCHED }, (_, i) => ({
    content: { infoHash: new Uint8Array(20) },
    announcer: { counted: () => counted.push(i) } as unknown as Announcer,
  }));
  const link = { outages: 0, scrape: async (asked: Uint8Array[]) => asked.map(() => ({ seeders: 1, leechers: 0 })) };
  const watching = watchSwarms(link as unknown as ClusterLink, new Set(contents), scope);
  for (let round = 1; round <= 3; round++) {
    await clock.advance(WATCH_MS);
    assert.equal(counted.length, round * MAX_WATCHED);
  }
  assert.equal(new Set(counted).size, contents.length);
  void scope.close();
  await assert.rejects(watching, { code: 'ABORT_ERR' });
});

test('contents that come and go while no tracker answers are not kept in memory', async (t) => {
  const { scope, clock } = testScope(t);
  class TestAnnouncer {}
  const newContent = () => ({ content: { infoHash: new Uint8Array(20) }, announcer: new TestAnnouncer() as Announcer });
  const contents = new Set([newContent(), newContent()]);
  const answer = Promise.withResolvers<[]>();
  const link = { outages: 0, scrape: () => answer.promise };
  const watching = watchSwarms(link as unknown as ClusterLink, contents, scope);
  await clock.advance(WATCH_MS);
  for (let version = 0; version < 100; version++) contents.add(newContent()).delete([...contents][0]);
  assert.equal(await countInstances(TestAnnouncer), contents.size);
  void scope.close();
  answer.resolve([]);
  await assert.rejects(watching, { code: 'ABORT_ERR' });
});
