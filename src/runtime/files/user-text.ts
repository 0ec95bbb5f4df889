// Reads the files that people write: configurations, lists, keys, tokens, logins and certificates. Editors,
// spreadsheets and PowerShell save the same text in many ways, and all of them must give the same result.

import { closeSync, openSync, readSync } from 'node:fs';
import { CodedError } from '../coded-error.ts';

/** More than any configuration, key or bundle of certificates has. Anything longer is some other file. */
const DEFAULT_MAX_BYTES = 4 << 20;
const CHUNK_BYTES = 64 << 10;
/** Stands in the text for bytes that are neither UTF-8 nor UTF-16. */
export const UNDECODABLE = '\ufffd';

export interface UserTextOptions {
  readonly maxBytes?: number;
  /**
   * Refuse undecodable bytes, as a password needs. Otherwise each becomes UNDECODABLE, which does no harm in a comment.
   */
  readonly isExact?: boolean;
  /** Leave each CR as it is, for a format in which it can be part of a line. */
  readonly keepsLineEnds?: boolean;
}

export interface UserText {
  /** Without byte-order marks, and with `\n` at the ends of lines. */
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
 * Reads a file or named pipe in UTF-8 or UTF-16, with any line ends.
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
    if (options.isOneLine && decodeUserText(chunks.bytes()).includes('\n')) break;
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
    if (head.length < 2) continue;
    const fresh = decoder === undefined ? head : chunk;
    decoder ??= new TextDecoder(encodingOf(head));
    const text = decoder.decode(fresh, { stream: true });
    const end = text.lastIndexOf('\n') + 1;
    if (end > 0) yield withPlainLineEnds(withoutMarks(rest + text.slice(0, end)));
    rest = end > 0 ? text.slice(end) : rest + text;
  }
  yield withPlainLineEnds(withoutMarks(rest + (decoder?.decode() ?? head.toString())));
}

/** Returns the text of a file, as in `UserText`. */
export function decodeUserText(bytes: Uint8Array, options: Pick<UserTextOptions, 'keepsLineEnds'> = {}): string {
  const text = withoutMarks(new TextDecoder(encodingOf(bytes)).decode(bytes));
  return options.keepsLineEnds ? text : withPlainLineEnds(text);
}

/** A file that was converted for Windows twice has CR CR LF. */
function withPlainLineEnds(text: string): string {
  return text.replace(/\r(?:\r?\n)?/g, '\n');
}

/** Joining files leaves the byte-order mark of each at the start of a line. */
function withoutMarks(text: string): string {
  return text.replace(/^\ufeff+/gm, '');
}

function requireLength(bytes: number, maxBytes: number): void {
  if (bytes <= maxBytes) return;
  throw new UserTextError('TOO_LONG', `it is too long: more than ${maxBytes} bytes; check that it is the right file`);
}

/**
 * Without a byte-order mark, UTF-16 shows in the zero byte of its first character, which is ASCII in all our formats.
 */
function encodingOf([first, second]: Uint8Array): string {
  if ((first === 0xff && second === 0xfe) || (first !== 0 && second === 0)) return 'utf-16le';
  if ((first === 0xfe && second === 0xff) || (first === 0 && second > 0)) return 'utf-16be';
  return 'utf-8';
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
    const text = decodeUserText(bytes, this.#options);
    if (this.#options.isExact && text.includes(UNDECODABLE)) {
      throw new UserTextError('NOT_UNICODE', 'it is neither UTF-8 nor UTF-16; save it as UTF-8');
    }
    return { text, bytes };
  }
}
