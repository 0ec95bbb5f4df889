// Queries of an HTTP tracker: /announce (BEP 3, with `compact` of BEP 23, `event=paused` of BEP 21 and our `name` and
// `size`) and /scrape (BEP 48).
//
// This runs for each request, so it reads the text in a single pass by character codes and creates no intermediate
// strings. The text is a byte string, like Node's `request.url`. Keys are not unescaped, since no client escapes them.
// They may have any order. Unknown keys are skipped. Clients append their fields to the tracker's URL, which may have
// some of its own, such as `key`. So the last value of a field counts.
//
// A request is refused only if its meaning is unclear. An odd value of an optional field counts as if the field were
// missing.

import { CodedError } from '../runtime/coded-error.ts';
import { decodeContentName, decodeContentSize } from './content-query.ts';
import { INFO_HASH_BYTES } from './info-hash.ts';
import { BAD_ESCAPE, NO_ROOM, percentDecode } from './percent-encoding.ts';

/** Further info-hashes of a scrape are ignored. */
export const MAX_HTTP_SCRAPE_HASHES = 100;
/** For each of `key`, `trackerid`, `ip` and `ipv6`. */
export const MAX_TEXT_VALUE_BYTES = 255;

export type AnnounceEvent = 'none' | 'started' | 'completed' | 'stopped';

export interface AnnounceQuery {
  /** 20 bytes. */
  infoHash: Uint8Array;
  /** 20 bytes; zeros if absent. */
  peerId: Uint8Array;
  /** 0 if the client accepts no connections, or names no port. */
  port: number;
  /** Bytes; 0 if absent or unreadable. Like all numbers here, values above 2^53 - 1 become 2^53 - 1. */
  uploaded: number;
  downloaded: number;
  /** Bytes. UNKNOWN_LEFT if absent or unreadable, which makes the peer a leecher. */
  left: number;
  event: AnnounceEvent;
  /** False only for `compact=0`, since BEP 23 suggests the compact form as the default. */
  compact: boolean;
  noPeerId: boolean;
  /** Undefined if absent or negative (-1 in BEP 15): the tracker decides. Not clamped. */
  numWant: number | undefined;
  /** A byte string, like `trackerId`, `ip` and `ipv6`. */
  key: string | undefined;
  trackerId: string | undefined;
  /**
   * The client's own claim about its address, unchecked: an address, a name, or address and port (an early form of BEP
   * 7).
   */
  ip: string | undefined;
  ipv6: string | undefined;
  /** Name of the content, sent by our own peers (content-query.ts). */
  name: string | undefined;
  size: number | undefined;
}

/** `left` of a peer that does not know the size yet, because it started from a magnet link. */
export const UNKNOWN_LEFT = Number.MAX_SAFE_INTEGER;

/** An invalid request. The tracker sends the message to the client as `failure reason`. */
export class TrackerRequestError extends CodedError<'INVALID_TRACKER_REQUEST'> {
  override readonly name = 'TrackerRequestError';

  constructor(message: string, options?: ErrorOptions) {
    super('INVALID_TRACKER_REQUEST', message, options);
  }
}

/**
 * Parses an announce. `start` is the offset after the '?'.
 * @throws {TrackerRequestError} if there is not exactly one info-hash, or if it, the peer ID or the port is malformed
 */
export function parseAnnounceQuery(text: string, start = 0): AnnounceQuery {
  const query: AnnounceQuery = {
    infoHash: NO_BYTES,
    peerId: NO_BYTES,
    port: 0,
    uploaded: 0,
    downloaded: 0,
    left: UNKNOWN_LEFT,
    event: 'none',
    compact: true,
    noPeerId: false,
    numWant: undefined,
    key: undefined,
    trackerId: undefined,
    ip: undefined,
    ipv6: undefined,
    name: undefined,
    size: undefined,
  };
  for (let at = start; at < text.length;) {
    const end = endOfField(text, at);
    const equals = endOfKey(text, at, end);
    const key = knownKey(text, at, equals);
    if (key !== UNKNOWN_KEY) readField(query, key, text, Math.min(equals + 1, end), end);
    at = end + 1;
  }
  if (query.infoHash === NO_BYTES) throw new TrackerRequestError('info_hash is missing');
  if (query.peerId === NO_BYTES) query.peerId = new Uint8Array(INFO_HASH_BYTES);
  return query;
}

/**
 * Returns the first MAX_HTTP_SCRAPE_HASHES info-hashes of a scrape in order, of 20 bytes each. Skips other keys.
 * @throws {TrackerRequestError} if there are none, or if one is malformed
 */
export function parseScrapeQuery(text: string, start = 0): Uint8Array[] {
  const infoHashes: Uint8Array[] = [];
  for (let at = start; at < text.length && infoHashes.length < MAX_HTTP_SCRAPE_HASHES;) {
    const end = endOfField(text, at);
    const equals = endOfKey(text, at, end);
    if (knownKey(text, at, equals) === INFO_HASH) {
      infoHashes.push(readId('info_hash', text, Math.min(equals + 1, end), end));
    }
    at = end + 1;
  }
  if (infoHashes.length === 0) throw new TrackerRequestError('info_hash is missing; a scrape names at least one');
  return infoHashes;
}

