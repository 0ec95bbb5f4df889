// Our extension `sk_blobs` (BEP 10) carries two blobs between Swarmkeeper peers: the info dictionary and the manifest. Each message
// is a dictionary, which may be followed by more bytes. Unknown types and keys are ignored; any other change needs another name for
// the extension. ../peer/swarm/blobs/README.md describes the conversation.

import { type BencodeDictionary, type BencodeInput, encode } from './bencode.ts';
import { ExtensionProtocolError, readExtendedDictionary, within } from './extension-protocol.ts';
import type { PeerEndpoint } from './magnet.ts';
import { encodePeerExchange, parsePeerExchange } from './peer-exchange.ts';

export const SK_BLOBS = 'sk_blobs';
/** The most bytes of a blob in one reply, before compression. */
export const PART_BYTES = 32 * 1024;
export const MAX_RANGES = 256;
/** The levels of a block tree, including the blob itself. */
export const MAX_LEVELS = 6;
export const MAX_REFERRED_PEERS = 3;
export const MAX_NAME_BYTES = 255;

/** What a peer has of one content. */
export interface BlobStatus {
  /** False while it looks for the info dictionary. */
  readonly hasInfo: boolean;
  /** The name of the content, with which a receiver that knows only the sha1 finds an earlier version. */
  readonly name: string | undefined;
  /** The SHA-256 of the manifest that it passes on, 64 digits. */
  readonly manifest: string | undefined;
  readonly seeksManifest: boolean;
  /** True if it lacks a manifest of which it has heard. */
  readonly missesManifest?: boolean;
  /** True if it claims to share the content from its own files. */
  readonly isOrigin: boolean;
  /** True while it has no download that could exchange pieces. */
  readonly isVisit: boolean;
}

export interface ByteRange {
  readonly offset: number;
  readonly length: number;
}

/** `hash` names the blob: the sha1 (40 digits) for the info dictionary, or the SHA-256 (64 digits) of a manifest. */
export type BlobQuestion =
  /** Asks for the sizes of the levels, and for the first part of the highest one. */
  | {
      readonly type: 'open';
      readonly hash: string;
      /** If false, the blob itself is the only level. */
      readonly wantsTree: boolean;
      /** The port on which the asker listens, if it accepts a referral and will pass the blob on. */
      readonly port: number | undefined;
    }
  /** Asks for at most PART_BYTES of one level. */
  | { readonly type: 'request'; readonly hash: string; readonly level: number; readonly ranges: readonly ByteRange[] };

export type BlobAnswer =
  | {
      readonly type: 'data';
      /** The bytes of each level, from the blob upwards. Empty in the answer to a request. */
      readonly sizes: readonly number[];
      readonly isDeflated: boolean;
      readonly data: Uint8Array;
    }
  /** With peers, it is a referral: they are getting the blob, so ask them. */
  | { readonly type: 'reject'; readonly peers: readonly PeerEndpoint[] };

/** An answer has the `id` of its question. */
export type BlobMessage =
  ({ readonly type: 'status' } & BlobStatus) | ({ readonly id: number } & (BlobQuestion | BlobAnswer));

const TYPES = ['status', 'open', 'request', 'data', 'reject'] as const;
const RANGE_BYTES = 8;
const MAX_NUMBER = 2 ** 32 - 1;
const SHA1_BYTES = 20;
const SHA256_BYTES = 32;

/** Returns the payload of a message. */
export function encodeBlobMessage(message: BlobMessage): Uint8Array {
  const head = encode({
    t: TYPES.indexOf(message.type),
    i: message.type === 'status' ? undefined : message.id,
    ...fieldsOf(message),
  });
  if (message.type === 'data') return Buffer.concat([head, message.data]);
  if (message.type !== 'reject' || message.peers.length === 0) return head;
  const added = message.peers.map((peer) => ({ ...peer, seed: false, utp: false, reachable: false }));
  return Buffer.concat([head, encodePeerExchange({ added, dropped: [] })]);
}

/**
 * Parses the payload of a message. `data` is a view of it.
 * @returns undefined for an unknown type of message
 * @throws {ExtensionProtocolError}
 */
