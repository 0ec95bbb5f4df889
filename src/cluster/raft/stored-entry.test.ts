import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { batchEntry, membershipEntry, noopEntry } from '../consensus/entry.ts';
import { membershipOf } from '../consensus/membership.ts';
import { formatMembership, fromStored, onlyBatchOf, parseMembership, toStored } from './stored-entry.ts';

const place = fc.nat({ max: Number.MAX_SAFE_INTEGER });
const ids = fc.array(fc.uuid(), { maxLength: 7 });
const membership = fc
  .tuple(ids, ids, fc.integer({ min: 1, max: 9 }))
  .map(([voters, learners, level]) => membershipOf(voters, learners, level));
const entry = fc.oneof(
  fc.tuple(place, place, fc.uint8Array()).map(([index, term, data]) => batchEntry(index, term, data)),
  fc.tuple(place, place).map(([index, term]) => noopEntry(index, term)),
  fc.tuple(place, place, membership).map(([index, term, members]) => membershipEntry(index, term, members)),
);

describe('entries on disk', () => {
  it('are read back as the core wrote them', async () => {
    await fc.assert(fc.property(entry, (e) => assert.deepEqual(fromStored(toStored(e)), e)));
    await fc.assert(fc.property(membership, (m) => assert.deepEqual(parseMembership(formatMembership(m)), m)));
  });

  it('are refused if they are from another engine', () => {
    const batch = new Uint8Array(0);
    assert.throws(() => fromStored({ index: 1, term: 1, kind: 77, batch }), /kind 77/);
    assert.throws(() => parseMembership('{"voters":[1],"learners":[]}'), SyntaxError);
    assert.throws(() => parseMembership('{}'), SyntaxError);
    assert.deepEqual(parseMembership(''), membershipOf([]));
  });
});

it('uses the short form of a write only if it would leave nothing out', () => {
  const entry = { index: 7, term: 2, kind: 'batch', data: new Uint8Array(3), membership: null };
  const usual = { hardState: null, truncateFrom: null, snapshot: null, entries: [entry] };
  assert.equal(onlyBatchOf(usual), entry);
  for (const other of [
    { hardState: { term: 2, vote: null } },
    { truncateFrom: 7 },
    { snapshot: {} },
    { entries: [] },
    { entries: [entry, entry] },
    { entries: [{ ...entry, kind: 'noop' }] },
    { entries: [{ ...entry, kind: 'membership' }] },
  ]) {
    assert.equal(onlyBatchOf({ ...usual, ...other }), undefined);
  }
});
