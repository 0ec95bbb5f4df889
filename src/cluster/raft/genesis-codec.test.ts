import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import type { GenesisMessage } from '../consensus/genesis.ts';
import { decodeGenesisMessage, encodeGenesisMessage, MOST_FOUNDERS } from './genesis-codec.ts';

const PLAIN = { noNullPrototype: true };
const uuid = fc.uuid();
const message: fc.Arbitrary<GenesisMessage> = fc.record(
  {
    type: fc.constantFrom('propose', 'endorse', 'decline', 'release', 'formed'),
    from: uuid,
    to: uuid,
    record: fc.record(
      {
        cluster: uuid,
        proposer: uuid,
        attempt: fc.nat({ max: Number.MAX_SAFE_INTEGER }),
        members: fc.array(uuid, { minLength: 1, maxLength: MOST_FOUNDERS }),
      },
      PLAIN,
    ),
  },
  PLAIN,
);

describe('encoded founding messages', () => {
  it('decode to what was encoded', async () => {
    await fc.assert(fc.property(message, (m) => assert.deepEqual(decodeGenesisMessage(encodeGenesisMessage(m)), m)));
  });

  it('are refused if they are truncated, too long or of another version', async () => {
    await fc.assert(
      fc.property(message, fc.nat(), (m, at) => {
        const bytes = encodeGenesisMessage(m);
        assert.throws(() => decodeGenesisMessage(bytes.subarray(0, at % bytes.length)), { code: 'MALFORMED' });
        assert.throws(() => decodeGenesisMessage(Buffer.concat([bytes, Buffer.of(0)])), { code: 'MALFORMED' });
        assert.throws(() => decodeGenesisMessage(Buffer.concat([Buffer.of(9), bytes.subarray(1)])), /version 9/);
      }),
    );
  });

  it('are either read or refused, for any bytes', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 300 }), (bytes) => {
        try {
          decodeGenesisMessage(Buffer.concat([Buffer.of(1), bytes]));
        } catch (error) {
          assert.equal((error as { code: string }).code, 'MALFORMED');
        }
      }),
    );
  });
});
