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
  const range = /^bytes (?:(\d{1,16})-(\d{1,16})|\*)\/(?:(\d{1,16})|\*)$/i.exec(headers['content-range'] ?? '');
  if (status !== 200 && status !== 206 && status !== 416) throw statusError(status, retryAfterMs(headers, unixMs));
  const total = Number((status === 200 ? headers['content-length'] : range?.[3]) ?? size);
  if (total !== size) throw new WebError('NO_FILE', `it has another version, with ${total} bytes instead of ${size}`);
  if (status === 416) throw new WebError('NO_FILE', 'it has another version, which is shorter');
  if (status === 200) return { start: 0, end: size };
  const start = Number(range?.[1]);
  const end = Number(range?.[2]) + 1;
  if (start <= offset && offset < end && end <= size) return { start, end };
  throw new WebError('FAILED', 'it sends another part of the file than was requested');
}

function retryAfterMs({ 'retry-after': text = '' }: IncomingHttpHeaders, unixMs: number): number | undefined {
  const ms = /^\d+$/.test(text) ? Number(text) * 1_000 : Date.parse(text) - unixMs;
  return ms > 0 ? ms : undefined;
}
