// Creates torrent files in three steps: `planContent` lays out the files, the caller hashes the pieces of that layout, and
// `encodeInfo` writes the info dictionary. Parsing the result gives the same layout.

import { type BencodeDictionary, type BencodeInput, decodePrefix, encode } from './bencode.ts';
import { joinBytes } from './byte-parts.ts';
import { type ContentLayout, layOut } from './content-layout.ts';
import { NO_FOLDER } from './files/file-columns.ts';
import { FileTable } from './files/file-table.ts';
import { tableOf } from './files/table-builder.ts';
import { checkTable } from './files/table-paths.ts';
import { writeEntries } from './files/write-entries.ts';
import { MetainfoError, PIECE_HASH_BYTES, SENT_KEY, type Sent, WITHHELD_KEY } from './metainfo.ts';
import { arranged } from './pad-files.ts';
import { type PathRules, PORTABLE_PATHS } from './torrent-paths.ts';

/** The piece length is the smallest power of two that gives no more pieces than this. */
export const WANTED_PIECES = 1536;
export const SHORTEST_CHOSEN_PIECE = 32 * 1024;
export const LONGEST_CHOSEN_PIECE = 16 * 1024 * 1024;

/** A file of a new torrent, before it is laid out. */
export interface SourceFile {
  /** Path inside the torrent's folder. Empty if the torrent is a single file. */
  readonly path: readonly string[];
  /** Bytes. */
  readonly length: number;
  readonly executable?: boolean;
}

export interface PlanOptions {
  /** `choosePieceLength` by default. */
  readonly pieceLength?: number | undefined;
  /** Start each file at a new piece (BEP 47), so that the same file has the same pieces in different torrents. */
  readonly padFiles?: boolean;
  readonly paths?: PathRules;
}

export interface InfoOptions {
  readonly isPrivate?: boolean;
  readonly sent?: Sent | undefined;
  /** See `ContentInfo`. */
  readonly withheld?: readonly string[] | undefined;
}

/** Chooses a piece length for a content of this size: long enough for few hashes, short enough to complete pieces early. */
export function choosePieceLength(size: number): number {
  let length = SHORTEST_CHOSEN_PIECE;
  while (length < LONGEST_CHOSEN_PIECE && size > length * WANTED_PIECES) length *= 2;
  return length;
}

/**
 * Lays out the files of a new torrent in the given order.
 * @param files a single file without a path, or the files of the folder `name`
 * @throws {ContentLayoutError} {@link TorrentPathError} if a torrent cannot contain these files
 */
export function planContent(
  name: string,
  files: FileTable | readonly SourceFile[],
  options: PlanOptions = {},
): ContentLayout {
  const table = files instanceof FileTable ? files.withTop(name) : tableOf(name, files);
  const isFolder = table.length !== 1 || table.folderOf(0) !== NO_FOLDER;
  const pieceLength = options.pieceLength ?? choosePieceLength(table.size);
  const layout = layOut(options.padFiles ? withPadFiles(table, pieceLength) : table, isFolder, pieceLength);
  checkTable(layout.files, options.paths ?? PORTABLE_PATHS);
  return layout;
}

function withPadFiles(files: FileTable, pieceLength: number): FileTable {
  const order: number[] = [];
  let size = 0;
  for (let index = 0; index < files.length; index++) {
    const length = files.lengthOf(index);
    const gap = length > 0 ? (pieceLength - (size % pieceLength)) % pieceLength : 0;
    if (gap > 0) order.push(-gap);
    order.push(index);
    size += gap + length;
  }
  return arranged(files, { order: Int32Array.from(order), padNames: [] });
}

/**
 * Returns the info dictionary. The same arguments always give the same bytes and so the same info-hash.
 * @param pieceHashes the SHA-1 of each piece, 20 bytes each
 * @throws {MetainfoError} PIECES_MISMATCH
 */
export function encodeInfo(layout: ContentLayout, pieceHashes: Uint8Array, options?: InfoOptions): Uint8Array {
  return joinBytes(infoParts(layout, writeEntries(layout.files), pieceHashes, options));
}

