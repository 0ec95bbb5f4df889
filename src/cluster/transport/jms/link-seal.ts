import { createPublicKey, diffieHellman, generateKeyPairSync, hkdfSync, type KeyObject } from 'node:crypto';
import { decrypt, encrypt, NONCE_BYTES, TAG_BYTES } from '../cipher.ts';
import { deriveKeys, type MemberKeys } from '../member-key.ts';

/**
 * The time of one run at one broker, from connecting to disconnecting. Its public key identifies it, and is new every time.
 */
export class OwnSession {
  /** 1, 2, 3, ... within a run. */
  readonly number: number;
  readonly publicKey: Uint8Array;
  readonly #privateKey: KeyObject;

  constructor(number: number) {
    const pair = generateKeyPairSync('x25519');
    this.number = number;
    this.publicKey = pair.publicKey.export({ format: 'der', type: 'spki' }).subarray(-PUBLIC_KEY_BYTES);
    this.#privateKey = pair.privateKey;
  }

  /** @throws Error if the other key is invalid */
  agree(theirs: Uint8Array): Buffer {
    const publicKey = createPublicKey({ key: Buffer.concat([SPKI_HEAD, theirs]), format: 'der', type: 'spki' });
    return diffieHellman({ privateKey: this.#privateKey, publicKey });
  }
}

/** The secrets that all links of a cluster depend on; see `deriveKeys`. Without a cluster key, they protect nothing. */
export function linkSecrets(keys: MemberKeys, clusterName: string): Buffer[] {
  return keys.key === null ? [Buffer.alloc(PUBLIC_KEY_BYTES)] : deriveKeys(keys, clusterName, 'broker links');
}

/**
 * Seals what one session sends to another. The format:
 *
 * | bytes | field                                                                        |
 * |-------|------------------------------------------------------------------------------|
 * | 4     | `SwL` and the version, 1                                                     |
 * | 32    | the sender's session                                                         |
 * | 8     | the beginning of the receiver's session                                      |
 * | 4     | the highest bit: 1 for a greeting, 0 for a chunk; the rest: the link's round |
 * | 8     | counter: 1, 2, 3, ... for the greetings, and in each round for the chunks    |
 * | n     | content, encrypted                                                           |
 * | 16    | tag: authenticates everything above                                          |
 *
 * The two sessions agree on a secret by X25519. HKDF-SHA256 mixes it with the cluster's key, into one key per direction. So only
 * holders of the cluster's key can read or write, a key that is stolen later decrypts nothing recorded, and nothing from another
 * session can be replayed. The cipher is ChaCha20-Poly1305, with round and counter as the nonce.
 */
export class LinkSeal {
  readonly #head: Buffer;
  readonly #sendKey: Buffer;
  /** One for each accepted key of the cluster, until a message has shown which of them the other session uses. */
  #receiveKeys: readonly Buffer[];

  /** @throws Error if `theirs` is not a public key */
  constructor(secrets: readonly Buffer[], own: OwnSession, theirs: Uint8Array) {
    const shared = own.agree(theirs);
    const keyOf = (secret: Buffer, from: Uint8Array, to: Uint8Array) =>
      Buffer.from(hkdfSync('sha256', shared, secret, Buffer.concat([PURPOSE, from, to]), KEY_BYTES));
    this.#head = Buffer.concat([MAGIC, own.publicKey, theirs.subarray(0, RECEIVER_BYTES)]);
    this.#sendKey = keyOf(secrets[0], own.publicKey, theirs);
    this.#receiveKeys = secrets.map((secret) => keyOf(secret, theirs, own.publicKey));
  }

  seal(part: Part, content: Uint8Array): Uint8Array {
    const head = Buffer.alloc(HEAD_BYTES);
    head.set(this.#head);
    head.writeUInt32BE(part.greeting ? (part.round | GREETING) >>> 0 : part.round, NONCE_AT);
    head.writeBigUInt64BE(BigInt(part.counter), NONCE_AT + 4);
    return encrypt(this.#sendKey, head.subarray(NONCE_AT), head, content);
  }

  /** Returns the content, or undefined if the other session did not seal it. */
  open(message: Uint8Array): Uint8Array | undefined {
    const head = message.subarray(0, HEAD_BYTES);
    for (const key of this.#receiveKeys) {
      const content = decrypt(key, head.subarray(NONCE_AT), head, message.subarray(HEAD_BYTES));
      if (content === undefined) continue;
      this.#receiveKeys = [key];
      return content;
    }
    return undefined;
  }
}

/** The position of a message on its link. No two messages of a sender share one. */
export interface Part {
  readonly greeting: boolean;
  readonly round: number;
  readonly counter: number;
}

export interface Head extends Part {
  /** The sender's session. */
  readonly session: Uint8Array;
  /** The beginning of the receiver's session. */
  readonly to: Uint8Array;
}

/** Reads the header of a sealed message, which is not authenticated yet. Returns undefined if it is something else. */
export function readHead(message: Uint8Array): Head | undefined {
  if (message.length < HEAD_BYTES + TAG_BYTES || !MAGIC.every((byte, i) => message[i] === byte)) return undefined;
  const view = new DataView(message.buffer, message.byteOffset + NONCE_AT, NONCE_BYTES);
  const first = view.getUint32(0);
  const counter = Number(view.getBigUint64(4));
  if (!Number.isSafeInteger(counter)) return undefined;
  const session = message.subarray(MAGIC.length, RECEIVER_AT);
  const to = message.subarray(RECEIVER_AT, NONCE_AT);
  return { session, to, greeting: first >= GREETING, round: first % GREETING, counter };
}

export const PUBLIC_KEY_BYTES = 32;
/** Rounds are below this. */
export const GREETING = 2 ** 31;
const MAGIC = Buffer.from('SwL\u0001', 'latin1');
const PURPOSE = Buffer.from('swarmkeeper 1 broker link');
/** An X25519 public key in the form that OpenSSL reads is this, followed by the key (RFC 8410). */
const SPKI_HEAD = Buffer.from('302a300506032b656e032100', 'hex');
const RECEIVER_AT = MAGIC.length + PUBLIC_KEY_BYTES;
const RECEIVER_BYTES = 8;
const NONCE_AT = RECEIVER_AT + RECEIVER_BYTES;
const HEAD_BYTES = NONCE_AT + NONCE_BYTES;
const KEY_BYTES = 32;
