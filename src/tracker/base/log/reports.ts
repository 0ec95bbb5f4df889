/**
 * Reports and departures: the kinds of the operation PRIVATE that concern one client.
 *
 * | kind      | fields                                                                                                 |
 * |-----------|--------------------------------------------------------------------------------------------------------|
 * | DEPARTURE | flags 1, content 20, client 8, the user's ID                                                           |
 * | REPORT    | flags 1, content 20, client 8, tag 4, uploaded 8, downloaded 8, time 4, until 4, peer ID 20, left 8,   |
 * |           | Unix time 4, term 2, address 6 or 18, the second hash 20 if a flag says so, the user's ID              |
 *
 * A report holds the counters of a client as it sent them. Every instance derives the credit from them in the order of the log.
 */

import { EVENT_NONE, PEER_ID_BYTES } from '../../../bittorrent/bep15.ts';
import { INFO_HASH_BYTES } from '../../../bittorrent/info-hash.ts';
import { isCount } from './json-checks.ts';
import { KIND_LEVEL_3_REPORT } from './old-operations.ts';
import { ADDRESS_BYTES_4, ADDRESS_BYTES_6, type BatchWriter, OP_PRIVATE, PRIVATE_HEAD_BYTES } from './operations.ts';
import { KIND, KIND_DEPARTURE, KIND_REPORT, LENGTH, lengthOf, unreadable } from './private-operations.ts';

/** Names one client. Texts of bytes have a character for each byte. */
export interface ClientKey {
  readonly user: string;
  /** The info-hash. */
  readonly content: string;
  /** See `clientDigest`. */
  readonly client: number;
}

/** What one announce of a user says. */
export class Report implements ClientKey {
  user = '';
  content = '';
  client = 0;
  /** The client's `key`. At level 3 it is a digest of the IP address and port. */
  tag = 0;
  isIpv6 = false;
  /** One of the EVENT_ constants of BEP 15. */
  event = EVENT_NONE;
  isSeeder = false;
  /** Bytes since the client's `started`. */
  uploaded = 0;
  downloaded = 0;
  /** Seconds of cluster time. */
  time = 0;
  /** After this time the client counts as gone, unless it reports again. */
  until = 0;
  /** Empty at level 3, whose reports lack the following fields too. */
  peerId = '';
  left = 0;
  /** Seconds by the master's wall clock. Unlike cluster time, they also pass while the whole cluster is down. */
  unixTime = 0;
  /** The lowest 16 bits of the master's term. */
  term = 0;
  /** The IP address and port, in compact form. */
  address = '';
  /** The info-hash in the announce, if that is the second one of a hybrid torrent. Otherwise empty. */
  secondHash = '';
}

const FLAGS = PRIVATE_HEAD_BYTES;
const CONTENT = FLAGS + 1;
const CLIENT = CONTENT + INFO_HASH_BYTES;
const TAG = CLIENT + 8;
const UPLOADED = TAG + 4;
const DOWNLOADED = UPLOADED + 8;
const TIME = DOWNLOADED + 8;
const UNTIL = TIME + 4;
const PEER_ID = UNTIL + 4;
const LEFT = PEER_ID + PEER_ID_BYTES;
const UNIX_TIME = LEFT + 8;
const TERM = UNIX_TIME + 4;
const ADDRESS = TERM + 2;
const MAX_USER_BYTES = 64;

const EVENT_MASK = 3;
const FLAG_SEEDER = 4;
const FLAG_IPV6 = 8;
const FLAG_SECOND_HASH = 16;

/** Holds an operation while it is written or read. */
const scratch = Buffer.alloc(ADDRESS + ADDRESS_BYTES_6 + INFO_HASH_BYTES + MAX_USER_BYTES);
const view = new DataView(scratch.buffer, scratch.byteOffset, scratch.length);

export function writeReport(writer: BatchWriter, report: Report): void {
  scratch[FLAGS] =
    report.event |
    (report.isSeeder ? FLAG_SEEDER : 0) |
    (report.isIpv6 ? FLAG_IPV6 : 0) |
    (report.secondHash === '' ? 0 : FLAG_SECOND_HASH);
  view.setInt32(TAG, report.tag, true);
  view.setFloat64(UPLOADED, report.uploaded, true);
  view.setFloat64(DOWNLOADED, report.downloaded, true);
  view.setUint32(TIME, report.time, true);
  view.setUint32(UNTIL, report.until, true);
  putText(scratch, PEER_ID, report.peerId);
  view.setFloat64(LEFT, report.left, true);
  view.setUint32(UNIX_TIME, report.unixTime, true);
  view.setUint16(TERM, report.term, true);
  write(writer, KIND_REPORT, report, putText(scratch, putText(scratch, ADDRESS, report.address), report.secondHash));
}

