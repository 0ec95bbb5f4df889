// BEP 15: the UDP tracker protocol. A client asks for a connection ID, then announces or scrapes with it.
// Integers are big-endian. Requests start with connection ID, action and transaction ID; replies with action and
// transaction ID. Any packet may be longer than its fields, to allow for extensions. Bytes after the last whole field
// or entry are ignored.
//
// The server side works in place and allocates nothing. Read a field with `view.getUint32(offset + ANNOUNCE_PORT)` and
// reply with the `write...` functions, which return the number of bytes written. The client side returns objects.

import type { AddressFamily } from '../net/address.ts';
import { CodedError } from '../runtime/coded-error.ts';
import { encodeUrlData } from './bep41.ts';
import { IPV4_PEER_BYTES, IPV6_PEER_BYTES, type PeerAddress, readCompactPeers } from './compact-peers.ts';
import { INFO_HASH_BYTES } from './info-hash.ts';

/** Takes the place of the connection ID in a connect request. */
export const PROTOCOL_ID = 0x41727101980n;

export const ACTION_CONNECT = 0;
export const ACTION_ANNOUNCE = 1;
export const ACTION_SCRAPE = 2;
export const ACTION_ERROR = 3;

export const EVENT_NONE = 0;
export const EVENT_COMPLETED = 1;
export const EVENT_STARTED = 2;
export const EVENT_STOPPED = 3;

// Offsets of fields, from the start of a datagram.
export const REQUEST_CONNECTION_ID = 0; // 8 bytes
export const REQUEST_ACTION = 8; // 4
export const REQUEST_TRANSACTION_ID = 12; // 4

export const ANNOUNCE_INFO_HASH = 16; // 20
export const ANNOUNCE_PEER_ID = 36; // 20
export const ANNOUNCE_DOWNLOADED = 56; // 8
export const ANNOUNCE_LEFT = 64; // 8
export const ANNOUNCE_UPLOADED = 72; // 8
export const ANNOUNCE_EVENT = 80; // 4
export const ANNOUNCE_IP = 84; // 4, zero: the sender's address
export const ANNOUNCE_KEY = 88; // 4
export const ANNOUNCE_NUM_WANT = 92; // 4, signed, -1: the tracker decides
export const ANNOUNCE_PORT = 96; // 2
export const ANNOUNCE_OPTIONS = 98; // the rest: options of BEP 41

export const SCRAPE_INFO_HASHES = 16; // 20 each

export const REPLY_ACTION = 0; // 4
export const REPLY_TRANSACTION_ID = 4; // 4

export const CONNECT_REPLY_CONNECTION_ID = 8; // 8

export const ANNOUNCE_REPLY_INTERVAL = 8; // 4
export const ANNOUNCE_REPLY_LEECHERS = 12; // 4
export const ANNOUNCE_REPLY_SEEDERS = 16; // 4
export const ANNOUNCE_REPLY_PEERS = 20; // compact peers of the family of the socket

export const SCRAPE_REPLY_ENTRIES = 8; // 12 each
export const ERROR_REPLY_MESSAGE = 8;

// Sizes in bytes.
export const REQUEST_HEADER_BYTES = 16;
export const CONNECT_REQUEST_BYTES = 16;
export const CONNECT_REPLY_BYTES = 16;
/** Minimum length. BEP 41 options may follow. */
export const ANNOUNCE_REQUEST_BYTES = 98;
export const ANNOUNCE_REPLY_HEADER_BYTES = 20;
export const SCRAPE_REQUEST_HEADER_BYTES = 16;
export const SCRAPE_REPLY_HEADER_BYTES = 8;
export const SCRAPE_ENTRY_BYTES = 12;
export const ERROR_REPLY_HEADER_BYTES = 8;
export const PEER_ID_BYTES = 20;

/**
 * Most info-hashes that we put into one scrape (BEP 15: "up to about 74 torrents"). The tracker answers longer ones
 * too.
 */
export const MAX_SCRAPE_HASHES = 74;

export const REQUEST_MALFORMED = 0;
export const REQUEST_CONNECT = 1;
export const REQUEST_ANNOUNCE = 2;
export const REQUEST_SCRAPE = 3;

const PROTOCOL_ID_HIGH = Number(PROTOCOL_ID >> 32n);
const PROTOCOL_ID_LOW = Number(PROTOCOL_ID & 0xffffffffn);

// ---- Server side ----

/**
 * Classifies the datagram of `length` bytes at `offset` as one of the REQUEST_ constants. Checks the length, the action
 * and the protocol ID of a connect. The caller must check the connection ID of an announce or a scrape.
 */
