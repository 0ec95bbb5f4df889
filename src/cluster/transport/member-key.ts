import { createSecretKey, hkdfSync, type KeyObject, randomBytes } from 'node:crypto';
import { CodedError } from '../../runtime/coded-error.ts';
import { LINE_END } from '../../runtime/text/lines.ts';

/**
 * The secret that the members of one cluster share. As a KeyObject it can be passed to a worker and is not printed by
 * mistake. It is never used directly: every purpose has a key derived from it.
 */
export type MemberKey = KeyObject;

/** The keys of an instance. */
export interface MemberKeys {
  /** Seals all that the instance sends. Null restricts the cluster to loopback. */
  readonly key: MemberKey | null;
  /** Accepted from others too, while the cluster's key is being replaced. */
  readonly secondKey?: MemberKey | undefined;
}

export const KEY_VARIABLE = 'SWARMKEEPER_KEY';
export const SECOND_KEY_VARIABLE = 'SWARMKEEPER_SECOND_KEY';
const KEY_BYTES = 32;
const HEX_DIGITS = KEY_BYTES * 2;

export class MemberKeyError extends CodedError<'BAD_KEY'> {
  override readonly name = 'MemberKeyError';

  constructor(message: string, options?: ErrorOptions) {
    super('BAD_KEY', message, options);
  }
}

export function generateMemberKey(): MemberKey {
  return createSecretKey(randomBytes(KEY_BYTES));
}

/** Returns the content of a key file: 64 hexadecimal digits and a newline. */
export function formatMemberKey(key: MemberKey): string {
  return `${key.export().toString('hex')}\n`;
}

/**
 * Parses a key. Surrounding white space and lines that begin with # are ignored. @throws {MemberKeyError} if the rest
 * is not 64 hexadecimal digits
 */
export function parseMemberKey(text: string, source = 'the key'): MemberKey {
  const lines = text.split(LINE_END).map((line) => line.trim());
  const digits = lines.filter((line) => line !== '' && !line.startsWith('#')).join('\n');
  if (!/^[0-9a-f]*$/i.test(digits) || digits.length !== HEX_DIGITS) {
    const found = /^[0-9a-f]*$/i.test(digits) ? `${digits.length}` : 'other characters';
    throw new MemberKeyError(
      `${source} is not a key: expected ${HEX_DIGITS} hexadecimal digits, found ${found}. Make one with: swarmkeeper keygen`,
    );
  }
  const bytes = Buffer.from(digits, 'hex');
  if (bytes.every((byte) => byte === bytes[0])) {
    throw new MemberKeyError(
      `${source} is one byte repeated, which is easy to guess. Make one with: swarmkeeper keygen`,
    );
  }
  return createSecretKey(bytes);
}

/**
 * Derives the key for one purpose (HKDF-SHA256, RFC 5869). The cluster's name is the salt, so clusters of different
 * names have different keys even if they share a secret.
 */
export function deriveKey(key: MemberKey, clusterName: string, purpose: string): Buffer {
  return Buffer.from(hkdfSync('sha256', key, clusterName, `swarmkeeper 1 ${purpose}`, KEY_BYTES));
}

/**
 * Derives the keys that an instance accepts for one purpose. It sends with the first. Without a key, there are none.
 */
export function deriveKeys({ key, secondKey }: MemberKeys, clusterName: string, purpose: string): Buffer[] {
  if (key === null) return [];
  const accepted = secondKey === undefined ? [key] : [key, secondKey];
  return accepted.map((each) => deriveKey(each, clusterName, purpose));
}
