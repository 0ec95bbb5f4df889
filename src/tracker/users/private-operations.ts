/**
 * The operation PRIVATE of the log (state/operations.ts). After its code come a kind 1 and the length of the whole operation 4.
 *
 * | kind   | fields                                                                                              |
 * |--------|-----------------------------------------------------------------------------------------------------|
 * | REPORT | flags 1, info-hash 20, client 8, address 4, uploaded 8, downloaded 8, time 4, until 4, the user's ID |
 * | CHANGE | a `LoggedChange` as JSON                                                                            |
 *
 * A report holds the counters of a client as it sent them. Every instance derives the credit from them in the order of the log.
 */

import { EVENT_NONE } from '../../bittorrent/bep15.ts';
import { INFO_HASH_BYTES } from '../../bittorrent/info-hash.ts';
import { BatchError, type BatchWriter, OP_PRIVATE, PRIVATE_HEAD_BYTES } from '../state/operations.ts';
import type { ContentFactors, Site, User } from './records.ts';

/** What one announce of a user says. */
export class Report {
  user = '';
  /** The info-hash, a character for each byte. */
  content = '';
  /** A digest of the peer ID and `key`, 53 bits. */
  client = 0;
  /** A digest of the IP address and port, 32 bits. */
  address = 0;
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
}

/** A `PrivateChange` with whole records. */
export interface LoggedChange {
  readonly site: Site;
  readonly removeUsers: readonly string[];
  readonly users: readonly User[];
  readonly contents: readonly ContentFactors[];
  /** Random. The first change gives the feed this ID. */
  readonly feedId: string;
}

const KIND_REPORT = 1;
const KIND_CHANGE = 2;

const KIND = 1;
const LENGTH = 2;
const FLAGS = PRIVATE_HEAD_BYTES;
const CONTENT = FLAGS + 1;
const CLIENT = CONTENT + INFO_HASH_BYTES;
const ADDRESS = CLIENT + 8;
const UPLOADED = ADDRESS + 4;
const DOWNLOADED = UPLOADED + 8;
const TIME = DOWNLOADED + 8;
const UNTIL = TIME + 4;
const USER = UNTIL + 4;
const MAX_USER_BYTES = 64;

const EVENT_MASK = 3;
const FLAG_SEEDER = 4;
const FLAG_IPV6 = 8;

/** Holds a report while it is written or read. */
const scratch = Buffer.alloc(USER + MAX_USER_BYTES);
const view = new DataView(scratch.buffer, scratch.byteOffset, scratch.length);

export function writeReport(writer: BatchWriter, report: Report): void {
  const length = USER + scratch.write(report.user, USER, 'latin1');
  scratch[0] = OP_PRIVATE;
  scratch[KIND] = KIND_REPORT;
  view.setUint32(LENGTH, length, true);
  scratch[FLAGS] = report.event | (report.isSeeder ? FLAG_SEEDER : 0) | (report.isIpv6 ? FLAG_IPV6 : 0);
  scratch.write(report.content, CONTENT, INFO_HASH_BYTES, 'latin1');
  view.setFloat64(CLIENT, report.client, true);
  view.setUint32(ADDRESS, report.address, true);
  view.setFloat64(UPLOADED, report.uploaded, true);
  view.setFloat64(DOWNLOADED, report.downloaded, true);
  view.setUint32(TIME, report.time, true);
  view.setUint32(UNTIL, report.until, true);
  writer.encoded(scratch, length);
}

/** Returns true if the operation at `at` is a report, and false if it is a change. */
export function isReport(batch: Uint8Array, at: number): boolean {
  return batch[at + KIND] === KIND_REPORT;
}

/** @throws {BatchError} */
export function readReport(batch: Uint8Array, at: number): Report {
  const length = lengthOf(batch, at);
  if (length <= USER || length > scratch.length) throw unreadable(at);
  for (let i = 0; i < length; i++) scratch[i] = batch[at + i];
  const report = new Report();
  report.user = scratch.toString('latin1', USER, length);
  report.content = scratch.toString('latin1', CONTENT, CLIENT);
  report.client = view.getFloat64(CLIENT, true);
  report.address = view.getUint32(ADDRESS, true);
  report.isIpv6 = (scratch[FLAGS] & FLAG_IPV6) !== 0;
  report.event = scratch[FLAGS] & EVENT_MASK;
  report.isSeeder = (scratch[FLAGS] & FLAG_SEEDER) !== 0;
  report.uploaded = view.getFloat64(UPLOADED, true);
  report.downloaded = view.getFloat64(DOWNLOADED, true);
  report.time = view.getUint32(TIME, true);
  report.until = view.getUint32(UNTIL, true);
  if (!isCount(report.uploaded) || !isCount(report.downloaded) || !isCount(report.client)) throw unreadable(at);
  return report;
}

/** Returns the whole operation, for `BatchWriter.encoded`. */
export function encodeChange(change: LoggedChange): Uint8Array {
  const operation = Buffer.concat([Buffer.alloc(PRIVATE_HEAD_BYTES), Buffer.from(JSON.stringify(change))]);
  operation[0] = OP_PRIVATE;
  operation[KIND] = KIND_CHANGE;
  operation.writeUint32LE(operation.length, LENGTH);
  return operation;
}

/** @throws {BatchError} */
export function readChange(batch: Uint8Array, at: number): LoggedChange {
  let change: unknown;
  try {
    change = JSON.parse(new TextDecoder().decode(batch.subarray(at + PRIVATE_HEAD_BYTES, at + lengthOf(batch, at))));
  } catch {
    throw unreadable(at);
  }
  if (batch[at + KIND] !== KIND_CHANGE || !isChange(change)) throw unreadable(at);
  return change as LoggedChange;
}

function lengthOf(batch: Uint8Array, at: number): number {
  const from = at + LENGTH;
  return (batch[from] | (batch[from + 1] << 8) | (batch[from + 2] << 16) | (batch[from + 3] << 24)) >>> 0;
}

function unreadable(at: number): BatchError {
  return new BatchError(`the private operation at byte ${at} is unknown to this version; upgrade the program`);
}

// Checked without zod, which the threads that apply the log would otherwise have to load.
type Check = (value: unknown) => boolean;
const isText: Check = (value) => typeof value === 'string';
const isFlag: Check = (value) => typeof value === 'boolean';
const isCount: Check = (value) => Number.isSafeInteger(value) && (value as number) >= 0;
const isFactor: Check = (value) => Number.isFinite(value) && (value as number) >= 0;
const orNull = (check: Check) => (value: unknown) => value === null || check(value);
const listOf = (check: Check) => (value: unknown) => Array.isArray(value) && value.every(check);
const recordOf = (checks: Record<string, Check>) => (value: unknown) =>
  value instanceof Object && Object.entries(checks).every(([name, check]) => check(Reflect.get(value, name)));

const FACTORS = { uploadFactor: isFactor, downloadFactor: isFactor };
const isChange = recordOf({
  site: recordOf({ isPrivate: isFlag, peersPerContent: isCount, clientPrefixes: listOf(isText), ...FACTORS }),
  removeUsers: listOf(isText),
  users: listOf(
    recordOf({
      id: isText,
      keyHash: orNull(isText),
      expiresAt: orNull(isCount),
      isEnabled: isFlag,
      mayLeech: isFlag,
      peersPerContent: orNull(isCount),
      ...FACTORS,
    }),
  ),
  contents: listOf(recordOf({ sha1: isText, ...FACTORS })),
  feedId: isText,
});
