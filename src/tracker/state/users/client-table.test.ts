import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Random } from '../../../runtime/testing/random.ts';
import { ClientTable, MAX_INDEXED } from './client-table.ts';

test('the table finds what a map finds, while it grows and reuses its records', () => {
  const random = new Random(1);
  const table = new ClientTable();
  const model = new Map<number, { infoHash: string; user: number; client: number }>();
  for (let step = 0; step < 200_000; step++) {
    const victim = random.integer(1, table.limit);
    if (random.chance(0.3) && model.delete(victim)) table.remove(victim);
    const infoHash = String(random.integer(0, 300)).padStart(20, '\xff');
    const entry = { infoHash, user: random.integer(1, 300), client: 2 ** 53 - 1 - step * 0x1234_5677 };
    const record = table.add(infoHash, entry.user, entry.client, step % 2 === 0);
    assert.ok(!model.has(record) && table.addressesOf(record).length === 0);
    table.setAddress(record, '\xc0\0\x02\x01\0\x01');
    model.set(record, { ...entry, client: step % 2 === 0 ? entry.client : -entry.client });
  }
  assert.deepEqual([table.size, table.limit], [model.size, model.size + 1]);
  for (const [record, { infoHash, user, client }] of model) {
    const found = table.ofPair(infoHash, user);
    assert.ok(
      found.includes(record) &&
        found.every((each) => model.get(each)?.infoHash === infoHash && table.userOf(each) === user),
    );
    assert.equal(table.clientOf(record), Math.abs(client));
    assert.equal(table.indexed(user, Math.abs(client)), client > 0 ? record : 0);
  }
});

test('one client in many contents makes no long chain', () => {
  const table = new ClientTable();
  for (let content = 0; content < 100; content++) table.add(String(content).padStart(20), 1, 7, true);
  let indexed = 0;
  for (; table.indexed(1, 7) !== 0; indexed++) table.remove(table.indexed(1, 7));
  assert.equal(indexed, MAX_INDEXED);
});
