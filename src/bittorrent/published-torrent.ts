// A torrent file as a catalogue stores it: without trackers, so that each download can get the present ones. The `info` dictionary and all
// other fields keep their bytes. Unlike metainfo.ts, this also reads torrents of version 2 only (BEP 52).

import { BencodeDictionary, type BencodeValue, decodePrefix, encode } from './bencode.ts';
import { readWebSeeds } from './bep19.ts';
import { INFO_HASH_BYTES } from './info-hash.ts';
import { MAX_COMMENT_CHARACTERS, MetainfoError, parseInfo, SENT_KEY, type TorrentInfo } from './metainfo.ts';

export type Digest = (algorithm: 'sha1' | 'sha256', bytes: Uint8Array) => Uint8Array;

export interface SplitTorrent {
  /** What clients announce: the SHA-1 of `info`, or for version 2 alone the first 20 bytes of `sha256`. */
  readonly infoHash: Uint8Array;
  /** Undefined for version 1 alone. */
  readonly sha256: Uint8Array | undefined;
  readonly name: string;
  /** Without pad files. */
  readonly size: number;
  readonly isPrivate: boolean;
  readonly comment: string | undefined;
  /** By tier, of any protocol. */
  readonly trackers: readonly (readonly string[])[];
  readonly webSeeds: readonly string[];
  /** The torrent file without its trackers. */
  readonly bare: Uint8Array;
  /** Where in `bare` the result of `encodeTrackers` belongs. */
  readonly trackersAt: number;
}

/** @throws {BencodeError} {MetainfoError}, or as `parseInfo` */
export function splitTorrent(bytes: Uint8Array, digest: Digest): SplitTorrent {
  const { value: root } = decodePrefix(bytes, { lenient: true, maxValues: bytes.length });
  const info = root instanceof BencodeDictionary ? root.get('info') : undefined;
  if (!(root instanceof BencodeDictionary && info instanceof BencodeDictionary)) throw invalid('info', 'is missing');
  if (info.has(SENT_KEY)) throw invalid(SENT_KEY, 'shows that it was made for a private delivery');
  const infoBytes = root.span('info')!;
  const isVersion2 = info.get('meta version') === 2;
  const version1 = info.has('pieces') || !isVersion2 ? parseInfo(infoBytes, (all) => digest('sha1', all)) : undefined;
  const size = isVersion2 ? sizeOfVersion2(root, info) : sizeOfVersion1(version1!);
  const sha256 = isVersion2 ? digest('sha256', infoBytes) : undefined;
  const name = textOf(info, 'name');
  if (!name) throw invalid('name', 'is missing');
  const secrecy = info.get('private');
  return {
    infoHash: version1?.infoHash ?? sha256!.slice(0, INFO_HASH_BYTES),
    sha256,
    name,
    size,
    isPrivate: typeof secrecy === 'number' && secrecy !== 0,
    comment: textOf(root, 'comment')?.slice(0, MAX_COMMENT_CHARACTERS).toWellFormed(),
    trackers: trackersOf(root),
    webSeeds: readWebSeeds(root.get('url-list')).webSeeds,
    ...withoutTrackers(root),
  };
}

/** Returns the fields `announce` and `announce-list` (BEP 12), without a dictionary around them. */
export function encodeTrackers(tiers: readonly (readonly string[])[]): Uint8Array {
  if (tiers.length === 0) return new Uint8Array(0);
  return encode({ announce: tiers[0][0], 'announce-list': tiers }).subarray(1, -1);
}

