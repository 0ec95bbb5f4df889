// Parses torrent files and info dictionaries (BEP 3), with pad files and attributes (BEP 47), private torrents (BEP 27)
// and lists of trackers (BEP 12). A hybrid of version 1 and 2 (BEP 52) is read as version 1.
//
// The info-hash is computed over the original bytes of `info`, because encoding them again could change them. So it is
// safe to accept small mistakes of other programs, and to read them as libtorrent 2.0 does: keys out of order or twice,
// trailing bytes, optional fields of a wrong type. test/peer-clients/odd-torrents.test.ts compares the two.

import { CodedError } from '../runtime/coded-error.ts';
import {
  BencodeDictionary,
  BencodeError,
  type BencodeValue,
  type DecodeOptions,
  decodeDictionary,
  decodePrefix,
  type ListItems,
} from './bencode.ts';
import { readWebSeeds, type WebSeedList } from './bep19.ts';
import { type LinkTargets, MAX_LINKS, readLinkTarget } from './bep47.ts';
import { type ContentLayout, layOut } from './content-layout.ts';
import type { FileTable } from './files/file-table.ts';
import { hasPadName, PlainEntries } from './files/read-entries.ts';
import { type NewEntry, TableBuilder, tableOf } from './files/table-builder.ts';
import { withValidPaths } from './files/table-paths.ts';
import { INFO_HASH_BYTES, VERSIONS_SUPPORTED } from './info-hash.ts';
import { LIST_LIMITS } from './list-limits.ts';

import { type PathRules, PORTABLE_PATHS } from './torrent-paths.ts';

export const PIECE_HASH_BYTES = 20;
export const MAX_METAINFO_BYTES = LIST_LIMITS.bytes;
export const MAX_TRACKERS = 200;
export const MAX_TRACKER_URL_BYTES = 2048;
/** Longer comments are truncated. */
export const MAX_COMMENT_CHARACTERS = 1000;

/** Returns the SHA-1 of `bytes`, 20 bytes. It is a parameter because this folder does not depend on a runtime. */
export type Sha1 = (bytes: Uint8Array) => Uint8Array;

/** The contents of an info dictionary. */
export interface ContentInfo extends ContentLayout {
  /** 20 bytes. */
  readonly infoHash: Uint8Array;

  /** The SHA-1 hashes of all pieces, 20 bytes each, as a view of the input. */
  readonly pieceHashes: Uint8Array;
  /** Use only peers from its trackers: no PEX, no multicast among peers (BEP 27). */
  readonly isPrivate: boolean;
  /** Only in a content that was sent to chosen machines. It is private too. */
  readonly sent?: Sent;
  /**
   * Paths inside the folder, with slashes, of what its publisher could not include, such as unreadable files and folders.
   * An update keeps its copies of them.
   */
  readonly withheld?: readonly string[];
  /** Only in a folder with links (BEP 47). */
  readonly linkTargets?: LinkTargets;
}

export interface TorrentInfo extends ContentInfo {
  /** The original bytes of the dictionary, a view of the input. BEP 9 sends them to other peers. */
  readonly infoBytes: Uint8Array;
}

/** The files that a torrent was just written from. Their paths must be valid. */
export interface WrittenFiles {
  readonly files: FileTable;
  /** The length of what `writeEntries` has returned for them. */
  readonly bytes: number;
}

/**
 * What `swarmkeeper send` adds to an info dictionary. The info-hash covers it, so nobody can guess that from the files.
 */
export interface Sent {
  /** The name of the sending machine, as it claims. */
  readonly from: string;
  /**
   * SENT_SECRET_BYTES that only the sender and the recipients know. A sender proves with them that it has the content.
   */
  readonly secret: Uint8Array;
}

export const WITHHELD_KEY = 'swarmkeeper left out';
export const SENT_KEY = 'swarmkeeper sent';
export const SENT_SECRET_BYTES = 32;
const MAX_SENDER_CHARACTERS = 200;

export interface Metainfo extends WebSeedList {
  readonly info: TorrentInfo;
  /** URLs by tier (BEP 12). A lone `announce` is one tier with one URL. */
  readonly trackers: readonly (readonly string[])[];
  readonly comment: string | undefined;
  readonly createdBy: string | undefined;
  /** Seconds since 1970. */
  readonly creationDate: number | undefined;
}

export type MetainfoErrorCode = 'MISSING_FIELD' | 'INVALID_FIELD' | 'UNSUPPORTED_VERSION' | 'PIECES_MISMATCH';

export class MetainfoError extends CodedError<MetainfoErrorCode> {
  override readonly name = 'MetainfoError';
}

/**
 * Parses a torrent file.
 * @param written saves reading its list of files
 * @throws {BencodeError} if it is not a bencoded dictionary
 * @throws {MetainfoError} {@link ContentLayoutError} {@link TorrentPathError} if its fields are invalid
 */
