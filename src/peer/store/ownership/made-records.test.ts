import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { type MadeRecord, madeAs } from '../base/made-record.ts';
import { MadeRecords } from './made-records.ts';

const FILES = 3;
/** With the folder, and one beyond the last file. */
const INDEXES = [-1, 0, 1, 2, FILES];

test('records behave like a map, whatever their identities are', async () => {
  const number = fc.oneof(
    fc.bigInt(-(2n ** 64n), 2n ** 64n).map(String),
    fc.constantFrom('', '0', '7', '007', '1 2', '8999999999999999999', `${2n ** 63n - 1n}`, `${2n ** 63n}`),
  );
  const identity = fc.tuple(fc.constantFrom('born ', 'inode ', 'other ', ''), number).map((parts) => parts.join(''));
  const difference = fc.constantFrom<Partial<MadeRecord>>(
    {},
    {},
    { isUnproven: true },
    { origin: 'found' },
    { origin: 'resumed' },
  );
  const record = fc.tuple(identity, difference).map(([text, fields]) => ({ ...madeAs(text), ...fields }));
  const steps = fc.array(fc.tuple(fc.constantFrom(...INDEXES), fc.option(record)));
  const check = fc.property(steps, (all) => {
    const records = new MadeRecords(FILES);
    const expected = new Map<number, MadeRecord>();
    for (const [index, each] of all) {
      for (const map of [records, expected]) {
        if (each) map.set(index, each);
        else map.delete(index);
      }
      for (const at of INDEXES)
        assert.deepEqual([records.has(at), records.get(at)], [expected.has(at), expected.get(at)]);
    }
  });
  await fc.assert(check, { numRuns: 300 });
});
