import { hash } from 'node:crypto';

/** Returns the identity of a manifest: the SHA-256 of its bytes, as 64 lowercase hexadecimal digits. */
export function manifestHash(bytes: Uint8Array): string {
  return hash('sha256', bytes);
}