export function parseMetainfo(
  bytes: Uint8Array,
  sha1: Sha1,
  paths: PathRules = PORTABLE_PATHS,
  written?: WrittenFiles,
): Metainfo {
  const files = fileList(bytes, ['info', 'files'], written);
  const { value: root } = decodePrefix(bytes, { ...DECODING, items: files });
  if (!(root instanceof BencodeDictionary)) throw new BencodeError('NOT_A_DICTIONARY', 0, 'a dictionary is expected');
  const infoBytes = root.span('info');
  const info = root.get('info');
  if (infoBytes === undefined) throw missing('info');
  if (!(info instanceof BencodeDictionary)) throw invalid('info', 'is not a dictionary');
  const date = root.get('creation date');
  return {
    info: readInfo(info, files, infoBytes, sha1, paths),
    trackers: readTrackers(root),
    ...readWebSeeds(root.get('url-list')),
    comment: optionalText(root, 'comment'),
    createdBy: optionalText(root, 'created by'),
    creationDate: typeof date === 'number' && date >= 0 ? date : undefined,
  };
}

/** Like `parseMetainfo`, but for a bare info dictionary, the metadata of BEP 9. */
export function parseInfo(infoBytes: Uint8Array, sha1: Sha1, paths: PathRules = PORTABLE_PATHS): TorrentInfo {
  const items = fileList(infoBytes, ['files']);
  return readInfo(decodeDictionary(infoBytes, { ...DECODING, items }), items, infoBytes, sha1, paths);
}

const DECODING: DecodeOptions = { maxBytes: MAX_METAINFO_BYTES, lenient: true };

/** The list can be most of a torrent, so each entry goes straight into the table. */
interface FileList extends ListItems {
  readonly areChecked: boolean;
  readonly linkTargets?: LinkTargets;
  finish(name: string): FileTable;
}

function fileList(bytes: Uint8Array, path: readonly string[], written?: WrittenFiles): FileList {
  if (written)
    return { path, areChecked: true, read: (at) => at + written.bytes, take() {}, finish: () => written.files };
  const table = new TableBuilder();
  const plain = new PlainEntries(bytes, table);
  const linkTargets = new Map<number, string>();
  const take = (entry: BencodeValue): void => {
    if (!(entry instanceof BencodeDictionary)) throw invalid('files', 'has an entry that is not a dictionary');
    const file = folderFile(entry);
    if (file.kind === 'link' && linkTargets.size < MAX_LINKS) linkTargets.set(table.count, readLinkTarget(entry));
    table.add(file);
  };
  return {
    path,
    areChecked: false,
    linkTargets,
    read: (at) => plain.read(at),
    take,
    finish: (name) => table.finish(name),
  };
}

function readInfo(
  info: BencodeDictionary,
  inFolder: FileList,
  infoBytes: Uint8Array,
  sha1: Sha1,
  paths: PathRules,
): TorrentInfo {
  const version = info.get('meta version');
  if (typeof version === 'number' && version > 2) {
    throw new MetainfoError(
      'UNSUPPORTED_VERSION',
      `the torrent has version ${String(version)}; version 1 and hybrids are supported`,
    );
  }
  const pieceHashes = info.get('pieces');
  if (pieceHashes === undefined && version === 2) {
    throw new MetainfoError('UNSUPPORTED_VERSION', `the torrent is of version 2 only; ${VERSIONS_SUPPORTED}`);
  }
  if (!(pieceHashes instanceof Uint8Array)) throw missing('pieces');
  const pieceLength = info.get('piece length');
  if (typeof pieceLength !== 'number' && typeof pieceLength !== 'bigint') throw missing('piece length');
  const name = text(info, 'name');
  if (name === undefined) throw missing('name');
  const isFolder = Array.isArray(info.get('files'));
  const files = isFolder ? inFolder.finish(name) : tableOf(name, [singleFile(info)]);
  // A bigint is far above the limit, so the layout refuses the converted number as well.
  const layout = layOut(files, isFolder, Number(pieceLength));
  if (pieceHashes.length !== layout.pieceCount * PIECE_HASH_BYTES) {
    throw new MetainfoError(
      'PIECES_MISMATCH',
      `${layout.size} bytes in pieces of ${layout.pieceLength} have ${layout.pieceCount} hashes of ${PIECE_HASH_BYTES} bytes; ` +
        `there are ${pieceHashes.length} bytes of them`,
    );
  }
  const infoHash = sha1(infoBytes);
  if (infoHash.length !== INFO_HASH_BYTES) throw invalid('info', 'has no SHA-1 of 20 bytes');
  const secrecy = info.get('private');
  const isPrivate = typeof secrecy === 'number' && secrecy !== 0;
  const sent = readSent(info.get(SENT_KEY));
  const isSent = sent && { isPrivate: true, sent };
  const valid = inFolder.areChecked ? files : withValidPaths(files, paths);
  const withheld = readWithheld(info.get(WITHHELD_KEY));
  const ours = { ...isSent, ...(withheld && { withheld }) };
  const { linkTargets } = inFolder;
  const links = isFolder && linkTargets?.size ? { linkTargets } : undefined;
  return { ...layout, name: valid.top, files: valid, infoHash, infoBytes, pieceHashes, isPrivate, ...links, ...ours };
}

