import assert from 'node:assert/strict';
import { test } from 'node:test';
import { queryObjects } from 'node:v8';
import type { Announcer } from '../announcer.ts';
import type { ClusterLink } from './cluster-link.ts';
import { MAX_WATCHED, WATCH_MS, watchSwarms } from './swarm-watch.ts';

test('a round asks for a bounded number of contents, and each gets its turn', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const counted: number[] = [];
  const contents = Array.from({ length: 2.5 * MAX_WATCHED }, (_, i) => ({
    infoHash: new Uint8Array(20),
    announcer: { counted: () => counted.push(i) } as unknown as Announcer,
  }));
  const link = { outages: 0, scrape: async (asked: Uint8Array[]) => asked.map(() => ({ seeders: 1, leechers: 0 })) };
  const stop = new AbortController();
  const watching = watchSwarms(link as unknown as ClusterLink, new Set(contents), stop.signal);
  for (let round = 1; round <= 3; round++) {
    t.mock.timers.tick(WATCH_MS);
    await new Promise(setImmediate);
    assert.equal(counted.length, round * MAX_WATCHED);
  }
  assert.equal(new Set(counted).size, contents.length);
  stop.abort();
  await assert.rejects(watching, { code: 'STOPPED' });
});

test('contents that come and go while no tracker answers are not kept in memory', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  class Content {
    readonly infoHash = new Uint8Array(20);
    readonly announcer = {} as Announcer;
  }
  const contents = new Set([new Content(), new Content()]);
  const [stop, answer] = [new AbortController(), Promise.withResolvers<[]>()];
  const link = { outages: 0, scrape: () => answer.promise };
  const watching = watchSwarms(link as unknown as ClusterLink, contents, stop.signal);
  t.mock.timers.tick(WATCH_MS);
  await new Promise(setImmediate);
  for (let version = 0; version < 100; version++) contents.add(new Content()).delete([...contents][0]);
  assert.equal(queryObjects(Content, { format: 'count' }), contents.size);
  stop.abort();
  answer.resolve([]);
  await assert.rejects(watching, { code: 'STOPPED' });
});
