import { hash, randomBytes } from 'node:crypto';

/**
 * The cluster keeps only this hash of a passkey, so neither its files nor a backup nor etcd reveal one. Looking up a hash also takes
 * the same time for every wrong key, however close it is to a right one.
 */
export function hashPasskey(passkey: string): string {
  return hash('sha256', passkey, 'base64url');
}

/** Returns a random passkey of 32 characters. */
export function newPasskey(): string {
  return randomBytes(16).toString('hex');
}

/** Returns the first value of `passkey` in a query, or ''. Passkeys have no characters that need escapes. */
export function passkeyInQuery(query: string): string {
  return IN_QUERY.exec(query)?.[1] ?? '';
}

const IN_QUERY = /(?:^|&)passkey=([\w-]{1,64})(?:&|$)/;
