import assert from 'node:assert/strict';
import { formatRecord, parseRecord } from '../../src/peer/store/base/made-record.ts';
import { anyText } from '../odd-values.ts';
import type { Target } from '../target.ts';

/** What the peer's database says about a file that it may write to. */
export const madeRecords: Target = {
  name: 'made-records',
  covers: ['peer/store/base/made-record.ts'],
  refusals: [],
  tokens: ['unproven ', 'found ', 'resumed ', '\n'],
  sample: (random) =>
    Buffer.from(
      formatRecord({
        identity: anyText(random),
        origin: random.pick(['made', 'found', 'resumed'] as const),
        isUnproven: random.chance(0.5),
      }),
    ),
  check(input) {
    const text = Buffer.from(input).toString();
    assert.equal(formatRecord(parseRecord(text)), text);
  },
};
