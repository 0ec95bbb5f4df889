import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { MACHINES_SWARM } from '../../bittorrent/machines-swarm.ts';
import { versionSwarmOf } from '../../bittorrent/version-swarm.ts';
import { RECORD_BYTES } from './swarm-record.ts';
import { SwarmTable, TableFullError } from './swarm-table.ts';

const LIMITS = { swarms: 256, peers4: 4096, peers6: 1024 };

const operation = fc.oneof(
  {
    weight: 8,
    arbitrary: fc.record({
      kind: fc.constant('announce' as const),
      swarm: fc.nat(3),
      peer: fc.nat(150),
      ipv6: fc.boolean(),
      seeder: fc.boolean(),
      completed: fc.boolean(),
    }),
  },
  {
    weight: 4,
    arbitrary: fc.record({
      kind: fc.constantFrom('remove' as const, 'touch' as const, 'expire' as const),
      swarm: fc.nat(3),
      peer: fc.nat(150),
      ipv6: fc.boolean(),
    }),
  },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('forget' as const), swarm: fc.nat(3) }) },
);

interface ModelSwarm {
  completed: number;
  peers: Map<string, { seeder: boolean; seen: number }>;
}

test('a table matches a simple model after any sequence of operations', async () => {
  await fc.assert(
    fc.property(fc.array(operation, { maxLength: 600, size: 'max' }), (operations) => {
      const table = new SwarmTable(LIMITS);
      const model = new Map<number, ModelSwarm>();
      let now = 100;
      for (const op of operations) {
        now++;
        const words = hashOf(op.swarm);
        if (op.kind === 'forget') {
          const swarm = table.swarms.find(words, 0);
          if (swarm >= 0) table.forget(swarm);
          if (model.get(op.swarm)?.peers.size === 0) model.delete(op.swarm);
          continue;
        }
        const store = op.ipv6 ? table.peers6 : table.peers4;
        const address = addressOf(op.peer, op.ipv6);
        const key = `${op.ipv6} ${op.peer}`;
        if (op.kind === 'announce') {
          const swarm = table.open(words, 0, now);
          table.announce(swarm, store, address, 0, op.seeder, op.completed, now);
          const known = model.get(op.swarm) ?? { completed: 0, peers: new Map() };
          model.set(op.swarm, known);
          if (op.completed && op.seeder && !known.peers.get(key)?.seeder) known.completed++;
          known.peers.set(key, { seeder: op.seeder, seen: now });
          continue;
        }
        const swarm = table.swarms.find(words, 0);
        if (swarm < 0) continue;
        const peers = model.get(op.swarm)?.peers;
        const peer = peers?.get(key);
        if (op.kind === 'touch') {
          table.touch(swarm, store, address, 0, now);
          if (peer) peer.seen = now;
        } else {
          const cutoff = op.kind === 'expire' ? now - 20 : now;
          table.remove(swarm, store, address, 0, cutoff, now);
          if (peer && peer.seen <= cutoff) peers?.delete(key);
        }
      }
      assertEqual(table, model);
      assert.equal(table.contentsWithPeers, [...model.values()].filter(({ peers }) => peers.size > 0).length);
      assert.equal(table.stateHash, rebuilt(model).stateHash, 'the hash depends on the order of changes');
    }),
    { numRuns: 150 },
  );
});

test('the swarms in which our peers only meet do not count as contents', () => {
  const table = new SwarmTable(LIMITS);
  const swarms = [MACHINES_SWARM, versionSwarmOf('a'.repeat(64)), 'a'.repeat(40)].map((sha1) =>
    table.open(new Int32Array(Uint8Array.from(Buffer.from(sha1, 'hex')).buffer), 0, 1),
  );
  for (const swarm of swarms) table.announce(swarm, table.peers4, addressOf(1, false), 0, true, false, 1);
  assert.equal(table.contentsWithPeers, 1);
  for (const swarm of swarms) table.remove(swarm, table.peers4, addressOf(1, false), 0, 1, 1);
  assert.equal(table.contentsWithPeers, 0);
});

