/**
 * The operation PRIVATE of the log (operations.ts). After its code come a kind 1 and the length of the whole operation 4.
 * A change continues with a `LoggedChange` as JSON. reports.ts describes the other kinds.
 */

import { randomBytes } from 'node:crypto';
import { CORRECTABLE, type Site, type SiteContent, type TotalsChange, type User } from '../user-records.ts';
import { type Check, isCount, isFlag, isText, listOf, optional, orNull, recordOf } from './json-checks.ts';
import { completeChange, KIND_LEVEL_3_CHANGE, KIND_LEVEL_3_REPORT } from './old-operations.ts';
import { BatchError, OP_PRIVATE, PRIVATE_HEAD_BYTES } from './operations.ts';

export const KIND_REPORT = 3;
export const KIND_CHANGE = 4;
export const KIND_DEPARTURE = 5;

/** Offsets from the code. */
export const KIND = 1;
export const LENGTH = 2;

export interface LoggedContent extends SiteContent {
  /** Null unless the content is removed. Empty if the site gave no reason. */
  readonly removalReason: string | null;
}

/** A `PrivateChange` with whole records. */
export interface LoggedChange {
  readonly site: Site;
  readonly removeUsers: readonly string[];
  readonly users: readonly User[];
  readonly contents: readonly LoggedContent[];
  readonly totals: readonly TotalsChange[];
  /** Random. The first change gives the feed this ID. */
  readonly feedId: string;
}

/** Returns the whole operation, for `BatchWriter.encoded`. */
export function encodeChange(change: LoggedChange): Uint8Array {
  const operation = Buffer.concat([Buffer.alloc(PRIVATE_HEAD_BYTES), Buffer.from(JSON.stringify(change))]);
  operation[0] = OP_PRIVATE;
  operation[KIND] = KIND_CHANGE;
  operation.writeUint32LE(operation.length, LENGTH);
  return operation;
}

export function isChangeAt(batch: Uint8Array, at: number): boolean {
  return batch[at + KIND] === KIND_CHANGE || batch[at + KIND] === KIND_LEVEL_3_CHANGE;
}

/** Whether the operation at `at` is a report or a departure. */
export function isOfClientAt(batch: Uint8Array, at: number): boolean {
  const kind = batch[at + KIND];
  return kind === KIND_REPORT || kind === KIND_DEPARTURE || kind === KIND_LEVEL_3_REPORT;
}

/** Reads a change. @throws {BatchError} also for a kind that is unknown */
export function readChange(batch: Uint8Array, at: number): LoggedChange {
  let change: LoggedChange;
  try {
    change = JSON.parse(new TextDecoder().decode(batch.subarray(at + PRIVATE_HEAD_BYTES, at + lengthOf(batch, at))));
    if (batch[at + KIND] === KIND_LEVEL_3_CHANGE) change = completeChange(change) as LoggedChange;
  } catch {
    throw unreadable(at);
  }
  if (!isChangeAt(batch, at) || !isChange(change)) throw unreadable(at);
  return change;
}

export function lengthOf(batch: Uint8Array, at: number): number {
  const from = at + LENGTH;
  return (batch[from] | (batch[from + 1] << 8) | (batch[from + 2] << 16) | (batch[from + 3] << 24)) >>> 0;
}

export function unreadable(at: number): BatchError {
  return new BatchError(`the private operation at byte ${at} is unknown to this version; upgrade the program`);
}

const isFactor: Check = (value) => Number.isFinite(value) && (value as number) >= 0;
const isTotalsChange = recordOf({
  user: isText,
  sha1: isText,
  ...Object.fromEntries(CORRECTABLE.map((name) => [name, optional(name.endsWith('Factor') ? isFactor : isCount)])),
});

const FACTORS = { uploadFactor: isFactor, downloadFactor: isFactor };
const isChange = recordOf({
  site: recordOf({
    isPrivate: isFlag,
    peersPerContent: isCount,
    maxDownloads: isCount,
    clientPrefixes: listOf(isText),
    deniedClientPrefixes: listOf(isText),
    ...FACTORS,
  }),
  removeUsers: listOf(isText),
  users: listOf(
    recordOf({
      id: isText,
      keyHash: orNull(isText),
      expiresAt: orNull(isCount),
      isEnabled: isFlag,
      mayLeech: isFlag,
      peersPerContent: orNull(isCount),
      maxDownloads: orNull(isCount),
      ...FACTORS,
    }),
  ),
  contents: listOf(recordOf({ sha1: isText, secondHash: orNull(isText), removalReason: orNull(isText), ...FACTORS })),
  totals: listOf(isTotalsChange),
  feedId: isText,
});

export function newFeedId(): string {
  return randomBytes(8).toString('hex');
}
