// The info-hash identifies a swarm: it is the SHA-1 of a torrent's info dictionary (BEP 3). It has 20 bytes on the
// wire, and 40 lowercase hexadecimal digits in the database and in text for users. In the code, `infoHash` has the
// bytes and `sha1` the digits, like the database column and the API field.

import { CodedError } from '../runtime/coded-error.ts';

export const INFO_HASH_BYTES = 20;
export const INFO_HASH_DIGITS = 2 * INFO_HASH_BYTES;
/** Ends the refusal of a torrent or link that has only the longer hash of version 2 (BEP 52). */
export const VERSIONS_SUPPORTED = 'version 1 and hybrids are supported, so ask for one of these or use another client';

export class InfoHashError extends CodedError<'INVALID_INFO_HASH'> {
  override readonly name = 'InfoHashError';

  constructor(message: string, options?: ErrorOptions) {
    super('INVALID_INFO_HASH', message, options);
  }
}

/**
 * Parses 40 hexadecimal digits, in upper or lower case, into 20 bytes.
 * @throws {InfoHashError} for any other text
 */
export function parseInfoHash(hex: string): Uint8Array {
  if (hex.length !== INFO_HASH_DIGITS) {
    throw new InfoHashError(`an info-hash has ${INFO_HASH_DIGITS} hexadecimal digits, got ${hex.length} characters`);
  }
  const bytes = new Uint8Array(INFO_HASH_BYTES);
  for (let i = 0; i < INFO_HASH_BYTES; i++) {
    bytes[i] = (digitValue(hex, 2 * i) << 4) | digitValue(hex, 2 * i + 1);
  }
  return bytes;
}

/**
 * Formats the 20 bytes at `offset` as 40 lowercase hexadecimal digits.
 * @throws {InfoHashError} if fewer than 20 bytes follow
 */
export function formatInfoHash(bytes: Uint8Array, offset = 0): string {
  if (!Number.isInteger(offset) || offset < 0 || offset + INFO_HASH_BYTES > bytes.length) {
    throw new InfoHashError(`an info-hash has ${INFO_HASH_BYTES} bytes, got ${bytes.length} at offset ${offset}`);
  }
  // A string made with `+=` keeps all its parts, which take ten times the memory.
  for (let i = 0; i < INFO_HASH_BYTES; i++) {
    digitCodes[2 * i] = DIGITS.charCodeAt(bytes[offset + i] >> 4);
    digitCodes[2 * i + 1] = DIGITS.charCodeAt(bytes[offset + i] & 0xf);
  }
  return String.fromCharCode(...digitCodes);
}

const DIGITS = '0123456789abcdef';
const digitCodes: number[] = Array.from({ length: INFO_HASH_DIGITS }, () => 0);

function digitValue(hex: string, at: number): number {
  const code = hex.charCodeAt(at);
  if (code >= 0x30 && code <= 0x39) return code - 0x30;
  const lower = code | 0x20;
  if (lower >= 0x61 && lower <= 0x66) return lower - 0x61 + 10;
  throw new InfoHashError(`character ${at + 1} of the info-hash is not a hexadecimal digit`);
}
