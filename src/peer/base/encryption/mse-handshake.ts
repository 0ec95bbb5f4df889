import { HANDSHAKE_START } from '../../../bittorrent/peer-wire.ts';
import { KeyExchange, PUBLIC_KEY_BYTES, type RandomBytes } from './key-exchange.ts';
import { MseError } from './mse-error.ts';
import { endOfPadding, hiddenInfoHash, makeCiphers, masked } from './mse-keys.ts';
import { type Agreement, type Negotiation, Received } from './negotiation.ts';
import { TLS_START } from './psk-tls.ts';

// The handshake of Message Stream Encryption, which hides that a connection is BitTorrent. It has no BEP; most clients document it
// as MSE or PE. README.md has its messages.

/** Each side hides the length of its public key with up to this much random padding. */
export const MAX_PADDING_BYTES = 512;
/** Eight zero bytes prove that both sides use the same keys. */
const VERIFICATION = new Uint8Array(8);
const HASH_BYTES = 20;

// Methods for what follows the handshake. The initiator offers several, the responder selects one.
const PLAINTEXT = 1;
const RC4 = 2;

export interface InitiatorOptions {
  /** 20 bytes. The responder must know this content. */
  readonly infoHash: Uint8Array;
  /** Refuses plaintext after the handshake. */
  readonly requiresRc4: boolean;
  /** Sent together with the handshake, which saves a round trip. At most 65,535 bytes. */
  readonly firstBytes: Uint8Array;
  readonly random: RandomBytes;
}

/** The handshake of the side that opened the connection. */
export function* initiate({ infoHash, requiresRc4, firstBytes, random }: InitiatorOptions): Negotiation {
  const received = new Received();
  const keys = new KeyExchange(random);
  yield Buffer.concat([keys.publicKey, padding(random)]);
  const secret = keys.secretWith(yield* received.take(PUBLIC_KEY_BYTES));
  const { initiator: encrypt, responder: decrypt } = makeCiphers(secret, infoHash);

  const offered = requiresRc4 ? RC4 : PLAINTEXT | RC4;
  const offer = Buffer.concat([VERIFICATION, uint32(offered), NO_PADDING, uint16(firstBytes.length), firstBytes]);
  encrypt.apply(offer);
  yield Buffer.concat([endOfPadding(secret), masked(hiddenInfoHash(infoHash), secret), offer]);

  const verification = VERIFICATION.slice();
  decrypt.apply(verification);
  yield* received.skipPast(verification, MAX_PADDING_BYTES);
  const selected = (yield* received.decrypt(4, decrypt)).getUint32(0);
  yield* skipPadding(received, decrypt);
  if (selected === RC4) return { encrypt, decrypt, encryptedBytes: Number.POSITIVE_INFINITY, rest: received.rest };
  if (selected === PLAINTEXT && !requiresRc4) return plaintext(received);
  throw new MseError('NO_COMMON_METHOD', 'the peer selected an encryption method that was not offered');
}

export interface ResponderOptions {
  /** Refuses plaintext, with and without this handshake. */
  readonly requiresRc4: boolean;
  /** Returns the info-hash of a content that we share, given its `hiddenInfoHash`. */
  readonly findInfoHash: (hidden: Uint8Array) => Uint8Array | undefined;
  /** Returns whether we can afford another key exchange with this peer. */
  readonly mayExchangeKeys: () => boolean;
  readonly random: RandomBytes;
}

/** The handshake of the side that accepted the connection. Also accepts peers that start without encryption, or with TLS. */
export function* respond({ requiresRc4, findInfoHash, mayExchangeKeys, random }: ResponderOptions): Negotiation {
  const received = new Received();
  if (yield* received.startsWith(HANDSHAKE_START)) {
    if (requiresRc4) throw new MseError('NOT_ENCRYPTED', 'the peer does not encrypt the connection');
    return plaintext(received);
  }
  if (yield* received.startsWith(TLS_START)) return plaintext(received);
  const theirKey = yield* received.take(PUBLIC_KEY_BYTES);
  if (!mayExchangeKeys()) throw new MseError('TOO_MANY_EXCHANGES', 'too many encrypted connections are being opened');
  const keys = new KeyExchange(random);
  const secret = keys.secretWith(theirKey);
  yield Buffer.concat([keys.publicKey, padding(random)]);

  yield* received.skipPast(endOfPadding(secret), MAX_PADDING_BYTES);
  const infoHash = findInfoHash(masked(yield* received.take(HASH_BYTES), secret));
  if (!infoHash) throw new MseError('UNKNOWN_CONTENT', 'the peer wants a content that is not shared here');
  const { initiator: decrypt, responder: encrypt } = makeCiphers(secret, infoHash);
  const verification = yield* received.decrypt(VERIFICATION.length, decrypt);
  if (verification.getBigUint64(0) !== 0n) throw new MseError('NOT_MSE', 'the peer uses other keys');
  const offered = (yield* received.decrypt(4, decrypt)).getUint32(0);
  yield* skipPadding(received, decrypt);
  const firstBytes = (yield* received.decrypt(2, decrypt)).getUint16(0);

  // Prefer plaintext, because it costs neither side anything.
  const selected = offered & PLAINTEXT && !requiresRc4 ? PLAINTEXT : offered & RC4;
  if (selected === 0)
    throw new MseError('NO_COMMON_METHOD', 'the peer offers no encryption method that is allowed here');
  const reply = Buffer.concat([VERIFICATION, uint32(selected), NO_PADDING]);
  encrypt.apply(reply);
  yield reply;
  const { rest } = received;
  if (selected === RC4) return { encrypt, decrypt, encryptedBytes: Number.POSITIVE_INFINITY, rest };
  return { encrypt: undefined, decrypt, encryptedBytes: firstBytes, rest };
}

function plaintext({ rest }: Received): Agreement {
  return { encrypt: undefined, decrypt: undefined, encryptedBytes: 0, rest };
}

/** Skips encrypted padding, which is reserved for extensions. Its length precedes it. */
function* skipPadding(received: Received, decrypt: Parameters<Received['decrypt']>[1]) {
  const length = (yield* received.decrypt(2, decrypt)).getUint16(0);
  if (length > MAX_PADDING_BYTES) throw new MseError('NOT_MSE', `the peer announces ${length} bytes of padding`);
  yield* received.decrypt(length, decrypt);
}

function padding(random: RandomBytes): Uint8Array {
  const [high, low] = random(2);
  return random(((high << 8) | low) % (MAX_PADDING_BYTES + 1));
}

function uint32(value: number): Uint8Array {
  return Uint8Array.of(value >>> 24, value >>> 16, value >>> 8, value);
}

function uint16(value: number): Uint8Array {
  return Uint8Array.of(value >>> 8, value);
}

/** The length of the padding, which we do not need. */
const NO_PADDING = uint16(0);
