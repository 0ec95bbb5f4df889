import assert from 'node:assert/strict';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { BatchWriter, FLAG_COMPLETED, FLAG_IPV6, OP_ANNOUNCE } from '../../base/log/operations.ts';
import { ClusterClock } from '../../state/cluster-clock.ts';
import { TrackerState } from '../../state/tracker-state.ts';
import { mix } from '../../swarms/state-hash.ts';
import { TrackerDatabase } from '../tables/database.ts';
import { TABLES_FILE } from '../tables/schema.ts';
import { loadState } from './load-state.ts';

const NAMES = [[0x61], [0x2c, 0x2c], [0x61, 0, 0x62], [0xff, 0xc3], [...Buffer.from('Grüße')]];
const SIZES = [-1, 0, 0.1, 2 ** 40 + 1, 2 ** 53 - 1, 2 ** 62 + 2 ** 10, 2 ** 64 + 2 ** 33, 1e300];

/** Returns tables with several pages of contents and of peers, and the state that the same log gives in memory. */
function filled(contents: number) {
  const writer = new BatchWriter(4 << 20);
  const bytesOf = (key: number) => new Uint8Array(Int32Array.from([1, 2, 3, 4, 5], (word) => mix(word, key)).buffer);
  for (let peer = 0; peer < 2 * contents; peer++) {
    // One content has half of the peers, so that pages end within both of its families.
    const infoHash = bytesOf(peer < contents ? peer : 0);
    const flags = FLAG_COMPLETED | (peer % 10 === 0 ? 0 : FLAG_IPV6);
    writer.peer(OP_ANNOUNCE, flags, infoHash, 0, bytesOf(peer), 0, peer % 3);
    if (peer % 7 < 3) writer.content(infoHash, 0, SIZES[peer % 8], Uint8Array.from(NAMES[peer % 5]));
  }
  const batch = writer.take(2_000_000_000_000);
  const applied = new TrackerState(new ClusterClock());
  applied.apply(1n, batch);
  const path = join(temporaryFolder(), TABLES_FILE);
  const db = TrackerDatabase.open(path);
  db.applyBatches([{ index: 1n, batch }]);
  db.close();
  return { path, applied };
}

test('the tables give the same state as the log, with any names and sizes and both families', () => {
  const { path, applied } = filled(10_000);
  const loaded = new TrackerState(new ClusterClock());
  assert.equal(loadState(path, loaded), 1n);
  assert.deepEqual([loaded.table.peers, loaded.stateHash], [20_000, applied.stateHash]);
});

for (const damage of [
  `UPDATE SWARM SET sha1 = 'x' || substr(sha1, 2)`,
  `UPDATE CONTENTS SET sha1 = substr(sha1, 3)`,
  'DELETE FROM PEER_INFO WHERE id = (SELECT max(id) FROM PEER_INFO)',
]) {
  test(`tables are reported as damaged after ${damage}`, () => {
    const { path } = filled(10);
    const db = new DatabaseSync(path);
    db.exec(damage);
    db.close();
    assert.throws(() => loadState(path, new TrackerState(new ClusterClock())), { code: 'CORRUPT_FILE' });
  });
}
