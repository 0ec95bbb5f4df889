import { formatInfoHash } from '../../../../bittorrent/info-hash.ts';
import { TOP_FOLDER } from '../../base/made-record.ts';
import type { Saved } from '../../database/database.ts';
import type { OwnFilesOptions } from '../own-files.ts';

/**
 * Records who owns the files of a content that only release 0.1.0 has opened, because that release did not record it.
 *
 * Files of an unfinished download count as created by this peer if they have the length that it gave them, so that the download
 * can resume. Files of a complete content may have been shared from the user's own folder, so they count as the user's.
 */
export function noteFormerFiles({ database, files, info }: OwnFilesOptions): Saved {
  const sha1 = formatInfoHash(info.infoHash);
  const isComplete = database.chunks(sha1).length >= info.pieceCount;
  if (isComplete) return { name: info.name, isShared: true };
  const made: [index: number, identity: string][] = [];
  for (const index of info.files.stored()) {
    const there = files.identify(info.files.pathOf(index));
    if (there?.bytes === info.files.lengthOf(index)) made.push([index, there.identity]);
  }
  const folder = info.isFolder && made.length > 0 ? files.identify([info.files.top], 'folder') : undefined;
  if (folder) made.push([TOP_FOLDER, folder.identity]);
  database.change(sha1, { made });
  return { name: info.name, isShared: false };
}
