import type { ContentLayout } from '../../../bittorrent/content-layout.ts';
import { repairedName } from '../../../bittorrent/repaired-paths.ts';
import { PORTABLE_PATHS } from '../../../bittorrent/torrent-paths.ts';
import type { FilePath } from '../../disk/file-layer.ts';
import { unlikeWorkFolder } from '../../disk/tree/own-names.ts';

/** A file or folder whose name in the torrent this disk cannot store. Both paths are relative to the download folder. */
export interface RenamedFile {
  readonly path: FilePath;
  readonly torrentPath: FilePath;
}

interface SavedContent {
  /** With the paths that the files have on this disk. */
  readonly info: ContentLayout;
  readonly savedAs: string;
  readonly unwanted: { has(index: number): boolean };
}

/** Returns what the user must be told about: the content's own name if that was changed, and the wanted files. */
export function renamedFiles({ info, savedAs, unwanted }: SavedContent): RenamedFile[] {
  const { files } = info;
  const top = files.hasRenamedFiles ? files.original.top : info.name;
  const unasked = [info.name, repairedName(info.name, PORTABLE_PATHS), unlikeWorkFolder(info.name)];
  const isTopRenamed = savedAs !== top && unasked.includes(savedAs);
  const renamed: RenamedFile[] = isTopRenamed ? [{ path: [savedAs], torrentPath: [top] }] : [];
  if (!files.hasRenamedFiles) return renamed;
  for (const index of files.stored()) {
    const { path, torrentPath } = files.at(index);
    if (!torrentPath || unwanted.has(index)) continue;
    if (path.slice(1).join('/') !== torrentPath.slice(1).join('/')) renamed.push({ path, torrentPath });
  }
  return renamed;
}
