// A torrent on the threads of the store. The main thread parses it, and the others get its table of files.

import type { FileColumns } from '../../../bittorrent/files/file-columns.ts';
import { FileTable } from '../../../bittorrent/files/file-table.ts';
import { withPaths } from '../../../bittorrent/files/table-builder.ts';
import { parseInfoHash } from '../../../bittorrent/info-hash.ts';
import { type ContentInfo, parseMetainfo } from '../../../bittorrent/metainfo.ts';
import type { RenamedPaths } from '../../disk/disk-names.ts';
import { LOCAL_PATHS } from '../../disk/local-paths.ts';

/** A `ContentInfo` in a message. */
export interface PassedInfo extends Omit<ContentInfo, 'files'> {
  readonly files: FileColumns;
}

interface StoredTorrent {
  readonly sha1: string;
  readonly metainfo: Uint8Array;
  readonly savedAs?: string;
  readonly renamed?: RenamedPaths;
}

export function passInfo(info: ContentInfo): PassedInfo {
  const { name, isFolder, size, pieceLength, pieceCount, infoHash, isPrivate, sent, withheld, linkTargets } = info;
  // A view would take the whole torrent along.
  const pieceHashes = new Uint8Array(info.pieceHashes);
  const passed = { name, isFolder, size, pieceLength, pieceCount, infoHash, isPrivate, pieceHashes };
  return {
    ...passed,
    files: info.files.columns,
    ...(withheld && { withheld }),
    ...(linkTargets && { linkTargets }),
    ...(sent && { sent: { ...sent, secret: new Uint8Array(sent.secret) } }),
  };
}

export function takeInfo(passed: PassedInfo): ContentInfo {
  return { ...passed, files: new FileTable(passed.files) };
}

/**
 * Parses the torrent of a content that is not open. Its sha1 is known, and loading `node:crypto` would add 5 to 8 ms to
 * the start of a thread.
 */
export function storedInfo({ sha1, metainfo, savedAs, renamed }: StoredTorrent): ContentInfo {
  return infoSavedAs(parseMetainfo(metainfo, () => parseInfoHash(sha1), LOCAL_PATHS).info, savedAs, renamed);
}

/** Returns the torrent's info with the paths that its files have on this disk. */
export function infoSavedAs<Info extends ContentInfo>(info: Info, savedAs = info.name, renamed?: RenamedPaths): Info {
  const files = withPaths(info.files, savedAs, renamed ?? new Map());
  return files === info.files ? info : { ...info, files };
}
