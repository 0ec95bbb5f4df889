import { createHash } from 'node:crypto';
import { Rc4 } from './rc4.ts';

// What both sides derive from the secret of the key exchange.

/** Both ciphers drop the start of their key streams, which reveals something about the key. */
const DROPPED_BYTES = 1024;

/** Hides an info-hash. The responder looks up the content by this hash. */
export function hiddenInfoHash(infoHash: Uint8Array): Uint8Array {
  return hash('req2', infoHash);
}

/** Ends the initiator's random padding, which has any length. */
export function endOfPadding(secret: Uint8Array): Uint8Array {
  return hash('req1', secret);
}

/** Encrypts or decrypts a hidden info-hash. */
export function masked(hiddenHash: Uint8Array, secret: Uint8Array): Uint8Array {
  const mask = hash('req3', secret);
  return hiddenHash.map((byte, i) => byte ^ mask[i]);
}

/** Returns the cipher for what each side sends. */
export function makeCiphers(secret: Uint8Array, infoHash: Uint8Array): { initiator: Rc4; responder: Rc4 } {
  return { initiator: cipher('keyA', secret, infoHash), responder: cipher('keyB', secret, infoHash) };
}

function cipher(name: string, secret: Uint8Array, infoHash: Uint8Array): Rc4 {
  const made = new Rc4(hash(name, secret, infoHash));
  made.apply(new Uint8Array(DROPPED_BYTES));
  return made;
}

function hash(...parts: readonly (string | Uint8Array)[]): Uint8Array {
  const sha1 = createHash('sha1');
  for (const part of parts) sha1.update(part);
  return new Uint8Array(sha1.digest());
}
