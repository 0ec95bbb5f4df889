import type { IncomingMessage } from 'node:http';
import { promisify } from 'node:util';
import { codeOf } from '../../runtime/coded-error.ts';
import { HttpError } from './http-error.ts';

/** Reads a whole body. A failure closes the connection. @throws {HttpError} TOO_LARGE, INCOMPLETE */
export async function readBody(response: IncomingMessage, maxBytes: number, onData?: () => void): Promise<Buffer> {
  const promisedBytes = Number(response.headers['content-length'] ?? 0);
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  try {
    for await (const chunk of response) {
      onData?.();
      chunks.push(chunk);
      bytes += chunk.length;
      if (Math.max(bytes, promisedBytes) > maxBytes)
        throw new HttpError('TOO_LARGE', `sends more than ${maxBytes} bytes`);
    }
  } catch (cause) {
    if (cause instanceof HttpError) throw cause;
    throw new HttpError('INCOMPLETE', `sends an incomplete reply (${codeOf(cause) ?? cause})`, { cause });
  }
  return Buffer.concat(chunks);
}

/** Undoes gzip or deflate. @param maxBytes of the result @throws {HttpError} BAD_ENCODING */
export async function decompress(body: Uint8Array, maxBytes: number): Promise<Buffer> {
  try {
    return await promisify(process.getBuiltinModule('node:zlib').unzip)(body, { maxOutputLength: maxBytes });
  } catch (cause) {
    throw new HttpError('BAD_ENCODING', `sends a reply that cannot be decompressed (${codeOf(cause)})`, { cause });
  }
}