export function classifyRequest(view: DataView, offset: number, length: number): number {
  if (length < REQUEST_HEADER_BYTES) return REQUEST_MALFORMED;
  switch (view.getUint32(offset + REQUEST_ACTION)) {
    case ACTION_ANNOUNCE:
      return length >= ANNOUNCE_REQUEST_BYTES ? REQUEST_ANNOUNCE : REQUEST_MALFORMED;
    case ACTION_CONNECT:
      return view.getUint32(offset) === PROTOCOL_ID_HIGH && view.getUint32(offset + 4) === PROTOCOL_ID_LOW
        ? REQUEST_CONNECT
        : REQUEST_MALFORMED;
    case ACTION_SCRAPE:
      return length >= SCRAPE_REQUEST_HEADER_BYTES + INFO_HASH_BYTES ? REQUEST_SCRAPE : REQUEST_MALFORMED;
    default:
      return REQUEST_MALFORMED;
  }
}

/** Writes 16 bytes. The connection ID is passed as two 32-bit halves to avoid a BigInt. */
export function writeConnectReply(
  view: DataView,
  offset: number,
  transactionId: number,
  connectionIdHigh: number,
  connectionIdLow: number,
): number {
  view.setUint32(offset + REPLY_ACTION, ACTION_CONNECT);
  view.setUint32(offset + REPLY_TRANSACTION_ID, transactionId);
  view.setUint32(offset + CONNECT_REPLY_CONNECTION_ID, connectionIdHigh);
  view.setUint32(offset + CONNECT_REPLY_CONNECTION_ID + 4, connectionIdLow);
  return CONNECT_REPLY_BYTES;
}

/** Writes the 20 bytes before the compact peers. */
export function writeAnnounceReplyHeader(
  view: DataView,
  offset: number,
  transactionId: number,
  intervalSeconds: number,
  leechers: number,
  seeders: number,
): number {
  view.setUint32(offset + REPLY_ACTION, ACTION_ANNOUNCE);
  view.setUint32(offset + REPLY_TRANSACTION_ID, transactionId);
  view.setUint32(offset + ANNOUNCE_REPLY_INTERVAL, intervalSeconds);
  view.setUint32(offset + ANNOUNCE_REPLY_LEECHERS, leechers);
  view.setUint32(offset + ANNOUNCE_REPLY_SEEDERS, seeders);
  return ANNOUNCE_REPLY_HEADER_BYTES;
}

/**
 * Writes a warning after the peers of an announce reply: an entry that is no peer's address, then the text, padded with
 * zeros to whole entries. BEP 15 has no warnings, so send one only to a client that asked for them (content-query.ts).
 * @param text UTF-8
 */
export function writeWarning(bytes: Uint8Array, offset: number, text: Uint8Array, family: AddressFamily): number {
  const entry = peerBytesOf(family);
  const length = entry + Math.ceil(text.length / entry) * entry;
  bytes.fill(0, offset, offset + length);
  bytes.set(WARNING_MARK, offset);
  bytes.set(text, offset + entry);
  return length;
}

/** The start of the entry before a warning. The rest of that entry, including the port, is zero. */
const WARNING_MARK = new TextEncoder().encode('\0WRN');

function peerBytesOf(family: AddressFamily): number {
  return family === 4 ? IPV4_PEER_BYTES : IPV6_PEER_BYTES;
}

/** Writes the 8 bytes before the entries. */
export function writeScrapeReplyHeader(view: DataView, offset: number, transactionId: number): number {
  view.setUint32(offset + REPLY_ACTION, ACTION_SCRAPE);
  view.setUint32(offset + REPLY_TRANSACTION_ID, transactionId);
  return SCRAPE_REPLY_HEADER_BYTES;
}

/** Writes the 12 bytes of one entry. Entries have the same order as the info-hashes of the request. */
export function writeScrapeEntry(
  view: DataView,
  offset: number,
  seeders: number,
  completed: number,
  leechers: number,
): number {
  view.setUint32(offset, seeders);
  view.setUint32(offset + 4, completed);
  view.setUint32(offset + 8, leechers);
  return SCRAPE_ENTRY_BYTES;
}

/** Writes 8 bytes and a human-readable message in UTF-8. */
export function writeErrorReply(
  view: DataView,
  offset: number,
  transactionId: number,
  messageBytes: Uint8Array,
): number {
  view.setUint32(offset + REPLY_ACTION, ACTION_ERROR);
  view.setUint32(offset + REPLY_TRANSACTION_ID, transactionId);
  for (let i = 0; i < messageBytes.length; i++) view.setUint8(offset + ERROR_REPLY_MESSAGE + i, messageBytes[i]);
  return ERROR_REPLY_HEADER_BYTES + messageBytes.length;
}

