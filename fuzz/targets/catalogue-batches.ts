import assert from 'node:assert/strict';
import { DatabaseSync } from 'node:sqlite';
import type { Random } from '../../src/runtime/testing/random.ts';
import { DAY_MS } from '../../src/tracker/base/catalogue.ts';
import { type CatalogueOperation, encodeCatalogue } from '../../src/tracker/base/log/catalogue-operations.ts';
import { BatchError, BatchWriter, FLAG_FINISHED, OP_ANNOUNCE } from '../../src/tracker/base/log/operations.ts';
import { CatalogueReader } from '../../src/tracker/db-manager/catalogue/catalogue-reader.ts';
import { completeTables } from '../../src/tracker/db-manager/migrations/complete-tables.ts';
import { DatabaseWriter } from '../../src/tracker/db-manager/tables/database-writer.ts';
import { TABLES_FORMAT } from '../../src/tracker/db-manager/tables/schema.ts';
import { ClusterClock } from '../../src/tracker/state/cluster-clock.ts';
import { TrackerState } from '../../src/tracker/state/tracker-state.ts';
import { SwarmTable } from '../../src/tracker/swarms/swarm-table.ts';
import { anyBytes, anyList, anyText, spoil, type Tree } from '../odd-values.ts';
import type { Target } from '../target.ts';

const SHA1S = ['61'.repeat(20), '62'.repeat(20)];
const PEER = Uint8Array.of(192, 0, 2, 7, 0, 1);
const PUBLISHED = { state: 'published', sort: 'name', order: 'asc', offset: 0, limit: 1_000 } as const;
const STATE = new TrackerState(new ClusterClock(), new SwarmTable({ swarms: 4_096, peers4: 4_096, peers6: 4_096 }));

/** The operations of the catalogue and the downloads that it counts, applied to memory and to the tables. */
export const catalogueBatches: Target = {
  name: 'catalogue-batches',
  covers: [
    'tracker/base/log/catalogue-operations.ts',
    'tracker/db-manager/catalogue/catalogue-writer.ts',
    'tracker/state/catalogue.ts',
  ],
  refusals: [BatchError],
  tokens: ['null', '1e999', '-1', '0.5', '"draft":1,', '"at":0,'],
  quickInputs: 100,
  sample(random) {
    const writer = new BatchWriter(1 << 16);
    for (let left = random.integer(1, 8); left > 0; left--) {
      const sha1 = random.pick(SHA1S);
      const operation = spoil(anyOperation(random, sha1), random, random.pick([0, 0, 0, 0.05]));
      const encoded = encodeCatalogue(operation as CatalogueOperation, anyBytes(random, 2));
      writer.encoded(encoded, encoded.length);
      if (random.chance(0.5)) continue;
      writer.peer(OP_ANNOUNCE, 0, Uint8Array.fromHex(sha1), 0, PEER, 0, 1);
      writer.downloader(left);
      writer.stop(FLAG_FINISHED, Uint8Array.fromHex(sha1), 0, PEER, 0);
    }
    return writer.take(0);
  },
  check(input) {
    STATE.reset();
    STATE.apply(1n, input);
    using db = new DatabaseSync(':memory:');
    db.exec(TABLES_FORMAT.schema);
    completeTables(db);
    new DatabaseWriter(db).apply([input]);
    const reader = new CatalogueReader(db);
    const { entries } = reader.list(PUBLISHED);
    assert.equal(entries.length, STATE.catalogue.torrents.size);
    for (const entry of entries) {
      assert.ok(STATE.catalogue.hasExactly(entry));
      const ofDays = reader.downloads({ sha1: entry.sha1, limit: 1_000 }).reduce((sum, day) => sum + day.downloads, 0);
      assert.equal(ofDays, entry.downloads);
    }
  },
};

function anyOperation(random: Random, sha1: string): Tree {
  const place = { draft: random.integer(1, 2), at: random.pick([0, 0, 1, 2]) };
  const unixMs = random.integer(0, 3) * DAY_MS;
  const urls = anyList(random, 2, () => anyText(random));
  const facts = { sha1, sha256: '63'.repeat(32), name: anyText(random), size: 5, comment: anyText(random) };
  const torrent = { ...facts, trackers: [urls], webSeeds: urls, bytes: 2, trackersAt: 1, digest: '0'.repeat(16) };
  return random.pick<Tree>([
    { type: 'part', ...place },
    { type: 'publish', ...place, torrent, unixMs },
    { type: 'publish', ...place, at: 0, torrent, unixMs },
    { type: 'retire', sha1, unixMs },
    { type: 'announce-urls', urls },
    { type: 'day', day: random.integer(0, 3) },
  ]);
}
