import { hasContentName } from '../../../bittorrent/content-query.ts';
import { parseTrackerTarget, type TargetParser, type TrackerTarget } from '../../../bittorrent/tracker-target.ts';
import { HEAD_BYTES } from '../../../net/tcp/tcp-acceptor.ts';

/** A request that the fast path serves: a complete GET for an announce or a scrape, with no data after it. */
export interface TrackerRequestHead extends TrackerTarget {
  readonly httpVersion: '1.0' | '1.1';
  /** Whether the client may send further requests on its connection. */
  readonly isKeepAlive: boolean;
  /** The header lines, each after a line break, if something suggests that a proxy sent the request; otherwise ''. */
  readonly proxied: string;
}

/**
 * Parses a complete request as ordinary clients send it. Returns undefined for anything else, such as a partial request, another
 * method or path, several requests in one packet, or a body. The general server handles those.
 */
export function parseRequestHead(
  head: Uint8Array,
  parseTarget: TargetParser = parseTrackerTarget,
): TrackerRequestHead | undefined {
  // RFC 9112: the head ends with an empty line.
  const end = head.length;
  if (end < 16 || head[end - 1] !== LF || head[end - 2] !== CR || head[end - 3] !== LF) return undefined;
  if (head[0] !== 0x47 || head[1] !== 0x45 || head[2] !== 0x54 || head[3] !== SPACE) return undefined;
  const text = Buffer.from(head.buffer, head.byteOffset, head.length).toString('latin1');
  const start = 4;
  let space = text.indexOf(' ', start);
  // Some torrents have a space after the tracker's URL, and some clients do not escape it.
  if (text.charCodeAt(space + 1) === QUESTION_MARK && text.indexOf('?') > space) space = text.indexOf(' ', space + 1);
  if (!text.startsWith(' HTTP/1.', space)) return undefined;
  // The first line must not end before the HTTP version.
  if (text.indexOf('\r', start) < space || text.indexOf('\n', start) < space) return undefined;
  if (text.indexOf('\r\n\r\n', space) !== end - 4) return undefined;
  const target = parseTarget(text.slice(start, space));
  // The general server has the full scrape, which is a request without a query.
  if (target === undefined || target.query === '') return undefined;
  // Only the general server decides who may name a content.
  if (hasContentName(target.query)) return undefined;
  const headers = text.slice(space);
  const isNotable = NOTABLE_HEADER.test(headers);
  if (isNotable && UNUSUAL_HEADER.test(headers)) return undefined;
  const isOld = headers.charCodeAt(HTTP_VERSION_END) === ZERO;
  return {
    path: target.path,
    query: target.query,
    httpVersion: isOld ? '1.0' : '1.1',
    isKeepAlive: !isOld && !CLOSE.test(headers),
    proxied: isNotable || isOld ? headers : '',
  };
}

/**
 * Returns true if this may be the beginning of an HTTP request head whose rest has not arrived yet. Returns false for a complete
 * head, for data that is not HTTP, and for a head that is too long. The general server can reply to each of these.
 */
export function mayBeUnfinished(head: Uint8Array): boolean {
  if (head.length >= HEAD_BYTES) return false;
  const text = Buffer.from(head.buffer, head.byteOffset, head.length).toString('latin1');
  return REQUEST_START.test(text) && !EMPTY_LINE.test(text);
}

const REQUEST_START = /^(?:[A-Z]{0,16}$|[A-Z]{1,16} )/;
const CLOSE = /\r\nconnection:[^\r]*\bclose\b/i;
const EMPTY_LINE = /\n\r?\n/;
/** Headers that require more than a single reply, and headers that suggest a browser, whose announces are refused. */
const UNUSUAL_HEADER =
  /\r\n(?:content-length:|transfer-encoding:|expect:|upgrade:|origin:|sec-fetch-(?:site|dest):|user-agent: *mozilla\/5\.0 \()/i;
/** The same and the headers of proxies in one pattern, because nearly all requests have neither. */
const NOTABLE_HEADER = new RegExp(
  `${UNUSUAL_HEADER.source}|\\r\\n(?:forwarded:|via:|x-forwarded-for:|x-real-ip:)`,
  'i',
);
/** Position of the last digit in ` HTTP/1.1`. */
const HTTP_VERSION_END = 8;
const ZERO = 0x30;
const QUESTION_MARK = 0x3f;
const SPACE = 0x20;
const CR = 0x0d;
const LF = 0x0a;