/** `encodeInfo` in parts, which saves a copy of a long list. @param list from `writeEntries` */
export function infoParts(
  layout: ContentLayout,
  list: Uint8Array,
  pieceHashes: Uint8Array,
  { isPrivate, sent, withheld }: InfoOptions = {},
): Uint8Array[] {
  if (pieceHashes.length !== layout.pieceCount * PIECE_HASH_BYTES) {
    throw new MetainfoError(
      'PIECES_MISMATCH',
      `${layout.pieceCount} pieces have ${layout.pieceCount * PIECE_HASH_BYTES} bytes of hashes, got ${pieceHashes.length}`,
    );
  }
  const rest = {
    name: layout.name,
    'piece length': layout.pieceLength,
    pieces: pieceHashes,
    private: isPrivate || sent ? 1 : undefined,
    [WITHHELD_KEY]: withheld,
    [SENT_KEY]: sent && { ...sent },
  };
  // The key `files` sorts before all others.
  if (layout.isFolder) return [FILES_START, list, LIST_END, encode(rest).subarray(1)];
  return [encode({ attr: layout.files.isExecutable(0) ? 'x' : undefined, length: layout.size, ...rest })];
}

export interface MetainfoFields {
  /** URLs by tier (BEP 12). */
  readonly trackers?: readonly (readonly string[])[];
  /** URLs of web servers that have the files (BEP 19). */
  readonly webSeeds?: readonly string[] | undefined;
  readonly comment?: string | undefined;
  readonly createdBy?: string | undefined;
  /** Seconds since 1970. */
  readonly creationDate?: number | undefined;
}

/** Returns a torrent file with this info dictionary, whole or in parts. Its bytes are not changed. */
export function encodeMetainfo(info: Uint8Array | readonly Uint8Array[], fields: MetainfoFields = {}): Uint8Array {
  const tiers = fields.trackers?.filter((tier) => tier.length > 0) ?? [];
  const before: Record<string, BencodeInput | undefined> = {
    announce: tiers[0]?.[0],
    'announce-list': tiers.length > 1 || tiers[0]?.length > 1 ? tiers : undefined,
    comment: fields.comment,
    'created by': fields.createdBy,
    'creation date': fields.creationDate,
  };
  // `info` is already encoded, so insert it between the keys that sort before it and those that sort after it.
  const head = encode(before).subarray(0, -1);
  const tail = encode({ 'url-list': fields.webSeeds?.length ? fields.webSeeds : undefined }).subarray(1);
  return joinBytes([head, INFO_KEY, ...[info].flat(), tail]);
}

/** Returns a torrent file with other trackers and web seeds. Its other fields keep their bytes. */
export function withSources(
  torrent: Uint8Array,
  tiers: readonly (readonly string[])[],
  webSeeds: readonly string[],
): Uint8Array {
  const root = decodePrefix(torrent, { lenient: true, maxBytes: torrent.length, maxValues: torrent.length }).value;
  const fields = new Map<string, Uint8Array>();
  for (const [key] of root as BencodeDictionary) fields.set(key, (root as BencodeDictionary).span(key)!);
  const sources = { announce: tiers[0]?.[0], 'announce-list': tiers, 'url-list': webSeeds };
  for (const [key, value] of Object.entries(sources)) {
    if (value?.length) fields.set(key, encode(value));
    else fields.delete(key);
  }
  const keyBytes = (key: string) => encode(Uint8Array.from(key, (character) => character.charCodeAt(0)));
  const sorted = [...fields.keys()].sort().flatMap((key) => [keyBytes(key), fields.get(key)!]);
  return joinBytes([DICTIONARY_START, ...sorted, LIST_END]);
}

const DICTIONARY_START = new TextEncoder().encode('d');
const FILES_START = new TextEncoder().encode('d5:filesl');
const LIST_END = new TextEncoder().encode('e');
const INFO_KEY = new TextEncoder().encode('4:info');
