import type { TorrentInfo } from '../../bittorrent/metainfo.ts';
import { Bitfield } from '../base/bitfield.ts';
import type { Download } from '../swarm/download.ts';
import { bytesThere } from './file-views.ts';
import { PeerError } from './peer-error.ts';

export interface ContentFolder {
  readonly path: string;
  readonly entries: Entry[];
  readonly total: number;
  /** `after` for the next page; null on the last. */
  readonly next: number | null;
}

interface Entry {
  readonly path: string;
  readonly name: string;
  readonly kind: 'file' | 'folder';
  size: number;
  bytesDone: number;
  /** The number of files in it, and how many of them are wanted. */
  files: number;
  wanted: number;
}

/**
 * Lists one folder of a content: its folders first, each with all files below it added up, then its files.
 * @param path inside the content, with slashes; by default the folder that the content consists of
 * @throws {PeerError} NOT_FOUND
 */
export function contentFolder(
  download: Download,
  path: string | undefined,
  after: number,
  limit: number,
): ContentFolder {
  const { info, unwanted, savedAs } = download;
  const folder = path ?? (info.isFolder ? savedAs : '');
  const names = folder === '' ? [] : folder.split('/');
  const folders = new Map<string, Entry>();
  const files: Entry[] = [];
  for (const [index, { kind, path, offset, length }] of info.files.entries()) {
    if (kind !== 'file' || path.length <= names.length || names.some((name, depth) => path[depth] !== name)) continue;
    const isHere = path.length === names.length + 1;
    const name = path[names.length];
    const known = isHere ? undefined : folders.get(name);
    const entry = known ?? {
      path: [...names, name].join('/'),
      name,
      kind: isHere ? 'file' : 'folder',
      size: 0,
      bytesDone: 0,
      files: 0,
      wanted: 0,
    };
    entry.size += length;
    entry.bytesDone += bytesThere(download, offset, offset + length);
    entry.files++;
    if (!unwanted.has(index)) entry.wanted++;
    if (isHere) files.push(entry);
    else folders.set(name, entry);
  }
  const all = [...folders.values(), ...files];
  if (all.length === 0 && folder !== '') throw notFound(folder);
  const end = Math.min(all.length, after + limit);
  return { path: folder, entries: all.slice(after, end), total: all.length, next: end < all.length ? end : null };
}

/**
 * Returns the files that the user does not want after a change of mind about some of them.
 * @param paths of files, or of folders with everything in them; empty for the whole content
 * @throws {PeerError} NOT_FOUND
 */
export function changedChoice(
  { files }: TorrentInfo,
  unwanted: Bitfield,
  paths: readonly string[],
  isWanted: boolean,
): Bitfield {
  const missing = new Set(paths);
  const isMeant = (path: readonly string[]): boolean => {
    let found = false;
    for (let depth = 0; depth <= path.length; depth++) {
      const name = path.slice(0, depth).join('/');
      if (!chosen.has(name)) continue;
      missing.delete(name);
      found = true;
    }
    return found;
  };
  const chosen = new Set(paths);
  const changed = Bitfield.fromWire(unwanted.bytes, unwanted.size);
  for (const [index, { kind, path }] of files.entries()) {
    if (kind !== 'file' || !isMeant(path)) continue;
    if (isWanted) changed.remove(index);
    else changed.add(index);
  }
  for (const path of missing) throw notFound(path);
  return changed;
}

function notFound(path: string): PeerError {
  return new PeerError('NOT_FOUND', `this content has no file or folder ${JSON.stringify(path)}`);
}
