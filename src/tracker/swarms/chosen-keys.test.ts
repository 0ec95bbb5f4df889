import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { HASH_WORDS, InfoHashIndex } from './info-hash-index.ts';
import { SlotIndex } from './slot-index.ts';
import { SlotTables } from './slot-tables.ts';
import { SwarmTable } from './swarm-table.ts';

// Strangers choose info-hashes, addresses and ports. Whatever they choose, a lookup must take as few steps as with random keys:
// 2.5 on average in a table that is three quarters full (Knuth, linear probing).
const MOST_PROBES = 3.5;

/** Sets of different 32-bit words that defeat weak hashes. */
const FAMILIES: Record<string, (i: number) => number> = {
  'count up': (i) => i,
  'share their low bits': (i) => i << 16,
  'are multiples of a large number': (i) => Math.imul(i, 0x9e3779b1),
  'are multiples of a power of two, and one': (i) => Math.imul(i, 0x10001),
};

describe('lookups of info-hashes stay fast if they', () => {
  for (const [name, word] of Object.entries(FAMILIES)) {
    for (let place = 0; place < HASH_WORDS; place++) {
      test(`differ only in word ${place}, and those words ${name}`, () => {
        const index = new InfoHashIndex(KEYS, HASH_WORDS);
        const words = new Int32Array(HASH_WORDS).fill(7);
        for (let i = 0; i < KEYS; i++) {
          words[place] = word(i);
          index.add(words, 0);
        }
        assertFewProbes((id) => index.probesTo(id));
      });
    }
  }
});

describe('lookups of peers in a large swarm stay fast if they', () => {
  const addresses: Record<string, (i: number, address: Uint16Array) => void> = {
    'differ in the port only': (i, address) => address.set([i], address.length - 1),
    'differ in the last part of the address only': (i, address) => address.set([i], address.length - 2),
    'differ in the first part of the address only': (i, address) => address.set([i], 0),
    'have ports that grow with the address': (i, address) => address.set([i, Math.imul(i, 0x85eb)], address.length - 2),
  };
  for (const [name, choose] of Object.entries(addresses)) {
    for (const family of [4, 6] as const) {
      test(`${name}, by IPv${family}`, () => {
        const table = new SwarmTable({ swarms: 1, peers4: KEYS, peers6: KEYS });
        const store = family === 4 ? table.peers4 : table.peers6;
        const swarm = table.open(new Int32Array(HASH_WORDS), 0, 0);
        const address = new Uint16Array(store.stride);
        for (let i = 0; i < KEYS; i++) {
          choose(i, address);
          store.add(swarm, address, 0, false, 0);
        }
        const index = new SlotIndex(store, new SlotTables(table.memory, store, 6 * KEYS), swarm);
        assertFewProbes((slot) => index.probesTo(slot));
      });
    }
  }
});

const KEYS = 1 << 14;

function assertFewProbes(probesTo: (key: number) => number): void {
  let probes = 0;
  for (let key = 0; key < KEYS; key++) probes += probesTo(key);
  assert.ok(probes <= MOST_PROBES * KEYS, `${probes / KEYS} steps a look-up`);
}
