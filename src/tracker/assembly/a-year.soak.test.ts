import assert from 'node:assert/strict';
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { EVENT_STOPPED } from '../../bittorrent/bep15.ts';
import { LogStore } from '../../cluster/storage/log-store.ts';
import { Random } from '../../runtime/testing/random.ts';
import { temporaryFolder } from '../../runtime/testing/storage-faults.ts';
import { TrackerDatabase } from '../db-manager/tables/database.ts';
import type { IndexedBatch } from '../db-manager/tables/visit-operations.ts';
import { TestMaster } from '../testing/test-master.ts';

// The master's classes, the log's file and the tables run for a year at a constant load. Two rounds of announces stand for a day.

const PEERS = 50_000;
const INTERVAL_SECONDS = 12 * 3_600;
const ROUNDS_PER_DAY = 2;
/** In each round, this share of the peers is replaced. Half of them leave without a word. */
const REPLACED_SHARE = 0.15;
const POPULAR_DAYS = 3;
const SETTLED_DAYS = 30;
const MOST_GROWTH = 1.2;

class Clients {
  readonly #random = new Random(1);
  readonly #peers: { id: number; content: number }[];
  #nextId = 0;

  constructor() {
    this.#peers = Array.from({ length: PEERS }, () => this.#newPeer(0));
  }

  async announceAll(master: TestMaster, day: number): Promise<void> {
    for (const [at, { id, content }] of this.#peers.entries()) {
      if (this.#random.chance(REPLACED_SHARE)) {
        if (this.#random.chance(0.5)) master.announce(id, content, { event: EVENT_STOPPED });
        this.#peers[at] = this.#newPeer(day);
      }
      master.announce(this.#peers[at].id, this.#peers[at].content);
      if (at % 1_000 === 0) await master.settle();
    }
    await master.settle();
  }

  /** Half of the peers have a content of their own. The others share a few, which change every three days. */
  #newPeer(day: number) {
    const id = this.#nextId++;
    const popular = 10_000 * Math.floor(day / POPULAR_DAYS) + Math.floor(2_000 * this.#random.next() ** 4);
    return { id, content: this.#random.chance(0.5) ? -1 - id : popular };
  }
}

test('memory, files and IDs do not grow during a year at a constant load', async (t) => {
  const folder = temporaryFolder();
  const log = LogStore.open(folder, 'test');
  const tables = TrackerDatabase.open(join(folder, 'tracker.db'));
  const master = new TestMaster({ intervalSeconds: INTERVAL_SECONDS });
  const clients = new Clients();
  const backlog: IndexedBatch[] = [];
  master.onCommit = (batch) => {
    log.write({ entries: [{ index: log.lastIndex + 1, term: 1, kind: 0, batch }] });
    if (log.wantsCheckpoint) log.checkpoint();
    backlog.push({ index: BigInt(log.lastIndex), batch });
  };
  const sizes = () => {
    const { peers, peers4, swarms } = master.state.table;
    const fileBytes = (name: string) => statSync(join(folder, name)).size;
    return {
      peers,
      arena: peers4.arenaPeers,
      slotTables: peers4.slotTableEntries,
      swarmIds: swarms.limit,
      swarmSlots: swarms.slots,
      tables: fileBytes('tracker.db') + fileBytes('tracker.db-wal'),
      log: fileBytes('log.db') + fileBytes('log.db-wal'),
    };
  };

  let settled = sizes();
  for (let day = 0; day < 365; day++) {
    for (let round = 0; round < ROUNDS_PER_DAY; round++) {
      master.second += INTERVAL_SECONDS;
      await master.sweep();
      await clients.announceAll(master, day);
    }
    tables.applyBatches(backlog.splice(0));
    assert.ok(tables.checkpoint());
    log.trimTo(log.lastIndex, '');
    if (day === SETTLED_DAYS) settled = sizes();
  }
  const last = sizes();
  log.close();
  tables.close();
  t.diagnostic(`after ${SETTLED_DAYS} days: ${JSON.stringify(settled)}; after a year: ${JSON.stringify(last)}`);
  const grown = Object.keys(last).filter((name) => last[name] > MOST_GROWTH * settled[name]);
  assert.deepEqual(grown, []);
  assert.ok(last.peers >= PEERS);
});