test('the state hash differs if a seeder, a time, a count or a name differs', () => {
  const base = { completed: 1, peers: new Map([['false 1', { seeder: true, seen: 5 }]]) };
  const hashes = [
    rebuilt(new Map([[0, base]])),
    rebuilt(new Map([[1, base]])),
    rebuilt(new Map([[0, { ...base, completed: 2 }]])),
    rebuilt(new Map([[0, { ...base, peers: new Map([['false 1', { seeder: false, seen: 5 }]]) }]])),
    rebuilt(new Map([[0, { ...base, peers: new Map([['false 1', { seeder: true, seen: 6 }]]) }]])),
    rebuilt(new Map([[0, { ...base, peers: new Map([['true 1', { seeder: true, seen: 5 }]]) }]])),
  ];
  const named = rebuilt(new Map([[0, base]]));
  named.setName(0, 7);
  const distinct = new Set([...hashes, named].map((table) => table.stateHash));
  assert.equal(distinct.size, hashes.length + 1);
});

test('every peer of a very large swarm can be found while the swarm grows and shrinks', () => {
  const table = new SwarmTable({ swarms: 4, peers4: 20_000, peers6: 16 });
  const swarm = table.open(hashOf(0), 0, 1);
  const count = 20_000;
  for (let peer = 0; peer < count; peer++) {
    table.announce(swarm, table.peers4, addressOf(peer, false), 0, peer % 3 === 0, false, 1);
  }
  assert.equal(table.peers, count);
  assert.equal(table.seedersOf(swarm), Math.ceil(count / 3));
  for (let peer = 0; peer < count; peer++) {
    const slot = table.peers4.find(swarm, addressOf(peer, false), 0);
    assert.equal(table.peers4.isSeeder(swarm, slot), peer % 3 === 0);
  }
  for (let peer = 0; peer < count - 16; peer++) {
    table.remove(swarm, table.peers4, addressOf(peer, false), 0, 1, 2);
    assert.equal(table.peers4.find(swarm, addressOf(peer, false), 0), -1);
  }
  for (let peer = count - 16; peer < count; peer++) {
    assert.ok(table.peers4.find(swarm, addressOf(peer, false), 0) >= 0);
  }
});

test('a table has room for all peers within its limits, however its swarms grew and shrank', () => {
  const table = new SwarmTable({ swarms: 256, peers4: 229, peers6: 229 });
  const model = new Map<number, ModelSwarm>();
  const announce = (key: number, peer: number, ipv6: boolean) => {
    const store = ipv6 ? table.peers6 : table.peers4;
    const seeder = peer % 3 === 0;
    table.announce(table.open(hashOf(key), 0, 1), store, addressOf(peer, ipv6), 0, seeder, false, key + peer);
    const swarm = model.get(key) ?? { completed: 0, peers: new Map() };
    model.set(key, swarm);
    swarm.peers.set(`${ipv6} ${peer}`, { seeder, seen: key + peer });
  };
  for (const ipv6 of [false, true]) {
    for (let peer = 0; peer < 65; peer++) announce(200, peer, ipv6);
    for (let key = 0; key < 160; key++) {
      for (let peer = 0; peer < 5; peer++) announce(key, peer, ipv6);
      const swarm = table.swarms.find(hashOf(key), 0);
      for (let peer = 0; peer < 4; peer++) {
        table.remove(swarm, ipv6 ? table.peers6 : table.peers4, addressOf(peer, ipv6), 0, 1_000, 1_000);
        model.get(key)?.peers.delete(`${ipv6} ${peer}`);
      }
    }
    for (let peer = 0; peer < 4; peer++) announce(0, peer, ipv6);
  }
  assert.equal(table.peers, 2 * 229);
  assertEqual(table, model);
  assert.equal(table.stateHash, rebuilt(model).stateHash);
});

test('no announce moves more than a few other swarms, however strangers scattered their peers', () => {
  const table = new SwarmTable({ swarms: 1_024, peers4: 4, peers6: 1_024 });
  const { peers6 } = table;
  const swarms = Array.from({ length: 768 }, (_, key) => table.open(hashOf(key), 0, 1));
  const starts = () => swarms.map((swarm) => peers6.startOf(swarm));
  let before = starts();
  const announce = (swarm: number, peer: number) => {
    table.announce(swarm, peers6, addressOf(peer, true), 0, false, false, 1);
    const after = starts();
    const moved = after.filter((start, at) => start !== before[at]).length;
    assert.ok(moved <= 8, `an announce moved ${moved} swarms`);
    before = after;
  };
  for (const swarm of swarms) {
    for (let peer = 0; peer < 5; peer++) announce(swarm, peer);
    for (let peer = 1; peer < 5; peer++) table.remove(swarm, peers6, addressOf(peer, true), 0, 1, 1);
    before = starts();
  }
  for (const swarm of swarms.slice(0, 20)) for (let peer = 1; peer < 12; peer++) announce(swarm, peer);
});

