// Reads the files that people write: configurations, lists, keys, tokens, logins and certificates. They are UTF-8,
// unless a byte-order mark says UTF-16, as PowerShell writes it. Line ends are left to the parsers.

import { closeSync, openSync, readSync } from 'node:fs';
import { getBOMEncoding, legacyHookDecode } from '@exodus/bytes/encoding-lite.js';
import { CodedError } from '../coded-error.ts';

/** More than any configuration, key or bundle of certificates has. Anything longer is some other file. */
const DEFAULT_MAX_BYTES = 4 << 20;
const CHUNK_BYTES = 64 << 10;
const UTF16_MARK_BYTES = 2;
/** Stands in the text for bytes that are neither UTF-8 nor UTF-16. */
export const UNDECODABLE = '\ufffd';

export interface UserTextOptions {
  readonly maxBytes?: number;
  /**
   * Refuse undecodable bytes, as a password needs. Otherwise each becomes UNDECODABLE, which does no harm in a comment.
   */
  readonly isExact?: boolean;
  /** Accept zero bytes, for a format that has them. */
  readonly allowsZeros?: boolean;
}

export interface UserText {
  /** Without the byte-order mark. */
  readonly text: string;
  /** As they were saved. */
  readonly bytes: Buffer;
}

/**
 * A file is not the text that was expected. Like `fileProblem`, the message continues a sentence that names the file.
 */
export class UserTextError extends CodedError<'TOO_LONG' | 'NOT_UNICODE'> {
  override readonly name = 'UserTextError';
}

/**
 * Reads a file or named pipe.
 * @throws {UserTextError} or the system's error; `fileProblem` explains both
 */
export function readUserText(path: string, options: UserTextOptions = {}): UserText {
  const chunks = new Chunks(options);
  const fd = openSync(path, 'r');
  try {
    for (;;) {
      const chunk = Buffer.allocUnsafe(CHUNK_BYTES);
      const length = readSync(fd, chunk);
      if (length === 0) return chunks.whole();
      chunks.add(chunk.subarray(0, length));
    }
  } finally {
    closeSync(fd);
  }
}

/**
 * Does the same for a stream, such as standard input, and closes it.
 * @param options `isOneLine` stops when a line is complete, because the other end may stay open
 */
export async function receiveUserText(
  stream: AsyncIterable<Buffer>,
  options: UserTextOptions & { readonly isOneLine?: boolean } = {},
): Promise<UserText> {
  const chunks = new Chunks(options);
  for await (const chunk of stream) {
    chunks.add(chunk);
    if (options.isOneLine && /[\r\n]/.test(decodeUserText(chunks.bytes()))) break;
  }
  return chunks.whole();
}

/** Does the same for a long text, and yields it in parts of whole lines. */
export async function* userTextParts(stream: AsyncIterable<Buffer>, maxBytes: number): AsyncGenerator<string> {
  let decoder: TextDecoder | undefined;
  let head = Buffer.alloc(0);
  let bytes = 0;
  let rest = '';
  for await (const chunk of stream) {
    bytes += chunk.length;
    requireLength(bytes, maxBytes);
    if (decoder === undefined) head = Buffer.concat([head, chunk]);
    if (head.length < UTF16_MARK_BYTES) continue;
    const fresh = decoder === undefined ? head : chunk;
    decoder ??= new TextDecoder(getBOMEncoding(head) ?? 'utf-8');
    const text = decoder.decode(fresh, { stream: true });
    refuseZeros(text);
    const end = endOfWholeLines(text);
    if (end > 0) yield rest + text.slice(0, end);
    rest = end > 0 ? text.slice(end) : rest + text;
  }
  yield rest + (decoder?.decode() ?? decodeUserText(head));
}

/** Returns the text of a file, as "decode" in the WHATWG Encoding Standard does. @throws {UserTextError} NOT_UNICODE */
export function decodeUserText(bytes: Uint8Array, options: Omit<UserTextOptions, 'maxBytes'> = {}): string {
  const text = legacyHookDecode(bytes);
  if (!options.allowsZeros) refuseZeros(text);
  if (options.isExact && text.includes(UNDECODABLE)) {
    throw new UserTextError('NOT_UNICODE', 'it is neither UTF-8 nor UTF-16; save it as UTF-8');
  }
  return text;
}

function endOfWholeLines(text: string): number {
  const end = text.lastIndexOf('\n') + 1;
  // A CR among the last two characters may belong to a line end that the next chunk completes.
  return end > 0 ? end : text.slice(0, -2).lastIndexOf('\r') + 1;
}

/** Such a text would give a wrong password, or a list that matches nothing. */
function refuseZeros(text: string): void {
  if (!text.includes('\0')) return;
  throw new UserTextError(
    'NOT_UNICODE',
    'it has zero bytes, so it is not text, mixes encodings, or is UTF-16 without a byte-order mark; save it as UTF-8',
  );
}

function requireLength(bytes: number, maxBytes: number): void {
  if (bytes <= maxBytes) return;
  throw new UserTextError('TOO_LONG', `it is too long: more than ${maxBytes} bytes; check that it is the right file`);
}

class Chunks {
  readonly #options: UserTextOptions;
  readonly #chunks: Buffer[] = [];
  #length = 0;

  constructor(options: UserTextOptions) {
    this.#options = options;
  }

  add(chunk: Buffer): void {
    const { maxBytes = DEFAULT_MAX_BYTES } = this.#options;
    this.#length += chunk.length;
    requireLength(this.#length, maxBytes);
    this.#chunks.push(chunk);
  }

  bytes(): Buffer {
    return Buffer.concat(this.#chunks);
  }

  whole(): UserText {
    const bytes = this.bytes();
    return { text: decodeUserText(bytes, this.#options), bytes };
  }
}