function withoutTrackers(root: BencodeDictionary): Pick<SplitTorrent, 'bare' | 'trackersAt'> {
  const parts: Uint8Array[] = [Uint8Array.of(DICTIONARY)];
  let trackersAt = 1;
  for (const [key] of root) {
    if (key === 'announce' || key === 'announce-list') continue;
    const field = [encode(Uint8Array.from(key, (character) => character.charCodeAt(0))), root.span(key)!];
    if (key < 'announce') trackersAt += field[0].length + field[1].length;
    parts.push(...field);
  }
  parts.push(Uint8Array.of(END));
  const bare = new Uint8Array(parts.reduce((length, part) => length + part.length, 0));
  let at = 0;
  for (const part of parts) {
    bare.set(part, at);
    at += part.length;
  }
  return { bare, trackersAt };
}

/** `announce` counts only if there is no list. */
function trackersOf(root: BencodeDictionary): string[][] {
  const urlsOf = (tier: BencodeValue | undefined) =>
    (Array.isArray(tier) ? tier : [tier])
      .flatMap((url) => (url instanceof Uint8Array ? utf8.decode(url).trim() : []))
      .filter((url) => url !== '');
  const list = root.get('announce-list');
  const tiers = (Array.isArray(list) ? list : []).map(urlsOf).filter((tier) => tier.length > 0);
  return tiers.length > 0 ? tiers : [urlsOf(root.get('announce'))].filter((tier) => tier.length > 0);
}

function sizeOfVersion1({ files }: TorrentInfo): number {
  let size = 0;
  for (let index = 0; index < files.length; index++) {
    if (files.isStored(index)) size += files.lengthOf(index);
  }
  return size;
}

/** Also checks that each file has its hashes, without which clients refuse the torrent. */
function sizeOfVersion2(root: BencodeDictionary, info: BencodeDictionary): number {
  const pieceLength = info.get('piece length');
  if (typeof pieceLength !== 'number' || pieceLength < BLOCK_BYTES || !Number.isInteger(Math.log2(pieceLength))) {
    throw invalid('piece length', 'is not a power of two of at least 16 KiB');
  }
  const layers = root.get('piece layers');
  const folders = [info.get('file tree')];
  let size = 0;
  while (folders.length > 0) {
    const folder = folders.pop();
    if (!(folder instanceof BencodeDictionary) || folder.size === 0) throw invalid('file tree', 'is damaged');
    for (const [name, entry] of folder) {
      if (name === '') size += checkedLength(entry, pieceLength, layers);
      else folders.push(entry);
    }
  }
  if (!Number.isSafeInteger(size)) throw invalid('file tree', 'is too large');
  return size;
}

function checkedLength(file: BencodeValue, pieceLength: number, layers: BencodeValue | undefined): number {
  if (!(file instanceof BencodeDictionary)) throw invalid('file tree', 'is damaged');
  const length = file.get('length');
  if (typeof length !== 'number' || length < 0) throw invalid('length', 'of a file is not a number of bytes');
  if (length === 0) return 0;
  const root = file.get('pieces root');
  if (!(root instanceof Uint8Array) || root.length !== SHA256_BYTES) throw invalid('pieces root', 'is damaged');
  if (length <= pieceLength) return length;
  const layer = layers instanceof BencodeDictionary ? layers.get(String.fromCharCode(...root)) : undefined;
  if (!(layer instanceof Uint8Array) || layer.length !== Math.ceil(length / pieceLength) * SHA256_BYTES) {
    throw invalid('piece layers', 'lacks hashes of a file');
  }
  return length;
}

/** Prefers the UTF-8 version of a key, which old clients add. */
function textOf(dictionary: BencodeDictionary, key: string): string | undefined {
  const value = [dictionary.get(`${key}.utf-8`), dictionary.get(key)].find((each) => each instanceof Uint8Array);
  return value && utf8.decode(value);
}

function invalid(key: string, what: string): MetainfoError {
  return new MetainfoError('INVALID_FIELD', `the torrent's field '${key}' ${what}`);
}

const DICTIONARY = 0x64; // d
const END = 0x65; // e
const BLOCK_BYTES = 16 << 10;
const SHA256_BYTES = 32;
const utf8 = new TextDecoder('utf-8', { ignoreBOM: true });
