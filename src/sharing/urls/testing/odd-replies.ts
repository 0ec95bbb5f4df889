// The ways in which real servers send a file, and fail to.

import type { IncomingMessage, OutgoingHttpHeaders, ServerResponse } from 'node:http';

export const LOGIN_PAGE = '<!DOCTYPE html><title>Hotel</title><form>Please log in</form>';
const BLOCK_BYTES = 4_096;
/** The longest range of a server with `bounded` or `short` ranges. */
export const MOST_RANGE_BYTES = 100_000;

export const RANGE_STYLES = [
  'right',
  'none',
  /** With status 416. */
  'refused',
  /** With status 500. */
  'crashing',
  /** From the beginning of a block. */
  'early',
  'from zero',
  'late',
  /** It refuses every request that is not for a short range. */
  'bounded',
  /** It sends less than was requested. */
  'short',
  /** The right bytes and `Content-Range`, but status 200. */
  'as 200',
  /** The same without `Content-Range`. */
  'unmarked',
] as const;

export interface ReplyStyle {
  readonly ranges?: (typeof RANGE_STYLES)[number];
  readonly framing?: 'length' | 'chunked' | 'close';
  readonly headers?: OutgoingHttpHeaders;
  /** The connection ends after this many bytes of the body. */
  readonly cut?: number | undefined;
  /** The connection stays open at `cut`, and this is called. */
  readonly onHold?: (() => void) | undefined;
}

export function sendFile(request: IncomingMessage, response: ServerResponse, bytes: Buffer, style: ReplyStyle = {}) {
  const { ranges = 'right', framing = 'length', headers = {}, cut = bytes.length, onHold } = style;
  const range = rangeFor(request, bytes.length, style);
  if (typeof range === 'number') {
    const hasSize = range === 416 && ranges !== 'refused';
    return void response.writeHead(range, hasSize ? { 'content-range': `bytes */${bytes.length}` } : {}).end();
  }
  const body = range ? bytes.subarray(range.start, range.end) : bytes;
  if (framing === 'close') response.useChunkedEncodingByDefault = false;
  response.writeHead(range && ranges !== 'as 200' && ranges !== 'unmarked' ? 206 : 200, {
    ...headers,
    ...(framing === 'length' && { 'content-length': body.length }),
    ...(range && ranges !== 'unmarked' && { 'content-range': `bytes ${range.start}-${range.end - 1}/${bytes.length}` }),
  });
  if (cut >= body.length) return void response.end(body);
  response.flushHeaders();
  response.write(body.subarray(0, cut));
  setImmediate(onHold ?? (() => response.socket?.end()));
}

export function sendText(response: ServerResponse, text: string, type = 'text/html'): void {
  response.writeHead(200, { 'content-type': type, 'content-length': Buffer.byteLength(text) }).end(text);
}

/** @returns the status of a refusal; undefined for the whole file */
function rangeFor(request: IncomingMessage, size: number, { ranges = 'right', headers = {} }: ReplyStyle) {
  const { range = '', 'if-range': condition = headers.etag } = request.headers;
  const [, first, last] = /^bytes=(\d+)-(\d*)$/.exec(condition === headers.etag ? range : '') ?? [];
  const start = Number(first);
  const end = last ? Number(last) + 1 : Number.POSITIVE_INFINITY;
  if (ranges === 'bounded' && !(end - start <= MOST_RANGE_BYTES)) return 400;
  if (first === undefined || ranges === 'none') return undefined;
  if (ranges === 'crashing') return 500;
  if (ranges === 'refused' || start >= size) return 416;
  const starts = { early: start - (start % BLOCK_BYTES), 'from zero': 0, late: Math.min(start + 1, size - 1) };
  return {
    start: starts[ranges as keyof typeof starts] ?? start,
    end: Math.min(end, size, ranges === 'short' ? start + MOST_RANGE_BYTES : size),
  };
}
