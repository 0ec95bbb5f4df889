import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import { describe, it } from 'node:test';
import { encodeHandshake, mayBeHandshake } from '../../../bittorrent/peer-wire.ts';
import type { RandomBytes } from './key-exchange.ts';
import type { MseErrorCode } from './mse-error.ts';
import { initiate, MAX_PADDING_BYTES, respond } from './mse-handshake.ts';
import { hiddenInfoHash } from './mse-keys.ts';
import { type Agreement, advance, type Negotiation } from './negotiation.ts';
import { FROM_INITIATORS, FROM_RESPONDERS } from './testing/test-recorded-handshakes.ts';

const NOTHING = new Uint8Array(0);
const INFO_HASH = randomBytes(20);
const hello = (infoHash: Uint8Array) =>
  encodeHandshake({
    infoHash,
    peerId: new TextEncoder().encode('-Sk0100-0123456789ab'),
    features: { extended: true, fast: true, dht: false },
  });

/** The same bytes each time, for recorded handshakes. */
function fixedRandom(): RandomBytes {
  let calls = 0;
  return (count) => {
    const parts: Buffer[] = [];
    for (let bytes = 0; bytes < count; bytes += 32) {
      parts.push(createHash('sha256').update(`random ${calls++}`).digest());
    }
    return new Uint8Array(Buffer.concat(parts).subarray(0, count));
  };
}

/** One side of a connection in memory. */
class Side {
  readonly #negotiation: Negotiation;
  readonly sent: Uint8Array[] = [];
  agreement: Agreement | undefined;

  constructor(negotiation: Negotiation) {
    this.#negotiation = negotiation;
    this.hear(NOTHING);
  }

