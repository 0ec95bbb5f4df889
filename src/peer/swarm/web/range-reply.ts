import type { IncomingHttpHeaders } from 'node:http';
import { statusError, WebError } from './web-error.ts';

/** The part of a file that a reply carries: from `start` up to but not including `end`. */
export interface ReplyRange {
  readonly start: number;
  readonly end: number;
}

/**
 * Reads the head of the reply to a range request (RFC 9110, section 14). A server may ignore the range and send the
 * whole file, or send less than was requested.
 * @param offset the first byte that was requested; the result contains it
 * @param size the length of the file according to the torrent
 * @param unixMs the time now, because `Retry-After` may be a date
 * @throws {WebError}
 */
export function parseRangeReply(
  status: number,
  headers: IncomingHttpHeaders,
  offset: number,
  size: number,
  unixMs: number,
): ReplyRange {
  const { start, end, total = size } = statedRange(status, headers);
  if (status !== 200 && status !== 206 && status !== 416) throw statusError(status, retryAfterMs(headers, unixMs));
  if (total !== size) throw new WebError('NO_FILE', `it has another version, with ${total} bytes instead of ${size}`);
  if (status === 416) throw new WebError('NO_FILE', 'it has another version, which is shorter');
  if (status === 200) return { start: 0, end: size };
  if (start <= offset && offset < end && end <= size) return { start, end };
  throw new WebError('FAILED', 'it sends another part of the file than was requested');
}

/**
 * Returns what a reply says about its bytes. `total` is the length of the whole file, if it is stated. `start` and
 * `end` are NaN without a `Content-Range`.
 */
export function statedRange(status: number, headers: IncomingHttpHeaders): ReplyRange & { total?: number } {
  const range = /^(?:bytes[ =]+)?(?:(\d{1,16})-(\d{1,16})|\*)\/(?:(\d{1,16})|\*)$/i.exec(
    headers['content-range'] ?? '',
  );
  const total = status === 200 ? headers['content-length'] : range?.[3];
  return {
    start: Number(range?.[1]),
    end: Number(range?.[2]) + 1,
    ...(total !== undefined && { total: Number(total) }),
  };
}

export function retryAfterMs({ 'retry-after': text = '' }: IncomingHttpHeaders, unixMs: number): number | undefined {
  const ms = /^\d+$/.test(text) ? Number(text) * 1_000 : Date.parse(text) - unixMs;
  return ms > 0 ? ms : undefined;
}
