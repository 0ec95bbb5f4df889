import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { TrackerDatabase } from '../tables/database.ts';
import { TablesProgress } from '../tables/database-messages.ts';
import { announces } from '../tables/testing/test-tables.ts';
import { ContentsQueries, TABLES_PATIENCE_MS } from './contents-queries.ts';
import { ListingClient } from './listing-client.ts';

test('queries with `stale` are answered with their age while the database thread hangs', async (t) => {
  const db = TrackerDatabase.open(join(temporaryFolder(), 'tracker.db'));
  db.applyBatches([announces(1, 30, 3)]);
  const listing = new ListingClient(db.path);
  t.after(() => listing.close().then(() => db.close()));
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const progress = Object.assign(new TablesProgress(), { appliedIndex: 1n, behindSinceMs: 10_000 });
  const ask = () => new Promise<never>(() => setImmediate(() => t.mock.timers.tick(TABLES_PATIENCE_MS)));
  const queries = new ContentsQueries({
    database: { progress, ask, catchUp: () => assert.fail('nothing must be written') },
    listing,
    commitIndex: () => 9n,
    clusterTimeMs: () => 70_000,
  });
  const page = await queries.list({ sort: 'seeders', limit: 2, stale: true });
  assert.partialDeepStrictEqual(page, { total: 3, ageMs: 60_000, appliedIndex: 1n });
  const content = await queries.one(page.contents[0].sha1, { limit: 1, stale: true });
  assert.partialDeepStrictEqual(content, { leechers: 10, ageMs: 60_000 });
});
