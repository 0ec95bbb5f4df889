import { KnownLists } from '../../bittorrent/file-list.ts';
import { parseInfoHash } from '../../bittorrent/info-hash.ts';
import { parseMetainfo, type TorrentInfo } from '../../bittorrent/metainfo.ts';
import type { RenamedPaths } from '../disk/disk-names.ts';
import { LOCAL_PATHS } from '../disk/local-paths.ts';
import type { Content } from './database.ts';

/** Of this thread. */
export const KNOWN_LISTS = new KnownLists();

/** One thread often needs the same torrent several times in a row. */
let last: { readonly sha1: string; readonly info: WeakRef<TorrentInfo> } | undefined;

/**
 * Parses the torrent of a content whose sha1 another thread has computed already. Loading `node:crypto` would add 5 to 8 ms to
 * the start of a thread, and most threads do not need it. The torrent's bytes must not change after the call.
 */
export function knownInfo({ sha1, metainfo, savedAs, renamed }: Omit<Content, 'folder'>): TorrentInfo {
  const known = last?.sha1 === sha1 ? last.info.deref() : undefined;
  const info = known ?? parseMetainfo(metainfo, () => parseInfoHash(sha1), LOCAL_PATHS, KNOWN_LISTS).info;
  last = { sha1, info: new WeakRef(info) };
  return infoSavedAs(info, savedAs, renamed);
}

/** Returns the torrent's info with the paths that its files have on this disk. */
export function infoSavedAs(info: TorrentInfo, savedAs = info.name, renamed?: RenamedPaths): TorrentInfo {
  if (savedAs === info.name && !renamed?.size) return info;
  const files = info.files.map((file, index) => {
    const inside = renamed?.get(index);
    if (!inside) return { ...file, path: [savedAs, ...file.path.slice(1)] };
    return { ...file, path: [savedAs, ...inside], torrentPath: file.torrentPath ?? file.path };
  });
  return { ...info, files };
}