const INFO_HASH = 0;
const PEER_ID = 1;
const PORT = 2;
const UPLOADED = 3;
const DOWNLOADED = 4;
const LEFT = 5;
const EVENT = 6;
const COMPACT = 7;
const NO_PEER_ID = 8;
const NUM_WANT = 9;
const KEY = 10;
const TRACKER_ID = 11;
const IP = 12;
const IPV6 = 13;
const NAME = 14;
const SIZE = 15;
const UNKNOWN_KEY = -1;
/** The text of each key, by number. */
const KEYS = [
  'info_hash',
  'peer_id',
  'port',
  'uploaded',
  'downloaded',
  'left',
  'event',
  'compact',
  'no_peer_id',
  'numwant',
  'key',
  'trackerid',
  'ip',
  'ipv6',
  'name',
  'size',
] as const;
/** The numbers of all keys of a given length: one in most cases, five at most. */
const KEYS_BY_LENGTH: readonly (readonly number[] | undefined)[] = Array.from({ length: 11 }, (_, length) =>
  [...KEYS.keys()].filter((key) => KEYS[key].length === length),
);

const NO_BYTES = new Uint8Array(0);
const EQUALS = 0x3d;
const ZERO = 0x30;
const NINE = 0x39;
const ONE = 0x31;
/** Other ways to write a number, in which clients that calculate with floating point send their amounts. */
const DECIMAL = /^\+?\d+(?:\.\d*)?(?:e\+?\d+)?$/i;
/** Used within one call only; never returned. */
const idBytes = new Uint8Array(INFO_HASH_BYTES);
const textBytes = new Uint8Array(MAX_TEXT_VALUE_BYTES);

function readField(query: AnnounceQuery, key: number, text: string, start: number, end: number): void {
  switch (key) {
    case INFO_HASH: {
      const infoHash = readId('info_hash', text, start, end);
      if (query.infoHash !== NO_BYTES && query.infoHash.some((byte, at) => byte !== infoHash[at])) {
        throw new TrackerRequestError('info_hash is given more than once; announce one content at a time');
      }
      query.infoHash = infoHash;
      break;
    }
    case PEER_ID:
      query.peerId = readId('peer_id', text, start, end);
      break;
    case PORT:
      query.port = readNumber(text, start, end) ?? Number.NaN;
      if (!(query.port <= 0xffff)) throw new TrackerRequestError('port must be a number from 0 to 65535');
      break;
    case UPLOADED:
      query.uploaded = readNumber(text, start, end) ?? 0;
      break;
    case DOWNLOADED:
      query.downloaded = readNumber(text, start, end) ?? 0;
      break;
    case LEFT:
      query.left = readNumber(text, start, end) ?? UNKNOWN_LEFT;
      break;
    case EVENT:
      query.event = readEvent(text, start, end);
      break;
    case COMPACT:
      query.compact = end - start !== 1 || text.charCodeAt(start) !== ZERO;
      break;
    case NO_PEER_ID:
      query.noPeerId = end - start === 1 && text.charCodeAt(start) === ONE;
      break;
    case NUM_WANT:
      query.numWant = readNumber(text, start, end);
      break;
    case KEY:
      query.key = readText(text, start, end);
      break;
    case TRACKER_ID:
      query.trackerId = readText(text, start, end);
      break;
    case IP:
      query.ip = readText(text, start, end);
      break;
    case IPV6:
      query.ipv6 = readText(text, start, end);
      break;
    case NAME:
      query.name = decodeContentName(text, start, end);
      break;
    case SIZE:
      query.size = decodeContentSize(text, start, end);
      break;
  }
}

function endOfField(text: string, start: number): number {
  const ampersand = text.indexOf('&', start);
  return ampersand < 0 ? text.length : ampersand;
}

function endOfKey(text: string, start: number, end: number): number {
  let at = start;
  while (at < end && text.charCodeAt(at) !== EQUALS) at++;
  return at;
}

function knownKey(text: string, start: number, end: number): number {
  const candidates = KEYS_BY_LENGTH[end - start];
  if (candidates === undefined) return UNKNOWN_KEY;
  for (const key of candidates) if (text.startsWith(KEYS[key], start)) return key;
  return UNKNOWN_KEY;
}

function readId(name: string, text: string, start: number, end: number): Uint8Array {
  const length = percentDecode(text, start, end, idBytes);
  if (length === BAD_ESCAPE) throw new TrackerRequestError(`${name} has a bad percent-escape`);
  if (length !== INFO_HASH_BYTES) {
    const got = length === NO_ROOM ? 'more' : `${length}`;
    throw new TrackerRequestError(`${name} must be ${INFO_HASH_BYTES} bytes once unescaped, got ${got}`);
  }
  return idBytes.slice();
}

/**
 * Returns undefined for anything but a number that is not negative. Faulty clients send -1, `null` or nothing for an
 * unknown value.
 */
function readNumber(text: string, start: number, end: number): number | undefined {
  if (start === end) return undefined;
  let value = 0;
  for (let at = start; at < end; at++) {
    const code = text.charCodeAt(at);
    if (code < ZERO || code > NINE) {
      const decoded = readText(text, start, end) ?? '';
      if (!DECIMAL.test(decoded)) return undefined;
      value = Math.ceil(Number(decoded));
      break;
    }
    value = value * 10 + (code - ZERO);
  }
  return Math.min(value, Number.MAX_SAFE_INTEGER);
}

/** Other events are none. That includes `paused` (BEP 21): a partial seed stays in the swarm like any other peer. */
function readEvent(text: string, start: number, end: number): AnnounceEvent {
  for (const event of EVENTS) if (end - start === event.length && text.startsWith(event, start)) return event;
  return 'none';
}

const EVENTS = ['started', 'stopped', 'completed'] as const;

/** Returns undefined if the value is malformed or too long. */
function readText(text: string, start: number, end: number): string | undefined {
  const length = percentDecode(text, start, end, textBytes);
  if (length === BAD_ESCAPE || length === NO_ROOM) return undefined;
  let value = '';
  for (let i = 0; i < length; i++) value += String.fromCharCode(textBytes[i]);
  return value;
}