export function parseBlobMessage(payload: Uint8Array): BlobMessage | undefined {
  const { dictionary, end } = readExtendedDictionary(payload);
  const type = TYPES[within(dictionary.get('t'), 0, TYPES.length - 1) ?? TYPES.length];
  if (type === undefined) return undefined;
  if (type === 'status') return { type, ...readStatus(dictionary) };
  const id = within(dictionary.get('i'), 0, MAX_NUMBER) ?? invalid('number');
  const rest = payload.subarray(end);
  if (type === 'data') {
    if (rest.length > PART_BYTES) invalid('length');
    return { type, id, sizes: readSizes(dictionary), isDeflated: dictionary.get('z') === 1, data: rest };
  }
  if (type === 'reject') {
    const added = rest.length === 0 ? [] : parsePeerExchange(rest).added;
    return { type, id, peers: added.slice(0, MAX_REFERRED_PEERS).map(({ host, port }) => ({ host, port })) };
  }
  const hash = readHash(dictionary, 'h', SHA1_BYTES) ?? readHash(dictionary, 'h', SHA256_BYTES) ?? invalid('hash');
  if (type === 'open') {
    return { type, id, hash, wantsTree: dictionary.get('tree') === 1, port: within(dictionary.get('p'), 1, 65_535) };
  }
  const level = within(dictionary.get('l'), 0, MAX_LEVELS - 1) ?? invalid('level');
  return { type, id, hash, level, ranges: readRanges(dictionary) };
}

function fieldsOf(message: BlobMessage): { [key: string]: BencodeInput | undefined } {
  const flag = (isSet: boolean) => (isSet ? 1 : undefined);
  switch (message.type) {
    case 'status':
      return {
        info: flag(message.hasInfo),
        name: Buffer.byteLength(message.name ?? '') > MAX_NAME_BYTES ? undefined : message.name,
        m: message.manifest && Buffer.from(message.manifest, 'hex'),
        seeks: flag(message.seeksManifest),
        misses: flag(message.missesManifest ?? false),
        origin: flag(message.isOrigin),
        visit: flag(message.isVisit),
      };
    case 'open':
      return { h: Buffer.from(message.hash, 'hex'), tree: flag(message.wantsTree), p: message.port };
    case 'request': {
      const ranges = Buffer.alloc(RANGE_BYTES * message.ranges.length);
      let at = 0;
      for (const { offset, length } of message.ranges)
        at = ranges.writeUInt32BE(length, ranges.writeUInt32BE(offset, at));
      return { h: Buffer.from(message.hash, 'hex'), l: message.level, r: ranges };
    }
    case 'data':
      return { s: message.sizes.length > 0 ? message.sizes : undefined, z: flag(message.isDeflated) };
    case 'reject':
      return {};
  }
}

function readStatus(dictionary: BencodeDictionary): BlobStatus {
  const bytes = dictionary.get('name');
  const name = bytes instanceof Uint8Array ? Buffer.from(bytes).toString() : undefined;
  return {
    hasInfo: dictionary.get('info') === 1,
    name: Buffer.byteLength(name ?? '') > MAX_NAME_BYTES ? undefined : name,
    manifest: readHash(dictionary, 'm', SHA256_BYTES),
    seeksManifest: dictionary.get('seeks') === 1,
    ...(dictionary.get('misses') === 1 && { missesManifest: true }),
    isOrigin: dictionary.get('origin') === 1,
    isVisit: dictionary.get('visit') === 1,
  };
}

function readHash(dictionary: BencodeDictionary, key: string, length: number): string | undefined {
  const bytes = dictionary.get(key);
  return bytes instanceof Uint8Array && bytes.length === length ? Buffer.from(bytes).toString('hex') : undefined;
}

function readSizes(dictionary: BencodeDictionary): number[] {
  const sizes = dictionary.get('s') ?? [];
  if (!Array.isArray(sizes) || sizes.length > MAX_LEVELS) invalid('list of sizes');
  return sizes.map((size) => within(size, 1, MAX_NUMBER) ?? invalid('size'));
}

function readRanges(dictionary: BencodeDictionary): ByteRange[] {
  const bytes = dictionary.get('r');
  const count = bytes instanceof Uint8Array ? bytes.length / RANGE_BYTES : 0;
  if (!Number.isInteger(count) || count === 0 || count > MAX_RANGES) invalid('list of ranges');
  const list = Buffer.from(bytes as Uint8Array);
  const ranges = Array.from({ length: count }, (_, i) => ({
    offset: list.readUInt32BE(i * RANGE_BYTES),
    length: list.readUInt32BE(i * RANGE_BYTES + 4),
  }));
  if (ranges.reduce((sum, { length }) => sum + length, 0) > PART_BYTES) invalid('length');
  return ranges;
}

function invalid(what: string): never {
  throw new ExtensionProtocolError(`a message about the file list or the manifest has an invalid ${what}`);
}