test('a table starts small, and keeps its peers while its arrays grow', () => {
  const table = new SwarmTable();
  const bytes = () => table.largeArrays.map(({ byteLength }) => byteLength);
  const store = (key: number) => (key % 2 === 0 ? table.peers4 : table.peers6);
  const announce = (key: number) =>
    table.announce(table.open(hashOf(key), 0, 1), store(key), addressOf(key, key % 2 === 1), 0, true, false, key);
  announce(0);
  announce(1);
  const first = bytes();
  assert.ok(first.reduce((sum, each) => sum + each) < 100 << 20);
  const keys = 600_000;
  for (let key = 2; key < keys; key++) announce(key);
  assert.ok(bytes().every((each, array) => each > first[array]));
  for (let key = 0; key < keys; key += 97) {
    const swarm = table.swarms.find(hashOf(key), 0);
    assert.equal(store(key).find(swarm, addressOf(key, key % 2 === 1), 0), 0);
    assert.deepEqual([table.seedersOf(swarm), store(key).seen[store(key).startOf(swarm)]], [1, key]);
    assert.equal(table.swarms.bytes[swarm * RECORD_BYTES], key & 0xff);
  }
});

test('a full table throws an error instead of losing a peer', () => {
  const table = new SwarmTable({ swarms: 2, peers4: 2, peers6: 2 });
  table.open(hashOf(0), 0, 1);
  table.open(hashOf(1), 0, 1);
  assert.throws(() => table.open(hashOf(2), 0, 1), TableFullError);
  assert.throws(() => {
    for (let peer = 0; peer < 100; peer++) {
      table.announce(0, table.peers4, addressOf(peer, false), 0, false, false, 1);
    }
  }, TableFullError);
});

function assertEqual(table: SwarmTable, model: Map<number, ModelSwarm>): void {
  assert.equal(table.swarms.size, model.size);
  for (const [key, { completed, peers }] of model) {
    const swarm = table.swarms.find(hashOf(key), 0);
    assert.equal(table.completedOf(swarm), completed);
    assert.equal(table.seedersOf(swarm), [...peers.values()].filter((peer) => peer.seeder).length);
    assert.equal(table.seedersOf(swarm) + table.leechersOf(swarm), peers.size);
    for (const [name, { seeder, seen }] of peers) {
      const { store, address } = parse(name, table);
      const slot = store.find(swarm, address, 0);
      assert.ok(slot >= 0);
      assert.equal(store.isSeeder(swarm, slot), seeder);
      assert.equal(store.seen[store.startOf(swarm) + slot], seen);
    }
  }
  const total = [...model.values()].reduce((sum, { peers }) => sum + peers.size, 0);
  assert.equal(table.peers, total);
}

function rebuilt(model: Map<number, ModelSwarm>): SwarmTable {
  const table = new SwarmTable(LIMITS);
  for (const [key, { completed, peers }] of model) {
    const swarm = table.open(hashOf(key), 0, 1);
    for (const [name, { seeder, seen }] of peers) {
      const { store, address } = parse(name, table);
      table.announce(swarm, store, address, 0, seeder, false, seen);
    }
    table.setCompleted(swarm, completed);
  }
  return table;
}

function parse(name: string, table: SwarmTable) {
  const [ipv6, peer] = name.split(' ');
  const isIpv6 = ipv6 === 'true';
  return { store: isIpv6 ? table.peers6 : table.peers4, address: addressOf(Number(peer), isIpv6) };
}

function hashOf(key: number): Int32Array {
  return Int32Array.of(key, 0, 0, 0, key);
}

function addressOf(peer: number, ipv6: boolean): Uint16Array {
  const words = new Uint16Array(ipv6 ? 9 : 3);
  words[0] = peer & 7;
  words[words.length - 1] = peer >> 3;
  return words;
}
