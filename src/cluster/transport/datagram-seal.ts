import { createHmac, randomBytes } from 'node:crypto';
import { decrypt, encrypt, NONCE_BYTES, TAG_BYTES } from './cipher.ts';
import { deriveKeys, type MemberKeys } from './member-key.ts';
import { MAX_PEERS } from './member-transport.ts';

/**
 * Seals and opens datagrams. Their format:
 *
 * | bytes | field                                                              |
 * |-------|--------------------------------------------------------------------|
 * | 4     | `SwK` and the version, 1                                           |
 * | 1     | 1: sealed, 0: plain                                                |
 * | 16    | salt: random, new for every process                                |
 * | 8     | counter: 1, 2, 3, ... within a process                             |
 * | n     | content, encrypted if sealed                                       |
 * | 16    | tag, if sealed: authenticates everything above                     |
 *
 * Sealed with ChaCha20-Poly1305 under HMAC-SHA256(datagram key, salt). Every process has its own key, so its counter can serve as
 * the nonce. No nonce is ever reused, and neither a disk nor a clock is needed.
 */
export class DatagramSeal {
  /** Identifies this process to receivers. */
  readonly salt: Uint8Array = randomBytes(SALT_BYTES);
  /** The last counter used. */
  counter = 0;
  readonly #ownSalt = Buffer.from(this.salt).toString('latin1');
  readonly #secrets: readonly Buffer[];
  readonly #ownKey: Buffer | null;
  /** Keys of senders by salt, newest last. */
  readonly #keys = new Map<string, Buffer>();

  /** @param purpose datagrams sealed for one purpose cannot be opened for another */
  constructor(keys: MemberKeys, clusterName: string, purpose = 'datagrams') {
    this.#secrets = deriveKeys(keys, clusterName, purpose);
    this.#ownKey = keys.key === null ? null : senderKey(this.#secrets[0], this.salt);
  }

  seal(content: Uint8Array): Uint8Array {
    const head = Buffer.alloc(HEAD_BYTES);
    head.set(MAGIC);
    head[SEALED_AT] = this.#ownKey === null ? 0 : 1;
    head.set(this.salt, SALT_AT);
    head.writeBigUInt64BE(BigInt(++this.counter), COUNTER_AT);
    if (this.#ownKey === null) return Buffer.concat([head, content]);
    return encrypt(this.#ownKey, nonceOf(head), head, content);
  }

  /** Opens a datagram. Does not check whether it is a replay: see ReplayWindow. */
  open(datagram: Uint8Array): Opened | Unopened {
    if (datagram.length < HEAD_BYTES || datagram.length > MAX_DATAGRAM_BYTES) return 'malformed';
    const head = Buffer.from(datagram.buffer, datagram.byteOffset, HEAD_BYTES);
    if (head.readUInt32BE() !== MAGIC.readUInt32BE()) return 'malformed';
    const from = head.toString('latin1', SALT_AT, COUNTER_AT);
    if (from === this.#ownSalt) return 'own';
    if (head[SEALED_AT] !== (this.#ownKey === null ? 0 : 1)) return 'forged';
    const counter = Number(head.readBigUInt64BE(COUNTER_AT));
    if (!Number.isSafeInteger(counter)) return 'malformed';
    const body = datagram.subarray(HEAD_BYTES);
    if (this.#ownKey === null) return { salt: from, counter, content: new Uint8Array(body) };
    if (body.length < TAG_BYTES) return 'malformed';
    const salt = head.subarray(SALT_AT, COUNTER_AT);
    const known = this.#keys.get(from);
    const candidates = known === undefined ? this.#secrets.map((secret) => senderKey(secret, salt)) : [known];
    for (const key of candidates) {
      const content = decrypt(key, nonceOf(head), head, body);
      if (content === undefined) continue;
      // Remember only senders that hold the key.
      if (known === undefined) this.#remember(from, key);
      return { salt: from, counter, content };
    }
    return 'forged';
  }

  #remember(salt: string, key: Buffer): void {
    this.#keys.set(salt, key);
    if (this.#keys.size > MAX_PEERS) this.#keys.delete(this.#keys.keys().next().value as string);
  }
}

export interface Opened {
  /** Identifies the sending process. */
  readonly salt: string;
  readonly counter: number;
  readonly content: Uint8Array;
}

/**
 * `own`: sent by this process. `forged`: sealed without the key, altered on the way, or sealed although this cluster has no key.
 */
export type Unopened = 'own' | 'malformed' | 'forged';

export const SALT_BYTES = 16;
const MAGIC = Buffer.from('SwK\u0001', 'latin1');
const SEALED_AT = 4;
const SALT_AT = 5;
const COUNTER_AT = SALT_AT + SALT_BYTES;
const HEAD_BYTES = COUNTER_AT + 8;
/** Fits in an Ethernet frame over IPv6, even through a tunnel or two. */
export const MAX_DATAGRAM_BYTES = 1_200;

function senderKey(secret: Buffer, salt: Uint8Array): Buffer {
  return createHmac('sha256', secret).update(salt).digest();
}

function nonceOf(head: Buffer): Buffer {
  const nonce = Buffer.alloc(NONCE_BYTES);
  head.copy(nonce, NONCE_BYTES - 8, COUNTER_AT, HEAD_BYTES);
  return nonce;
}