/** These paths are only shown, or compared with known ones, so they may be any text. */
function readWithheld(value: BencodeValue | undefined): string[] | undefined {
  if (!Array.isArray(value)) return undefined;
  const decoder = new TextDecoder('utf-8', { ignoreBOM: true });
  return value.flatMap((path) => (path instanceof Uint8Array ? decoder.decode(path) : []));
}

function readSent(value: BencodeValue | undefined): Sent | undefined {
  if (!(value instanceof BencodeDictionary)) return undefined;
  const secret = value.get('secret');
  if (!(secret instanceof Uint8Array) || secret.length !== SENT_SECRET_BYTES) return undefined;
  return { from: text(value, 'from')?.slice(0, MAX_SENDER_CHARACTERS) ?? '', secret };
}

function singleFile(info: BencodeDictionary): NewEntry {
  return { path: [], length: lengthOf(info), ...attributes(info, false) };
}

function folderFile(entry: BencodeDictionary): NewEntry {
  const shape = attributes(entry, true);
  // Pad files need no path, and are never written.
  const path =
    [entry.get('path.utf-8'), entry.get('path')].find(Array.isArray) ?? (shape.kind === 'pad' ? [] : undefined);
  if (path === undefined) throw entry.has('path') ? invalid('path', 'is not a list') : missing('path');
  const names = path.map((part) => {
    if (part instanceof Uint8Array) return utf8.decode(part);
    throw invalid('path', 'has a name that is not a string');
  });
  if (names.length === 0 && shape.kind === 'file') throw invalid('path', 'of a file is empty');

  // A link has no bytes in the torrent, whatever its length says.
  const length = hasAttribute(entry, LINK) ? 0 : lengthOf(entry);
  const isUnmarked = shape.kind === 'file' && hasPadName(names);
  return { path: names, length, ...shape, ...(isUnmarked && { kind: 'pad', isUnmarked }) };
}

function lengthOf(file: BencodeDictionary): number {
  const length = file.get('length');
  if (length === undefined) throw missing('length');
  if (typeof length !== 'number' || length < 0) throw invalid('length', 'of a file is not a number of bytes');
  return length;
}

/** BEP 47. The file of a single-file torrent always has bytes, whatever its attributes say. */
function attributes(file: BencodeDictionary, mayBePad: boolean): Required<Pick<NewEntry, 'kind' | 'executable'>> {
  const kind = mayBePad && hasAttribute(file, PAD) ? 'pad' : mayBePad && hasAttribute(file, LINK) ? 'link' : 'file';
  return { kind, executable: hasAttribute(file, EXECUTABLE) };
}

function hasAttribute(file: BencodeDictionary, letter: number): boolean {
  const attr = file.get('attr');
  return attr instanceof Uint8Array && attr.includes(letter);
}

/** BEP 12: `announce` counts only if there is no list. Skips entries that are not tracker URLs. */
function readTrackers(root: BencodeDictionary): string[][] {
  const list = root.get('announce-list');
  const tiers: string[][] = [];
  let left = MAX_TRACKERS;
  for (const entry of Array.isArray(list) ? list : []) {
    const urls = (Array.isArray(entry) ? entry : [entry]).flatMap(trackerUrl).slice(0, left);
    left -= urls.length;
    if (urls.length > 0) tiers.push(urls);
  }
  if (tiers.length > 0) return tiers;
  const urls = trackerUrl(root.get('announce'));
  return urls.length === 0 ? [] : [urls];
}

function trackerUrl(value: BencodeValue | undefined): string[] {
  if (!(value instanceof Uint8Array) || value.length > MAX_TRACKER_URL_BYTES) return [];
  const url = utf8.decode(value).trim();
  return TRACKER_URL.test(url) ? [url] : [];
}

function optionalText(dictionary: BencodeDictionary, key: string): string | undefined {
  return text(dictionary, key)?.slice(0, MAX_COMMENT_CHARACTERS);
}

/** Prefers the UTF-8 version of a key, which old clients add. Invalid UTF-8 becomes U+FFFD. */
function text(dictionary: BencodeDictionary, key: string): string | undefined {
  const value = [dictionary.get(`${key}.utf-8`), dictionary.get(key)].find((each) => each instanceof Uint8Array);
  return value && utf8.decode(value);
}

function missing(key: string): MetainfoError {
  return new MetainfoError('MISSING_FIELD', `the torrent has no valid field '${key}'`);
}

function invalid(key: string, what: string): MetainfoError {
  return new MetainfoError('INVALID_FIELD', `the torrent's field '${key}' ${what}`);
}

const PAD = 0x70; // p
const LINK = 0x6c; // l
const EXECUTABLE = 0x78; // x
const TRACKER_URL = /^(?:udp|https?):\/\/[^\s]+$/i;
const utf8 = new TextDecoder('utf-8', { ignoreBOM: true });