// ---- Client side ----

export interface AnnounceRequest {
  connectionId: bigint;
  transactionId: number;
  /** 20 bytes. */
  infoHash: Uint8Array;
  /** 20 bytes. */
  peerId: Uint8Array;
  /** Bytes, like `left` and `uploaded`. */
  downloaded: bigint;
  left: bigint;
  uploaded: bigint;
  /** One of the EVENT_ constants; none by default. */
  event?: number;
  /** An IPv4 address as a 32-bit number. 0, the default, means the sender's address. */
  ip?: number;
  /** Identifies the client after its address has changed; 0 by default. */
  key?: number;
  /** -1, the default, lets the tracker decide. */
  numWant?: number;
  port: number;
  /** Path and query of the tracker's URL (BEP 41), percent-encoded. */
  urlData?: string;
}

export interface ScrapeEntry {
  seeders: number;
  completed: number;
  leechers: number;
}

export type TrackerReply =
  | { action: 'connect'; transactionId: number; connectionId: bigint }
  | {
      action: 'announce';
      transactionId: number;
      intervalSeconds: number;
      leechers: number;
      seeders: number;
      peers: PeerAddress[];
      /** See `writeWarning`. */
      warning?: string;
    }
  | { action: 'scrape'; transactionId: number; entries: ScrapeEntry[] }
  | { action: 'error'; transactionId: number; message: string };

/** A datagram is not a valid reply of a UDP tracker, or a request has invalid fields. */
export class UdpTrackerError extends CodedError<'MALFORMED_REPLY' | 'INVALID_REQUEST'> {
  override readonly name = 'UdpTrackerError';
}

export function encodeConnectRequest(transactionId: number): Uint8Array {
  return requestWithHeader(CONNECT_REQUEST_BYTES, PROTOCOL_ID, ACTION_CONNECT, transactionId).bytes;
}

/**
 * Returns 98 bytes, followed by BEP 41 options if there is URL data.
 * @throws {UdpTrackerError} INVALID_REQUEST
 * @throws {UrlDataError} if the URL data cannot be encoded
 */
export function encodeAnnounceRequest(request: AnnounceRequest): Uint8Array {
  const options = request.urlData === undefined ? undefined : encodeUrlData(request.urlData);
  const { bytes, view } = requestWithHeader(
    ANNOUNCE_REQUEST_BYTES + (options?.length ?? 0),
    request.connectionId,
    ACTION_ANNOUNCE,
    request.transactionId,
  );
  bytes.set(requireBytes('info-hash', request.infoHash, INFO_HASH_BYTES), ANNOUNCE_INFO_HASH);
  bytes.set(requireBytes('peer ID', request.peerId, PEER_ID_BYTES), ANNOUNCE_PEER_ID);
  view.setBigUint64(ANNOUNCE_DOWNLOADED, request.downloaded);
  view.setBigUint64(ANNOUNCE_LEFT, request.left);
  view.setBigUint64(ANNOUNCE_UPLOADED, request.uploaded);
  view.setUint32(ANNOUNCE_EVENT, request.event ?? EVENT_NONE);
  view.setUint32(ANNOUNCE_IP, request.ip ?? 0);
  view.setUint32(ANNOUNCE_KEY, request.key ?? 0);
  view.setInt32(ANNOUNCE_NUM_WANT, request.numWant ?? -1);
  view.setUint16(ANNOUNCE_PORT, request.port);
  if (options) bytes.set(options, ANNOUNCE_OPTIONS);
  return bytes;
}

/** @throws {UdpTrackerError} INVALID_REQUEST, also for zero or more than MAX_SCRAPE_HASHES info-hashes */
export function encodeScrapeRequest(request: {
  connectionId: bigint;
  transactionId: number;
  infoHashes: readonly Uint8Array[];
}): Uint8Array {
  const { connectionId, transactionId, infoHashes } = request;
  if (infoHashes.length < 1 || infoHashes.length > MAX_SCRAPE_HASHES) {
    throw new UdpTrackerError(
      'INVALID_REQUEST',
      `a scrape names 1 to ${MAX_SCRAPE_HASHES} info-hashes, got ${infoHashes.length}; split it`,
    );
  }
  const length = SCRAPE_REQUEST_HEADER_BYTES + infoHashes.length * INFO_HASH_BYTES;
  const { bytes } = requestWithHeader(length, connectionId, ACTION_SCRAPE, transactionId);
  for (const [i, infoHash] of infoHashes.entries()) {
    const hash = requireBytes('info-hash', infoHash, INFO_HASH_BYTES);
    bytes.set(hash, SCRAPE_INFO_HASHES + i * INFO_HASH_BYTES);
  }
  return bytes;
}

