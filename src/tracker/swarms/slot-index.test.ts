import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Random } from '../../runtime/testing/random.ts';
import { HASH_WORDS } from './info-hash-index.ts';
import { SlotIndex } from './slot-index.ts';
import { SlotTables } from './slot-tables.ts';
import { sourceKey } from './source-key.ts';
import { SwarmTable } from './swarm-table.ts';
import { TableMemory } from './table-memory.ts';

const addressOf = (peer: number) => Uint16Array.of(10, peer >> 16, peer);

test('no new peer makes the index of a large swarm read more than a few others', () => {
  const peers = 140_000;
  const words = new Uint16Array(peers * 3);
  let reads = 0;
  const startOf = () => {
    reads++;
    return 0;
  };
  const store = { stride: 3, words, startOf, countOf: () => 8, equals: () => false } as const;
  const index = new SlotIndex(store, new SlotTables(new TableMemory(), store, peers), 0);
  let most = 0;
  for (let slot = 8; slot < peers; slot++) {
    words.set(addressOf(slot), slot * 3);
    reads = 1;
    index.add(slot);
    if (slot > 4_096) most = Math.max(most, reads);
  }
  assert.ok(most < 1_000, `${most} reads for one peer`);
});

test('peers that come, go and change sides are found and counted while the index grows', () => {
  const table = new SwarmTable({ swarms: 1, peers4: 40_000, peers6: 16 });
  const store = table.peers4;
  const swarm = table.open(new Int32Array(HASH_WORDS), 0, 0);
  const source = sourceKey(addressOf(0), 0, 3);
  const random = new Random(1);
  const isSeeder = new Map<number, boolean>();
  for (let step = 0; step < 100_000; step++) {
    const peer = random.integer(0, 39_999);
    const slot = store.find(swarm, addressOf(peer), 0);
    assert.equal(slot < 0 ? undefined : store.isSeeder(swarm, slot), isSeeder.get(peer));
    assert.equal(store.countInSwarmFrom(swarm, source), isSeeder.size);
    if (slot < 0) {
      isSeeder.set(peer, step % 2 === 0);
      store.add(swarm, addressOf(peer), 0, step % 2 === 0, 0);
    } else if (step % 2 === 0) {
      isSeeder.delete(peer);
      store.remove(swarm, slot);
    } else {
      isSeeder.set(peer, !isSeeder.get(peer));
      store.changeSides(swarm, slot);
    }
  }
  assert.ok(isSeeder.size > 20_000);
});
