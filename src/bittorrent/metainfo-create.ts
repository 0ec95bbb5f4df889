// Creates torrent files in three steps: `planContent` lays out the files, the caller hashes the pieces of that layout, and
// `encodeInfo` writes the info dictionary. Parsing the result gives the same layout.

import { type BencodeInput, encode, encodeBy } from './bencode.ts';
import { type ContentFile, type ContentLayout, checkLayout, PlacedFiles, type SourceFile } from './content-layout.ts';
import { MetainfoError, PIECE_HASH_BYTES, SENT_KEY, type Sent } from './metainfo.ts';
import { padFile, withNamedPads } from './pad-files.ts';
import { type Earlier, type EncodedList, joinBytes, spliceList } from './stretches.ts';
import { type PathRules, PORTABLE_PATHS } from './torrent-paths.ts';

/** The piece length is the smallest power of two that gives no more pieces than this. */
export const WANTED_PIECES = 1536;
export const SHORTEST_CHOSEN_PIECE = 32 * 1024;
export const LONGEST_CHOSEN_PIECE = 16 * 1024 * 1024;

export type { SourceFile };

export interface PlanOptions {
  /** `choosePieceLength` by default. */
  readonly pieceLength?: number | undefined;
  /** Start each file at a new piece (BEP 47), so that the same file has the same pieces in different torrents. */
  readonly padFiles?: boolean;
  readonly paths?: PathRules;
  /** The files of an earlier torrent of this name, with the same rules. They save time. Not with `padFiles`. */
  readonly earlier?: Earlier<readonly ContentFile[]> | undefined;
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

/**
 * Lays out the files of a new torrent in the given order.
 * @param files a single file without a path, or the files of the folder `name`
 * @throws {ContentLayoutError} {@link TorrentPathError} if a torrent cannot contain these files
 */
export function planContent(name: string, files: readonly SourceFile[], options: PlanOptions = {}): ContentLayout {
  const isFolder = files.length !== 1 || files[0].path.length > 0;
  const pieceLength = options.pieceLength ?? choosePieceLength(files.reduce((sum, file) => sum + file.length, 0));
  const padded = options.padFiles ? withPadFiles(files, pieceLength) : files;
  const { earlier } = options;
  const placed = new PlacedFiles();
  const added: (readonly string[])[] = [];
  for (const { from, to, count } of earlier?.stretches ?? [{ from: -1, to: 0, count: padded.length }]) {
    if (from >= 0) {
      placed.copy(earlier!.list, from, from + count);
      continue;
    }
    for (let index = to; index < to + count; index++) {
      const { length, executable = false, isPad } = padded[index];
      const path = padded[index].path.toSpliced(0, 0, name);
      if (earlier && !isPad) added.push(path);
      placed.add({ path, length, kind: isPad ? 'pad' : 'file', executable });
    }
  }
  const layout = placed.layOut(name, isFolder, pieceLength);
  checkLayout(layout, options.paths ?? PORTABLE_PATHS, earlier && newPaths(added, earlier));
  return layout;
}

/** Returns the paths that the earlier torrent lacks. Those of files that have only changed were checked with it. */
function newPaths(added: readonly (readonly string[])[], { list, stretches }: Earlier<readonly ContentFile[]>) {
  const isKept = new Uint8Array(list.length);
  for (const { from, count } of stretches) if (from >= 0) isKept.fill(1, from, from + count);
  const freed = new Set<string>();
  for (let index = isKept.indexOf(0); index >= 0; index = isKept.indexOf(0, index + 1)) {
    if (list[index].kind === 'file') freed.add(JSON.stringify(list[index].path));
  }
  return new Set(added.filter((path) => !freed.delete(JSON.stringify(path))));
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
  return withNamedPads(padded);
}

/**
 * Returns the info dictionary. The same arguments always give the same bytes and so the same info-hash.
 * @param pieceHashes the SHA-1 of each piece, 20 bytes each
 * @throws {MetainfoError} PIECES_MISMATCH
 */
export function encodeInfo(layout: ContentLayout, pieceHashes: Uint8Array, options?: InfoOptions): Uint8Array {
  return joinBytes(infoParts(layout, encodeFileList(layout.files), pieceHashes, options));
}

/** Returns the entries of `files` in an info dictionary. Encoding them takes nearly all the time of `encodeInfo`. */
export function encodeFileList(files: readonly ContentFile[], earlier?: Earlier<EncodedList>): EncodedList {
  return spliceList(files.length, earlier, (first, end) => encodeFiles(files, first, end));
}

/** `encodeInfo` in parts, which saves a copy of a long list. @param list from `encodeFileList` */
export function infoParts(
  layout: ContentLayout,
  list: EncodedList,
  pieceHashes: Uint8Array,
  { isPrivate, sent }: InfoOptions = {},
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
    [SENT_KEY]: sent && { ...sent },
  };
  // The key `files` sorts before all others.
  if (layout.isFolder) return [FILES_START, list.bytes, LIST_END, encode(rest).subarray(1)];
  return [encode({ attr: layout.files[0].executable ? 'x' : undefined, length: layout.size, ...rest })];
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

function encodeFiles(files: readonly ContentFile[], first: number, end: number): EncodedList {
  const ends = new Uint32Array(end - first);
  const bytes = encodeBy(({ raw, value, written }) => {
    for (let index = first; index < end; index++) {
      const { kind, executable, length, path } = files[index];
      if (kind === 'pad' || executable) raw(`d4:attr1:${kind === 'pad' ? 'p' : 'x'}6:lengthi`);
      else raw('d6:lengthi');
      raw(String(length));
      raw('e4:pathl');
      for (let depth = 1; depth < path.length; depth++) value(path[depth]);
      raw('ee');
      ends[index - first] = written();
    }
  }, ends.length * LIKELY_ENTRY_BYTES);
  return { bytes, ends };
}

const LIKELY_ENTRY_BYTES = 64;
const FILES_START = new TextEncoder().encode('d5:filesl');
const LIST_END = new TextEncoder().encode('e');
const INFO_KEY = new TextEncoder().encode('4:info');
