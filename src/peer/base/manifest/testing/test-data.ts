import { createCipheriv } from 'node:crypto';

/** Returns bytes that look random, and are the same for the same seed. */
export function noise(length: number, seed = 0): Buffer {
  const counter = Buffer.alloc(16);
  counter.writeUInt32BE(seed);
  return createCipheriv('aes-128-ctr', Buffer.alloc(16), counter).update(Buffer.alloc(length));
}

/** Returns ASCII text that does not repeat. */
export function prose(length: number, seed = 0): Buffer {
  const letters = Buffer.from('eeettaaooiinnsshrdlcumwfgyp    \n');
  return Buffer.from(noise(length, seed).map((byte) => letters[byte % letters.length]));
}
