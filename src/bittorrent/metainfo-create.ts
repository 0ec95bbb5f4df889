// Creates torrent files in three steps: `planContent` lays out the files, the caller hashes the pieces of that layout, and
// `encodeInfo` writes the info dictionary. Parsing the result gives the same layout.

import { type BencodeInput, encode, encodeBy } from './bencode.ts';
import { type ContentFile, type ContentLayout, checkLayout, layOut } from './content-layout.ts';
import { MetainfoError, PIECE_HASH_BYTES, SENT_KEY, type Sent } from './metainfo.ts';
import { type PathRules, PORTABLE_PATHS } from './torrent-paths.ts';

/** The piece length is the smallest power of two that gives no more pieces than this. */
export const WANTED_PIECES = 1536;
export const SHORTEST_CHOSEN_PIECE = 32 * 1024;
export const LONGEST_CHOSEN_PIECE = 16 * 1024 * 1024;

export interface SourceFile {
  /** Path inside the torrent's folder. Empty if the torrent is a single file. */
  readonly path: readonly string[];
  /** Bytes. */
  readonly length: number;
  readonly executable?: boolean;
  /** See `padFile`. */
  readonly isPad?: boolean;
}

export interface PlanOptions {
  /** `choosePieceLength` by default. */
  readonly pieceLength?: number | undefined;
  /** Start each file at a new piece (BEP 47), so that the same file has the same pieces in different torrents. */
  readonly padFiles?: boolean;
  readonly paths?: PathRules;
  /** Returns the entry that a file has in one earlier torrent of this name, with the same rules, if it has not changed. That saves time. */
  readonly known?: ((index: number) => ContentFile | undefined) | undefined;
}

export interface InfoOptions {
  readonly isPrivate?: boolean;
  readonly sent?: Sent | undefined;
}

/** Chooses a piece length for a content of this size: long enough for few hashes, short enough to complete pieces early. */
export function choosePieceLength(size: number): number {
  let length = SHORTEST_CHOSEN_PIECE;
  while (length < LONGEST_CHOSEN_PIECE && size > length * WANTED_PIECES) length *= 2;
  return length;
}

/** Returns a pad file with the name that libtorrent gives it. Two of one length share a name, but they are never written. */
export function padFile(length: number): SourceFile {
  return { path: ['.pad', String(length)], length, isPad: true };
}

/**
 * Lays out the files of a new torrent in the given order.
 * @param files a single file without a path, or the files of the folder `name`
 * @throws {ContentLayoutError} {@link TorrentPathError} if a torrent cannot contain these files
 */
export function planContent(name: string, files: readonly SourceFile[], options: PlanOptions = {}): ContentLayout {
  const isFolder = files.length !== 1 || files[0].path.length > 0;
  const pieceLength = options.pieceLength ?? choosePieceLength(files.reduce((sum, file) => sum + file.length, 0));
  const padded = options.padFiles ? withPadFiles(files, pieceLength) : files;
  const newPaths = new Set<readonly string[]>();
  let size = 0;
  const listed = padded.map(({ path, length, executable = false, isPad }, index): ContentFile => {
    size += length;
    const kind = isPad ? 'pad' : 'file';
    const known = options.known?.(index);
    if (known?.kind === kind) return known;
    const named = path.toSpliced(0, 0, name);
    if (options.known && !isPad) newPaths.add(named);
    return { path: named, length, offset: size - length, kind, executable };
  });
  const layout = layOut(name, isFolder, listed, pieceLength);
  checkLayout(layout, options.paths ?? PORTABLE_PATHS, options.known && newPaths);
  return layout;
}

function withPadFiles(files: readonly SourceFile[], pieceLength: number): SourceFile[] {
  const padded: SourceFile[] = [];
  let size = 0;
  for (const file of files) {
    const gap = file.length > 0 ? (pieceLength - (size % pieceLength)) % pieceLength : 0;
    if (gap > 0) padded.push(padFile(gap));
    padded.push(file);
    size += gap + file.length;
  }
  return padded;
}

