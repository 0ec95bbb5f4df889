// Finds the files in a path that other machines have sent privately. It goes by places, not by bytes. So it also finds
// those that the user has edited, renamed or removed from the list, as long as they are in the folder of their sender.

import { readdir } from 'node:fs/promises';
import { isAbsolute, join, relative, sep } from 'node:path';
import type { Tick } from '../../disk/tree/source.ts';
import { Ticks } from '../../disk/tree/ticks.ts';
import { folderOfSender } from '../../sending/sender-folder.ts';
import { realFolder } from '../peer-folder.ts';

/** What an update adds to the name of something that it replaces, or moves aside. */
const ENDING = / \((?:replaced \d{4}-\d\d-\d\d(?:, \d+)?|(?:edited|yours)(?: \d+)?)\)/;

export interface Download {
  /** Absolute. */
  readonly folder: string;
  readonly savedAs: string;
  /** The machine that has sent it privately; undefined if it is public. */
  readonly sentBy: string | undefined;
}

/** What a peer has from other machines. */
export interface Inbox {
  /** The download folders. */
  readonly folders: readonly string[];
  readonly downloads: readonly Download[];
}

/** Returns ticks that are set for what was received privately. @param root the absolute path that is shared */
export async function receivedIn(root: string, { folders, downloads }: Inbox): Promise<Ticks> {
  const top = realFolder(root);
  const places = new Map<string, boolean>();
  const senders = folderOfSender('');
  for (const folder of folders.map(realFolder)) {
    for (const name of await namesIn(folder)) if (name.startsWith(senders)) places.set(join(folder, name), true);
  }
  for (const [given, some] of Map.groupBy(downloads, ({ folder }) => folder)) {
    const folder = realFolder(given);
    const sent = new Set(some.flatMap(({ savedAs, sentBy }) => (sentBy === undefined ? [] : savedAs)));
    // Public offers that were accepted together are in the folders of their senders too.
    if (places.has(folder)) for (const { savedAs } of some) places.set(join(folder, savedAs), false);
    for (const name of sent.size > 0 ? await namesIn(folder) : []) {
      if (sent.has(name) || sent.has(name.replace(ENDING, ''))) places.set(join(folder, name), true);
    }
  }
  const outerFirst = [...places].sort(([a], [b]) => a.length - b.length);
  return new Ticks(
    outerFirst.flatMap(([place, isTicked]): Tick[] => {
      const path = pathInside(place, top) === undefined ? pathInside(top, place) : '';
      return path === undefined ? [] : [{ path, isTicked }];
    }),
  );
}

/** Returns whether files that other machines send later will be saved inside a path. */
export function getsDownloads(root: string, { folders }: Inbox): boolean {
  const top = realFolder(root);
  return folders.map(realFolder).some((folder) => {
    const below = pathInside(folder, top);
    return pathInside(top, folder) !== undefined || below?.startsWith(folderOfSender('')) === true;
  });
}

/** A browser reveals no places, so only the names in the path of a dropped file can tell. @param path with slashes */
export function looksReceived(path: string, { downloads }: Inbox): boolean {
  const names = path.split('/');
  return downloads.some(
    ({ savedAs, sentBy }) => sentBy !== undefined && (names[0] === savedAs || names.includes(folderOfSender(sentBy))),
  );
}

/** Returns a path with slashes, which is empty for the folder itself; undefined if it is outside. */
function pathInside(folder: string, path: string): string | undefined {
  const way = relative(folder, path);
  return way === '..' || way.startsWith(`..${sep}`) || isAbsolute(way) ? undefined : way.replaceAll(sep, '/');
}

/** A folder that cannot be listed cannot be shared either. */
function namesIn(folder: string): Promise<string[]> {
  return readdir(folder).catch(() => []);
}
