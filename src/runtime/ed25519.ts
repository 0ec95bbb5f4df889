import { createPrivateKey, createPublicKey, type KeyObject, sign, verify } from 'node:crypto';

// Ed25519 signatures (RFC 8032) with keys as plain bytes.

/** A key that signs. */
export interface SigningKey {
  /** 32 bytes. */
  readonly publicKey: Uint8Array;
  /** Returns a signature of 64 bytes. */
  sign(text: Uint8Array): Uint8Array;
}

/** @param secret 32 bytes; the same ones always give the same key */
export function signingKey(secret: Uint8Array): SigningKey {
  const key = privateKey(secret);
  return {
    publicKey: new Uint8Array(Buffer.from(key.export({ format: 'jwk' }).x!, 'base64url')),
    sign: (text) => new Uint8Array(sign(null, text, key)),
  };
}

function privateKey(secret: Uint8Array): KeyObject {
  try {
    return createPrivateKey({ key: Buffer.from(secret), format: 'raw-private', asymmetricKeyType: 'ed25519' });
  } catch {
    // Older versions of Node take only encoded keys. Decoding one takes longer than signing with it.
    return createPrivateKey({ key: Buffer.concat([PRIVATE_KEY, secret]), format: 'der', type: 'pkcs8' });
  }
}

/** Whether the key made this signature. Takes about 0.1 ms. Any bytes are allowed. */
export function isSignedBy(publicKey: Uint8Array, text: Uint8Array, signature: Uint8Array): boolean {
  let key: KeyObject;
  try {
    key = createPublicKey({ key: Buffer.concat([PUBLIC_KEY, publicKey]), format: 'der', type: 'spki' });
  } catch {
    return false;
  }
  return verify(null, text, key, signature);
}

/** What precedes the 32 bytes in the DER encodings of a key (RFC 8410). */
const PRIVATE_KEY = Buffer.from('302e020100300506032b657004220420', 'hex');
const PUBLIC_KEY = Buffer.from('302a300506032b6570032100', 'hex');
