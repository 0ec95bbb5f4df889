import { readdirSync } from 'node:fs';

// The user's files may have names that are not UTF-8. Code that walks them handles names as bytes, in strings with one character for
// each byte.

export function asBytes(path: string | Buffer): string {
  return Buffer.from(path).toString('latin1');
}

export function raw(bytes: string): Buffer {
  return Buffer.from(bytes, 'latin1');
}

export function namesIn(folder: string): string[] {
  return readdirSync(raw(folder), 'latin1');
}