  hear(bytes: Uint8Array): void {
    if (this.agreement) {
      const rest = Buffer.concat([this.agreement.rest, bytes]);
      this.agreement = { ...this.agreement, rest };
    } else this.agreement = advance(this.#negotiation, bytes, (sent) => this.sent.push(sent));
  }

  /** Everything that arrived after the handshake. */
  get payload(): Uint8Array {
    const { rest, decrypt, encryptedBytes } = this.agreement!;
    const bytes = new Uint8Array(rest);
    decrypt?.apply(bytes.subarray(0, Math.min(bytes.length, encryptedBytes)));
    return bytes;
  }

  say(bytes: Uint8Array): void {
    const copy = new Uint8Array(bytes);
    this.agreement!.encrypt?.apply(copy);
    this.sent.push(copy);
  }
}

/** Delivers what both sides send until both are silent. @param size largest part */
function converse(a: Side, b: Side, size = Number.POSITIVE_INFINITY): void {
  while (a.sent.length + b.sent.length > 0) {
    for (const [from, to] of [
      [a, b],
      [b, a],
    ]) {
      const bytes = Buffer.concat(from.sent.splice(0));
      for (let at = 0; at < bytes.length; at += size) to.hear(bytes.subarray(at, at + size));
    }
  }
}

interface Rules {
  readonly initiatorRequiresRc4?: boolean;
  readonly responderRequiresRc4?: boolean;
  readonly firstBytes?: Uint8Array;
}

function initiator({ initiatorRequiresRc4 = false, firstBytes = NOTHING }: Rules = {}): Side {
  const options = { infoHash: INFO_HASH, requiresRc4: initiatorRequiresRc4, firstBytes, random: randomBytes };
  return new Side(initiate(options));
}

function responder({ responderRequiresRc4 = false }: Rules = {}, shared = INFO_HASH, mayExchange = true): Side {
  const hidden = Buffer.from(hiddenInfoHash(shared));
  return new Side(
    respond({
      requiresRc4: responderRequiresRc4,
      findInfoHash: (asked) => (hidden.equals(asked) ? shared : undefined),
      mayExchangeKeys: () => mayExchange,
      random: randomBytes,
    }),
  );
}

const failure = (code: MseErrorCode) => ({ name: 'MseError', code });

describe('An encrypted handshake', () => {
  for (const initiatorRequiresRc4 of [false, true]) {
    for (const responderRequiresRc4 of [false, true]) {
      const isRc4 = initiatorRequiresRc4 || responderRequiresRc4;
      const rule = (requires: boolean) => (requires ? 'requires RC4' : 'allows plaintext');
      const who = `the initiator ${rule(initiatorRequiresRc4)} and the responder ${rule(responderRequiresRc4)}`;
      it(`ends with ${isRc4 ? 'RC4' : 'plaintext'} if ${who}`, () => {
        for (const size of [1, 7, 100, Number.POSITIVE_INFINITY]) {
          const firstBytes = size === 7 ? NOTHING : hello(INFO_HASH);
          const rules = { initiatorRequiresRc4, responderRequiresRc4, firstBytes };
          const [a, b] = [initiator(rules), responder(rules)];
          converse(a, b, size);
          for (const { agreement } of [a, b]) assert.equal(agreement?.encrypt !== undefined, isRc4);
          const [question, answer] = [randomBytes(3_000), randomBytes(3_000)];
          a.say(question);
          b.say(answer);
          converse(a, b, size);
          assert.deepEqual(Buffer.from(b.payload), Buffer.concat([firstBytes, question]));
          assert.deepEqual(Buffer.from(a.payload), answer);
        }
      });
    }
  }

  it('understands what libtorrent sends when it accepts a connection', () => {
    for (const { infoHash: text, allows, received } of FROM_RESPONDERS) {
      const infoHash = Buffer.from(text, 'hex');
      const side = new Side(
        initiate({ infoHash, requiresRc4: false, firstBytes: hello(infoHash), random: fixedRandom() }),
      );
      side.hear(Buffer.from(received.join(''), 'hex'));
      assert.equal(side.agreement?.encrypt !== undefined, allows === 'rc4');
      // It may have sent the start of its first message together with the handshake.
      const { payload } = side;
      assert.ok(mayBeHandshake(payload, 0, payload.length));
    }
  });

  it('understands what libtorrent sends when it connects', () => {
    for (const { infoHash: text, allows, received } of FROM_INITIATORS) {
      const infoHash = Buffer.from(text, 'hex');
      const hidden = Buffer.from(hiddenInfoHash(infoHash));
      const side = new Side(
        respond({
          requiresRc4: false,
          findInfoHash: (asked) => (hidden.equals(asked) ? infoHash : undefined),
          mayExchangeKeys: () => true,
          random: fixedRandom(),
        }),
      );
      side.hear(Buffer.from(received.join(''), 'hex'));
      assert.equal(side.agreement?.encrypt !== undefined, allows === 'rc4');
    }
  });

  it('looks different each time, even in its length', () => {
    const lengths = new Set(Array.from({ length: 20 }, () => Buffer.concat(initiator().sent).length));
    assert.ok(lengths.size > 10, [...lengths].join());
    assert.ok(Math.max(...lengths) <= 96 + MAX_PADDING_BYTES);
  });
});

describe('A peer that accepts connections', () => {
  it('passes on connections without encryption, unless encryption is required', () => {
    const first = hello(INFO_HASH);
    for (const size of [1, 30, first.length]) {
      const side = responder();
      for (let at = 0; at < first.length; at += size) side.hear(first.subarray(at, at + size));
      assert.deepEqual([side.payload, side.agreement?.encrypt, side.sent], [first, undefined, []]);
    }
    assert.throws(() => responder({ responderRequiresRc4: true }).hear(first), failure('NOT_ENCRYPTED'));
  });

  it('refuses a content that it does not share', () => {
    assert.throws(() => converse(initiator(), responder({}, randomBytes(20))), failure('UNKNOWN_CONTENT'));
  });

  it('gives up on random bytes after the longest possible padding', () => {
    const side = responder();
    side.hear(randomBytes(96));
    side.hear(randomBytes(MAX_PADDING_BYTES + 19));
    assert.throws(() => side.hear(randomBytes(1)), failure('NOT_MSE'));
  });

  it('exchanges no keys if there were too many exchanges', () => {
    const side = responder({}, INFO_HASH, false);
    assert.throws(() => side.hear(randomBytes(96)), failure('TOO_MANY_EXCHANGES'));
    assert.deepEqual(side.sent, []);
  });

  it('refuses public keys that make the secret predictable', () => {
    for (const last of [0, 1]) {
      const key = new Uint8Array(96);
      key[95] = last;
      assert.throws(() => responder().hear(key), failure('BAD_KEY'));
    }
    assert.throws(() => responder().hear(new Uint8Array(96).fill(0xff)), failure('BAD_KEY'));
  });
});
