import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { parseReply, writeAnnounceReplyHeader, writeWarning } from './bep15.ts';

test('a warning of any length follows the peers in whole entries, and is read back', async () => {
  const text = fc.string({ unit: 'grapheme', maxLength: 40 }).filter((each) => !each.includes('\0'));
  await fc.assert(
    fc.property(fc.constantFrom(4 as const, 6 as const), fc.nat(5), text, (family, peers, warning) => {
      // What an earlier reply left in the slot must not show.
      const bytes = new Uint8Array(4_096).fill(7);
      const end = writeAnnounceReplyHeader(new DataView(bytes.buffer), 0, 1, 2, 3, 4) + peers * (family === 4 ? 6 : 18);
      const length = end + writeWarning(bytes, end, new TextEncoder().encode(warning), family);
      const plain = parseReply(bytes.subarray(0, end), family);
      assert.ok(!('warning' in plain));
      assert.deepEqual(parseReply(bytes.subarray(0, length), family), { ...plain, warning });
    }),
  );
});
