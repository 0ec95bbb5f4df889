// The client side of the HTTP tracker protocol: formats announce URLs and parses replies. Supports compact peers (BEP
// 23), IPv6 peers (BEP 7), the client's external address (BEP 24) and retry times after a failure (BEP 31). The server
// side is in http-query.ts and http-reply.ts.

import { type AddressFamily, formatIp, parseIp } from '../net/address.ts';
import { CodedError } from '../runtime/coded-error.ts';
import { BencodeDictionary, type BencodeValue, decodePrefix } from './bencode.ts';
import { IPV4_PEER_BYTES, IPV6_PEER_BYTES, type PeerAddress, readCompactPeers } from './compact-peers.ts';
import { type ContentQuery, formatContentQuery } from './content-query.ts';
import { percentEncode } from './percent-encoding.ts';

export const MAX_TRACKER_REPLY_BYTES = 1024 * 1024;
/** Maximum number of peers to accept from one reply. Clients request a tenth of this. */
export const MAX_REPLY_PEERS = 2000;
export const MAX_REPLY_TEXT_CHARACTERS = 1000;
/** The announce interval to use if the reply has none or an invalid one. */
export const DEFAULT_INTERVAL_SECONDS = 1800;
export const MAX_INTERVAL_SECONDS = 24 * 60 * 60;

/** The fields of an announce. `uploaded`, `downloaded` and `left` are bytes. */
export interface HttpAnnounce {
  /** 20 bytes. */
  readonly infoHash: Uint8Array;
  /** 20 bytes. */
  readonly peerId: Uint8Array;
  readonly port: number;
  readonly uploaded: number;
  readonly downloaded: number;
  readonly left: number;
  readonly event?: 'started' | 'completed' | 'stopped';
  readonly numWant?: number;
  /** Lets the tracker recognise the client after its address has changed. */
  readonly key?: number;
  /** The tracker ID from an earlier reply of this tracker. */
  readonly trackerId?: Uint8Array;
  /** Name and size of the content. Only Swarmkeeper trackers use them. */
  readonly content?: ContentQuery;
}

export interface HttpAnnounceReply {
  readonly intervalSeconds: number;
  readonly minIntervalSeconds: number | undefined;
  /** IPv4 and IPv6 peers. Peers with port 0 or a host name are left out. */
  readonly peers: readonly PeerAddress[];
  readonly seeders: number | undefined;
  readonly leechers: number | undefined;
  readonly trackerId: Uint8Array | undefined;
  readonly warning: string | undefined;
  /** The address of this client as the tracker sees it. */
  readonly externalHost: string | undefined;
}

export type HttpTrackerErrorCode = 'INVALID_URL' | 'MALFORMED_REPLY' | 'REFUSED';

export class HttpTrackerError extends CodedError<HttpTrackerErrorCode> {
  /** For REFUSED: when to announce again, or `never`; undefined if the tracker does not say. */
  readonly retryAfterSeconds: number | 'never' | undefined;
  override readonly name = 'HttpTrackerError';

  constructor(code: HttpTrackerErrorCode, message: string, retryAfterSeconds?: number | 'never') {
    super(code, message);
    this.retryAfterSeconds = retryAfterSeconds;
  }
}

/**
 * Returns the URL of an announce. If the tracker's URL already has a query, such as a passkey, the fields are appended
 * to it. Its own `key` and `compact` are kept: `key` may be the passkey.
 * @throws {HttpTrackerError} INVALID_URL
 */
