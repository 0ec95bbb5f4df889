// Sending is private, but the same files may be part of a folder that this peer shares with everybody. The folder's file
// list decides, because a file may be excluded from it, or newer than it.

import { relative, sep } from 'node:path';
import type { PeerContent } from '../../../peer/content/peer-content.ts';
import { pathOfPlace } from '../../../peer/disk/place.ts';
import type { Download } from '../../../peer/swarm/download.ts';
import type { Entries } from '../../entries/entries.ts';

/** Returns the path of a public folder that has files of a sent content; undefined if there is none. */
export function publicFolderOf(content: PeerContent, entries: Entries): string | undefined {
  const place = content.sent && content.place;
  if (!place) return undefined;
  const publishes = ({ isPrivate, download, folder }: PeerContent) =>
    !isPrivate && download !== undefined && lists(download, relative(folder, pathOfPlace(place)));
  return entries.above(place).find(({ contents }) => contents.some(publishes))?.path;
}

function lists({ info }: Download, path: string): boolean {
  return info.files.has(path.replaceAll(sep, '/'));
}