/**
 * Parses a tracker's datagram. The address family of the socket determines the size of compact peers.
 * @throws {UdpTrackerError} MALFORMED_REPLY
 */
export function parseReply(bytes: Uint8Array, addressFamily: AddressFamily): TrackerReply {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  requireLength('reply', bytes, ERROR_REPLY_HEADER_BYTES);
  const action = view.getUint32(REPLY_ACTION);
  const transactionId = view.getUint32(REPLY_TRANSACTION_ID);
  switch (action) {
    case ACTION_CONNECT:
      requireLength('connect reply', bytes, CONNECT_REPLY_BYTES);
      return { action: 'connect', transactionId, connectionId: view.getBigUint64(CONNECT_REPLY_CONNECTION_ID) };
    case ACTION_ANNOUNCE: {
      const peerBytes = peerBytesOf(addressFamily);
      requireLength('announce reply', bytes, ANNOUNCE_REPLY_HEADER_BYTES);
      const whole = bytes.subarray(0, bytes.length - ((bytes.length - ANNOUNCE_REPLY_PEERS) % peerBytes));
      const end = endOfPeers(whole, peerBytes);
      return {
        action: 'announce',
        transactionId,
        intervalSeconds: view.getUint32(ANNOUNCE_REPLY_INTERVAL),
        leechers: view.getUint32(ANNOUNCE_REPLY_LEECHERS),
        seeders: view.getUint32(ANNOUNCE_REPLY_SEEDERS),
        peers: readCompactPeers(bytes.subarray(ANNOUNCE_REPLY_PEERS, end), addressFamily),
        ...(end < whole.length && { warning: readPaddedText(whole.subarray(end + peerBytes)) }),
      };
    }
    case ACTION_SCRAPE: {
      const entries: ScrapeEntry[] = [];
      for (let at = SCRAPE_REPLY_ENTRIES; at + SCRAPE_ENTRY_BYTES <= bytes.length; at += SCRAPE_ENTRY_BYTES) {
        entries.push({
          seeders: view.getUint32(at),
          completed: view.getUint32(at + 4),
          leechers: view.getUint32(at + 8),
        });
      }
      return { action: 'scrape', transactionId, entries };
    }
    case ACTION_ERROR:
      return {
        action: 'error',
        transactionId,
        message: new TextDecoder().decode(bytes.subarray(ERROR_REPLY_MESSAGE)),
      };
    default:
      throw new UdpTrackerError(
        'MALFORMED_REPLY',
        `the tracker's reply has the unknown action ${action}; expected 0 to 3`,
      );
  }
}

/** Returns the offset of the entry before a warning, or the length of the reply if it has none. */
function endOfPeers(reply: Uint8Array, peerBytes: number): number {
  for (let at = ANNOUNCE_REPLY_PEERS; at < reply.length; at += peerBytes) {
    if (reply[at] !== 0) continue;
    if (reply.subarray(at, at + peerBytes).every((byte, i) => byte === (WARNING_MARK[i] ?? 0))) return at;
  }
  return reply.length;
}

function readPaddedText(bytes: Uint8Array): string {
  const padding = bytes.indexOf(0);
  return new TextDecoder().decode(padding < 0 ? bytes : bytes.subarray(0, padding));
}

function requestWithHeader(length: number, connectionId: bigint, action: number, transactionId: number) {
  const bytes = new Uint8Array(length);
  const view = new DataView(bytes.buffer);
  view.setBigUint64(REQUEST_CONNECTION_ID, connectionId);
  view.setUint32(REQUEST_ACTION, action);
  view.setUint32(REQUEST_TRANSACTION_ID, transactionId);
  return { bytes, view };
}

function requireBytes(what: string, bytes: Uint8Array, length: number): Uint8Array {
  if (bytes.length === length) return bytes;
  throw new UdpTrackerError('INVALID_REQUEST', `the ${what} has ${length} bytes, got ${bytes.length}`);
}

function requireLength(what: string, bytes: Uint8Array, header: number): void {
  if (bytes.length < header) {
    throw new UdpTrackerError('MALFORMED_REPLY', `the ${what} has ${bytes.length} bytes, at least ${header} expected`);
  }
}
