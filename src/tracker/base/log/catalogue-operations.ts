/**
 * The operation CATALOGUE of the log (operations.ts). After its code come a version 1, the length of the whole operation 4, the length of
 * the JSON 4, a `CatalogueOperation` as JSON, and bytes of a torrent file.
 *
 * A file that is too long for one entry travels as a *draft*: some operations `part`, then `publish` with the rest. A replica stores
 * one draft. A part at offset 0 replaces it, and a part that does not continue it is ignored, so the parts of two masters never mix.
 */

import { dayOf, type StoredTorrent } from '../catalogue.ts';
import { type Check, isCount, isText, listOf, matching, orNull, recordOf } from './json-checks.ts';
import { BatchError, OP_CATALOGUE, operationLength, viewOf } from './operations.ts';

export type CatalogueOperation =
  | ({ readonly type: 'part' } & DraftPlace)
  | ({ readonly type: 'publish'; readonly torrent: StoredTorrent; readonly unixMs: number } & DraftPlace)
  | { readonly type: 'retire'; readonly sha1: string; readonly unixMs: number }
  | { readonly type: 'announce-urls'; readonly urls: readonly string[] }
  /** Later downloads count for this day. */
  | { readonly type: 'day'; readonly day: number };

export interface DraftPlace {
  /** A random number other than 0. */
  readonly draft: number;
  /** An offset in the file. */
  readonly at: number;
}

/** All of the catalogue apart from its torrents. */
export interface CatalogueHead {
  /** Counts the changes of torrents. */
  readonly revision: number;
  /** Days since 1970, by the clock of the master. */
  readonly day: number;
  readonly announceUrls: readonly string[];
  /** Where the stored draft continues. */
  readonly next: DraftPlace;
}

export const NO_DRAFT: DraftPlace = { draft: 0, at: 0 };
export const NEW_CATALOGUE: CatalogueHead = { revision: 0, day: 0, announceUrls: [], next: NO_DRAFT };

const VERSION = 1;
const LENGTH = 2;
const JSON_LENGTH = 6;
const HEAD_BYTES = 10;

/** Returns the whole operation, for `BatchWriter.encoded`. */
export function encodeCatalogue(operation: CatalogueOperation, bytes: Uint8Array = new Uint8Array(0)): Uint8Array {
  const json = Buffer.from(JSON.stringify(operation));
  const encoded = Buffer.concat([Buffer.alloc(HEAD_BYTES), json, bytes]);
  encoded[0] = OP_CATALOGUE;
  encoded[1] = VERSION;
  encoded.writeUint32LE(encoded.length, LENGTH);
  encoded.writeUint32LE(json.length, JSON_LENGTH);
  return encoded;
}

/** `bytes` is a view of the batch. @throws {BatchError} */
export function readCatalogue(batch: Uint8Array, at: number): { operation: CatalogueOperation; bytes: Uint8Array } {
  const body = batch.subarray(at + HEAD_BYTES, at + operationLength(batch, at));
  try {
    if (batch[at + 1] !== VERSION) throw new RangeError('another version');
    const jsonLength = viewOf(batch).getUint32(at + JSON_LENGTH, true);
    const operation = JSON.parse(new TextDecoder().decode(body.subarray(0, jsonLength)));
    if (!CHECKS.get(operation.type)?.(operation)) throw new RangeError('another type, or other fields');
    return { operation, bytes: body.subarray(jsonLength) };
  } catch (cause) {
    const problem = `the catalogue's operation at byte ${at} is unknown to this version; upgrade the program`;
    throw new BatchError(problem, { cause });
  }
}

const isSha1 = matching(/^[0-9a-f]{40}$/);
const isTorrent = recordOf({
  sha1: isSha1,
  sha256: orNull(matching(/^[0-9a-f]{64}$/)),
  name: isText,
  size: isCount,
  comment: orNull(isText),
  trackers: listOf(listOf(isText)),
  webSeeds: listOf(isText),
  bytes: isCount,
  trackersAt: isCount,
  digest: matching(/^[0-9a-f]{16}$/),
});
const PLACE = { draft: isCount, at: isCount };
const CHECKS = new Map<CatalogueOperation['type'], Check>([
  ['part', recordOf(PLACE)],
  ['publish', recordOf({ ...PLACE, torrent: isTorrent, unixMs: isCount })],
  ['retire', recordOf({ sha1: isSha1, unixMs: isCount })],
  ['announce-urls', recordOf({ urls: listOf(isText) })],
  ['day', recordOf({ day: isCount })],
]);

/**
 * Returns the head after an operation, or undefined if replicas must ignore the operation.
 * @param length of its bytes
 */
export function headAfter(
  head: CatalogueHead,
  operation: CatalogueOperation,
  length: number,
): CatalogueHead | undefined {
  if ('draft' in operation && operation.at > 0) {
    if (operation.draft !== head.next.draft || operation.at !== head.next.at) return undefined;
  }
  switch (operation.type) {
    case 'part':
      return { ...head, next: { draft: operation.draft, at: operation.at + length } };
    case 'publish':
      return { ...head, revision: head.revision + 1, day: dayOf(operation.unixMs), next: NO_DRAFT };
    case 'retire':
      return { ...head, revision: head.revision + 1 };
    case 'announce-urls':
      return { ...head, announceUrls: operation.urls };
    case 'day':
      return { ...head, day: operation.day };
  }
}