/** Logs that a client is no longer present, although it has not sent `stopped`. */
export function writeDeparture(writer: BatchWriter, client: ClientKey): void {
  scratch[FLAGS] = 0;
  write(writer, KIND_DEPARTURE, client, TAG);
}

/** Reads a report of either kind. @throws {BatchError} */
export function readReport(batch: Uint8Array, at: number): Report {
  const flags = batch[at + FLAGS];
  const secondHashAt = secondHashOffset(flags);
  const userAt = userOffset(batch, at);
  const length = load(batch, at, userAt);
  const report = new Report();
  report.user = scratch.toString('latin1', userAt, length);
  report.content = scratch.toString('latin1', CONTENT, CLIENT);
  report.client = view.getFloat64(CLIENT, true);
  report.tag = view.getInt32(TAG, true);
  report.isIpv6 = (flags & FLAG_IPV6) !== 0;
  report.event = flags & EVENT_MASK;
  report.isSeeder = (flags & FLAG_SEEDER) !== 0;
  report.uploaded = view.getFloat64(UPLOADED, true);
  report.downloaded = view.getFloat64(DOWNLOADED, true);
  report.time = view.getUint32(TIME, true);
  report.until = view.getUint32(UNTIL, true);
  if (!isCount(report.uploaded) || !isCount(report.downloaded) || !isCount(report.client)) throw unreadable(at);
  if (batch[at + KIND] === KIND_LEVEL_3_REPORT) return report;
  report.peerId = scratch.toString('latin1', PEER_ID, LEFT);
  report.left = view.getFloat64(LEFT, true);
  report.unixTime = view.getUint32(UNIX_TIME, true);
  report.term = view.getUint16(TERM, true);
  report.address = scratch.toString('latin1', ADDRESS, secondHashAt);
  if (userAt > secondHashAt) report.secondHash = scratch.toString('latin1', secondHashAt, userAt);
  if (!isCount(report.left)) throw unreadable(at);
  return report;
}

/** Reads a departure, or the same fields of a report. @throws {BatchError} */
export function readClientKey(batch: Uint8Array, at: number): ClientKey {
  const userAt = userOffset(batch, at);
  const length = load(batch, at, userAt);
  return {
    user: scratch.toString('latin1', userAt, length),
    content: scratch.toString('latin1', CONTENT, CLIENT),
    client: view.getFloat64(CLIENT, true),
  };
}

/** Writes a text of bytes. For a few bytes this is faster than `Buffer.write`. @returns the offset after it */
export function putText(bytes: Uint8Array, at: number, text: string): number {
  for (let i = 0; i < text.length; i++) bytes[at + i] = text.charCodeAt(i);
  return at + text.length;
}

export function textOf(bytes: Uint8Array): string {
  return String.fromCharCode.apply(null, bytes as unknown as number[]);
}

export const textOfHex = (hex: string): string => Buffer.from(hex, 'hex').toString('latin1');
export const hexOfText = (text: string): string => Buffer.from(text, 'latin1').toString('hex');

function write(writer: BatchWriter, kind: number, { user, content, client }: ClientKey, userAt: number): void {
  const length = putText(scratch, userAt, user);
  scratch[0] = OP_PRIVATE;
  scratch[KIND] = kind;
  view.setUint32(LENGTH, length, true);
  putText(scratch, CONTENT, content);
  view.setFloat64(CLIENT, client, true);
  writer.encoded(scratch, length);
}

function secondHashOffset(flags: number): number {
  return ADDRESS + (flags & FLAG_IPV6 ? ADDRESS_BYTES_6 : ADDRESS_BYTES_4);
}

function userOffset(batch: Uint8Array, at: number): number {
  if (batch[at + KIND] === KIND_DEPARTURE) return TAG;
  if (batch[at + KIND] === KIND_LEVEL_3_REPORT) return PEER_ID;
  return secondHashOffset(batch[at + FLAGS]) + (batch[at + FLAGS] & FLAG_SECOND_HASH ? INFO_HASH_BYTES : 0);
}

/** Copies an operation into `scratch`, and returns its length. */
function load(batch: Uint8Array, at: number, userAt: number): number {
  const length = lengthOf(batch, at);
  if (length <= userAt || length > userAt + MAX_USER_BYTES) throw unreadable(at);
  for (let i = 0; i < length; i++) scratch[i] = batch[at + i];
  return length;
}
