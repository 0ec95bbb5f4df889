// Some servers store files compressed, and send them so whatever we accept.

import type { IncomingHttpHeaders } from 'node:http';
import type { Transform } from 'node:stream';

/** A file may grow by this factor, or to this size if that is more. */
export const DECODED_LIMITS = { factor: 100, bytes: 256 << 20 };
const MAX_CODINGS = 2;
const NO_CODING: ReadonlySet<string> = new Set(['', 'identity', 'none', 'chunked', 'binary', 'utf-8', 'utf8']);
const COMPRESSED_NAME = /\.(?:t?gz|svgz|zz?|br|zst)$/i;
const PLAIN_NAME = /\.(?:csv|tsv|txt|jsonl?|xml|html?|sql|log|tar|iso|img)$/i;

/** Returns the codings of a body in lower case, separated by commas; empty if it has none. */
export function parseEncoding(headers: IncomingHttpHeaders): string {
  const all = `${headers['content-encoding'] ?? ''},${headers['transfer-encoding'] ?? ''}`.toLowerCase().split(',');
  const codings = all.map((each) => each.trim().replace(/^x-/, ''));
  return codings.filter((each) => !NO_CODING.has(each) && /^[\w-]{1,20}$/.test(each)).join(', ');
}

/** Returns how the bytes of a file are compressed, although its name or its server may not say so. */
export function encodingOf(name: string, stated: string, start: Uint8Array): string {
  return stated === '' && PLAIN_NAME.test(name) && isGzip(start) ? 'gzip' : stated;
}

export function isCompressedName(name: string): boolean {
  return COMPRESSED_NAME.test(name);
}

/** Returns whether a server has decompressed its stored file for us, as Google Cloud Storage does. */
export function isDecodedByServer(name: string, headers: IncomingHttpHeaders, start: Uint8Array): boolean {
  if (parseEncoding(headers) !== '') return false;
  return headers['x-goog-stored-content-encoding'] === 'gzip' || (/\.t?gz$/i.test(name) && !isGzip(start));
}

/**
 * Undoes an encoding. A body that is cut gives its beginning. The caller must limit the result.
 * @returns undefined if there is no encoding, or an unknown one. Reading throws for damaged data
 */
export function decoding(
  chunks: Iterable<Uint8Array> | AsyncIterable<Uint8Array>,
  encoding: string,
): AsyncIterable<Buffer> | undefined {
  const codings = encoding.split(', ').reverse();
  if (encoding === '' || codings.length > MAX_CODINGS) return undefined;
  const decoders = codings.map(decoderFor).filter((decoder) => decoder !== undefined);
  if (decoders.length < codings.length) return undefined;
  const { pipeline, Readable } = process.getBuiltinModule('node:stream');
  // The reader gets the error.
  pipeline([Readable.from(chunks, { objectMode: false }), ...decoders], () => {});
  return decoders.at(-1);
}

/** Returns the decoded bytes, but stops once it has `count`. @throws for damaged data */
export async function decodedStart(bytes: Buffer, encoding: string, count: number): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let length = 0;
  for await (const chunk of decoding([bytes], encoding) ?? [bytes]) {
    chunks.push(chunk);
    length += chunk.length;
    if (length >= count) break;
  }
  return Buffer.concat(chunks, Math.min(length, count));
}

function decoderFor(coding: string): Transform | undefined {
  const zlib = process.getBuiltinModule('node:zlib');
  const { Z_SYNC_FLUSH, BROTLI_OPERATION_FLUSH, ZSTD_e_flush } = zlib.constants;
  if (coding === 'gzip' || coding === 'deflate') return zlib.createUnzip({ finishFlush: Z_SYNC_FLUSH });
  if (coding === 'br') return zlib.createBrotliDecompress({ finishFlush: BROTLI_OPERATION_FLUSH });
  return coding === 'zstd' ? zlib.createZstdDecompress({ finishFlush: ZSTD_e_flush }) : undefined;
}

function isGzip(start: Uint8Array): boolean {
  return start[0] === 0x1f && start[1] === 0x8b;
}