/**
 * Returns the info dictionary. The same arguments always give the same bytes and so the same info-hash.
 * @param pieceHashes the SHA-1 of each piece, 20 bytes each
 * @throws {MetainfoError} PIECES_MISMATCH
 */
export function encodeInfo(layout: ContentLayout, pieceHashes: Uint8Array, options?: InfoOptions): Uint8Array {
  return infoEncoder(layout)(pieceHashes, options);
}

/** Returns `encodeInfo` for one layout. The list of files, which takes nearly all the time, is encoded only once. */
export function infoEncoder(layout: ContentLayout): (pieceHashes: Uint8Array, options?: InfoOptions) => Uint8Array {
  // All of these keys sort before the others.
  const rest = { name: layout.name, 'piece length': layout.pieceLength };
  const head = layout.isFolder
    ? [FILES_START, ...fileEntries(layout.files), LIST_END, encode(rest).subarray(1, -1)]
    : [encode({ attr: layout.files[0].executable ? 'x' : undefined, length: layout.size, ...rest }).subarray(0, -1)];
  return (pieceHashes, { isPrivate, sent } = {}) => {
    if (pieceHashes.length !== layout.pieceCount * PIECE_HASH_BYTES) {
      throw new MetainfoError(
        'PIECES_MISMATCH',
        `${layout.pieceCount} pieces have ${layout.pieceCount * PIECE_HASH_BYTES} bytes of hashes, got ${pieceHashes.length}`,
      );
    }
    const tail = encode({
      pieces: pieceHashes,
      private: isPrivate || sent ? 1 : undefined,
      [SENT_KEY]: sent && { ...sent },
    }).subarray(1);
    return joined([...head, tail]);
  };
}

export interface MetainfoFields {
  /** URLs by tier (BEP 12). */
  readonly trackers?: readonly (readonly string[])[];
  /** URLs of web servers that have the files (BEP 19). */
  readonly webSeeds?: readonly string[];
  readonly comment?: string;
  readonly createdBy?: string;
  /** Seconds since 1970. */
  readonly creationDate?: number;
}

/** Returns a torrent file with this info dictionary, whose bytes are not changed. */
export function encodeMetainfo(infoBytes: Uint8Array, fields: MetainfoFields = {}): Uint8Array {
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
  return joined([head, INFO_KEY, infoBytes, tail]);
}

/** By the first file of a group. The next version of a torrent has mostly the same objects in the same groups (`PlanOptions.known`). */
const encodedGroups = new WeakMap<
  ContentFile,
  { readonly files: readonly ContentFile[]; readonly bytes: Uint8Array }
>();

function* fileEntries(all: readonly ContentFile[]): Generator<Uint8Array> {
  for (let first = 0; first < all.length; first += ENCODED_TOGETHER) {
    const files = all.slice(first, first + ENCODED_TOGETHER);
    const known = encodedGroups.get(files[0]);
    const isSame = known?.files.length === files.length && known.files.every((file, index) => file === files[index]);
    const bytes = isSame ? known.bytes : encodeFiles(files);
    encodedGroups.set(files[0], { files, bytes });
    yield bytes;
  }
}

function encodeFiles(files: readonly ContentFile[]): Uint8Array {
  return encodeBy(({ raw, value }) => {
    for (const { kind, executable, length, path } of files) {
      if (kind === 'pad' || executable) raw(`d4:attr1:${kind === 'pad' ? 'p' : 'x'}6:lengthi`);
      else raw('d6:lengthi');
      raw(String(length));
      raw('e4:pathl');
      for (let depth = 1; depth < path.length; depth++) value(path[depth]);
      raw('ee');
    }
  }, files.length * LIKELY_ENTRY_BYTES);
}

function joined(parts: readonly Uint8Array[]): Uint8Array {
  const out = new Uint8Array(parts.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  for (const part of parts) {
    out.set(part, at);
    at += part.length;
  }
  return out;
}

const ENCODED_TOGETHER = 250;
const LIKELY_ENTRY_BYTES = 64;
const FILES_START = new TextEncoder().encode('d5:filesl');
const LIST_END = new TextEncoder().encode('e');
const INFO_KEY = new TextEncoder().encode('4:info');