export function announceUrl(tracker: string, announce: HttpAnnounce): string {
  if (!/^https?:\/\/[^\s#]+/i.test(tracker)) {
    throw new HttpTrackerError('INVALID_URL', `${JSON.stringify(tracker)} is not the address of an HTTP tracker`);
  }
  const base = tracker.replace(/#.*$/s, '');
  const fields = [
    `info_hash=${percentEncode(announce.infoHash)}`,
    `peer_id=${percentEncode(announce.peerId)}`,
    `port=${announce.port}`,
    `uploaded=${announce.uploaded}`,
    `downloaded=${announce.downloaded}`,
    `left=${announce.left}`,
  ];
  const has = (key: string) => new RegExp(`[?&]${key}=`).test(base);
  if (!has('compact')) fields.push('compact=1');
  if (announce.event !== undefined) fields.push(`event=${announce.event}`);
  if (announce.numWant !== undefined) fields.push(`numwant=${announce.numWant}`);
  if (announce.key !== undefined && !has('key'))
    fields.push(`key=${(announce.key >>> 0).toString(16).padStart(8, '0')}`);
  if (announce.trackerId !== undefined) fields.push(`trackerid=${percentEncode(announce.trackerId)}`);
  const content = announce.content === undefined ? '' : formatContentQuery(announce.content).slice(1);
  if (content !== '') fields.push(content);
  const joint = !base.includes('?') ? '?' : /[?&]$/.test(base) ? '' : '&';
  return base + joint + fields.join('&');
}

/**
 * Parses the body of a tracker's reply. The HTTP status does not matter.
 * @throws {HttpTrackerError} REFUSED with the tracker's reason, MALFORMED_REPLY
 */
export function parseAnnounceReply(body: Uint8Array): HttpAnnounceReply {
  const reply = readReply(body);
  const { peers, peers6 } = { peers: reply.get('peers'), peers6: reply.get('peers6') };
  const warning = reply.get('warning message');
  const trackerId = reply.get('tracker id');
  const external = reply.get('external ip');
  return {
    intervalSeconds: seconds(reply.get('interval')) ?? DEFAULT_INTERVAL_SECONDS,
    minIntervalSeconds: seconds(reply.get('min interval')),
    peers: [...readPeers('peers', peers, 4), ...readPeers('peers6', peers6, 6)].slice(0, MAX_REPLY_PEERS),
    seeders: count(reply.get('complete')),
    leechers: count(reply.get('incomplete')),
    trackerId: trackerId instanceof Uint8Array ? trackerId.slice(0, MAX_REPLY_TEXT_CHARACTERS) : undefined,
    warning: warning instanceof Uint8Array ? text(warning) : undefined,
    externalHost: external instanceof Uint8Array ? formatIp(external) : undefined,
  };
}

/** Decodes the reply. Throws if it reports a failure. */
function readReply(body: Uint8Array): BencodeDictionary {
  let reply: BencodeValue;
  try {
    // Some popular trackers do not sort the keys, and some end their replies with a line break.
    reply = decodePrefix(body, { maxBytes: MAX_TRACKER_REPLY_BYTES, anyOrder: true }).value;
    if (!(reply instanceof BencodeDictionary)) throw new Error('it is another value');
  } catch (error) {
    throw new HttpTrackerError(
      'MALFORMED_REPLY',
      `the tracker's reply is not a bencoded dictionary: ${(error as Error).message}`,
    );
  }
  const failure = reply.get('failure reason');
  if (failure instanceof Uint8Array) {
    throw new HttpTrackerError('REFUSED', `the tracker refused: ${text(failure)}`, pauseAfterRefusal(reply));
  }
  return reply;
}

/** Returns the longest pause that a refusal asks for. Private sites state it as an interval, not as in BEP 31. */
function pauseAfterRefusal(reply: BencodeDictionary): number | 'never' | undefined {
  const retry = retrySeconds(reply.get('retry in'));
  if (retry === 'never') return retry;
  const stated = [retry, seconds(reply.get('interval')), seconds(reply.get('min interval'))];
  const pauses = stated.filter((each) => each !== undefined);
  return pauses.length > 0 ? Math.max(...pauses) : undefined;
}

/** Converts `retry in` (BEP 31), which is in minutes or `never`. Some trackers send the number as a string. */
function retrySeconds(value: BencodeValue | undefined): number | 'never' | undefined {
  const minutes = value instanceof Uint8Array ? text(value) : value;
  if (minutes === 'never') return 'never';
  if (typeof minutes === 'string' && !/^[0-9]+$/.test(minutes)) return undefined;
  return typeof minutes === 'string' || typeof minutes === 'number' ? seconds(Number(minutes) * 60) : undefined;
}

/** Reads compact peers or a list of dictionaries (BEP 3). In such a list some trackers include IPv6 addresses too. */
function readPeers(key: string, value: BencodeValue | undefined, family: AddressFamily): PeerAddress[] {
  if (value === undefined) return [];
  if (value instanceof Uint8Array) {
    const stride = family === 4 ? IPV4_PEER_BYTES : IPV6_PEER_BYTES;
    if (value.length % stride !== 0) {
      throw new HttpTrackerError('MALFORMED_REPLY', `'${key}' has ${value.length} bytes, not a multiple of ${stride}`);
    }
    return readCompactPeers(value.subarray(0, MAX_REPLY_PEERS * stride), family).filter(({ port }) => port !== 0);
  }
  if (!Array.isArray(value)) throw new HttpTrackerError('MALFORMED_REPLY', `'${key}' is neither a string nor a list`);
  return value.slice(0, MAX_REPLY_PEERS).flatMap((entry): PeerAddress[] => {
    if (!(entry instanceof BencodeDictionary)) return [];
    const ip = entry.get('ip');
    const port = entry.get('port');
    // Skip host names. Looking up a stranger's name would reveal this client to the stranger's name server.
    const bytes = ip instanceof Uint8Array ? parseIp(text(ip)) : undefined;
    const host = bytes === undefined ? undefined : formatIp(bytes);
    if (host === undefined || typeof port !== 'number' || port < 1 || port > 65_535) return [];
    return [{ host, port }];
  });
}

function seconds(value: BencodeValue | undefined): number | undefined {
  return typeof value === 'number' && value > 0 ? Math.min(value, MAX_INTERVAL_SECONDS) : undefined;
}

function count(value: BencodeValue | undefined): number | undefined {
  return typeof value === 'number' && value >= 0 ? value : undefined;
}

function text(bytes: Uint8Array): string {
  return new TextDecoder().decode(bytes.subarray(0, MAX_REPLY_TEXT_CHARACTERS));
}
