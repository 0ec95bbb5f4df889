import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import type { RandomBytes } from '../../src/peer/base/encryption/key-exchange.ts';
import { MseError } from '../../src/peer/base/encryption/mse-error.ts';
import { initiate, respond } from '../../src/peer/base/encryption/mse-handshake.ts';
import { hiddenInfoHash } from '../../src/peer/base/encryption/mse-keys.ts';
import { type Agreement, advance, type Negotiation } from '../../src/peer/base/encryption/negotiation.ts';
import { anyBytes } from '../odd-values.ts';
import type { Target } from '../target.ts';

const INFO_HASH = createHash('sha1').update('content').digest();
const HIDDEN = Buffer.from(hiddenInfoHash(INFO_HASH));
const NOTHING = new Uint8Array(0);

/** What a stranger sends during an encrypted handshake. The first byte of the input decides which side it takes. */
export const encryptedHandshakes: Target = {
  name: 'encrypted-handshakes',
  covers: ['peer/base/encryption/mse-handshake.ts', 'peer/base/encryption/negotiation.ts'],
  refusals: [MseError],
  tokens: ['\x13BitTorrent protocol'],
  // Each input takes several key exchanges.
  quickInputs: 100,
  sample(random) {
    const side = random.integer(0, 1);
    const firstBytes = anyBytes(random, 100);
    // Only our own side repeats the same random bytes.
    const theirs = (count: number) => Uint8Array.from({ length: count }, () => random.integer(0, 255));
    const ours = side === 0 ? responder() : initiator();
    const stranger = side === 0 ? initiator(theirs, firstBytes, random.chance(0.5)) : responder(theirs);
    const sent: Uint8Array[] = [Uint8Array.of(side)];
    const toStranger: Uint8Array[] = [];
    const toUs: Uint8Array[] = [];
    const keep = (bytes: Uint8Array) => {
      sent.push(bytes);
      toUs.push(bytes);
    };
    const ends = {
      ours: advance(ours, NOTHING, (bytes) => toStranger.push(bytes)),
      theirs: advance(stranger, NOTHING, keep),
    };
    while (toStranger.length + toUs.length > 0) {
      for (const bytes of toStranger.splice(0)) ends.theirs ??= advance(stranger, bytes, keep);
      for (const bytes of toUs.splice(0)) ends.ours ??= advance(ours, bytes, (reply) => toStranger.push(reply));
    }
    return Buffer.concat(sent);
  },
  check(input, random) {
    const [side = 0] = input;
    const bytes = input.subarray(1);
    const make = () => (side % 2 === 0 ? responder() : initiator());
    const whole = hear(make(), [bytes]);
    const cuts: Uint8Array[] = [];
    for (let at = 0; at < bytes.length;) {
      const end = at + random.integer(1, random.pick([7, 100, 1_000]));
      cuts.push(bytes.subarray(at, end));
      at = end;
    }
    assert.deepEqual(hear(make(), cuts), whole);
    if (whole.error) throw whole.error;
  },
};

function initiator(
  random: RandomBytes = fixedRandom(),
  firstBytes: Uint8Array = NOTHING,
  requiresRc4 = false,
): Negotiation {
  return initiate({ infoHash: INFO_HASH, requiresRc4, firstBytes, random });
}

function responder(random: RandomBytes = fixedRandom()): Negotiation {
  const findInfoHash = (hidden: Uint8Array) => (HIDDEN.equals(hidden) ? INFO_HASH : undefined);
  return respond({ requiresRc4: false, findInfoHash, mayExchangeKeys: () => true, random });
}

/** Returns how the handshake ended, and everything that arrived after it. */
function hear(negotiation: Negotiation, chunks: readonly Uint8Array[]) {
  let agreement = advance(negotiation, NOTHING, () => {});
  const rest: Uint8Array[] = [];
  try {
    for (const chunk of chunks) {
      if (agreement) rest.push(chunk);
      else {
        agreement = advance(negotiation, chunk, () => {});
        if (agreement) rest.push(agreement.rest);
      }
    }
  } catch (error) {
    if (!(error instanceof MseError)) throw error;
    return { error, code: error.code };
  }
  return { ...methods(agreement), rest: Buffer.concat(rest).toString('hex') };
}

function methods(agreement: Agreement | undefined) {
  return { isEncrypted: agreement?.encrypt !== undefined, encryptedBytes: agreement?.encryptedBytes };
}

function fixedRandom(): RandomBytes {
  let calls = 0;
  return (count) => {
    const bytes = createHash('shake256', { outputLength: Math.max(1, count) })
      .update(String(calls++))
      .digest();
    return new Uint8Array(bytes.subarray(0, count));
  };
}
