// The library lists one status for each content, so an entry may have several rows: the two versions during an update,
// or a path that is both shared and sent. A sha1 names one row, and the ID of an entry names all of them.

import type { Entry } from '../../entries/entry.ts';
import type { StatusList } from './status-list.ts';

/** Returns the sha1s of the rows of an entry. The first one stands for it: the newest version, or else a public one. */
export function rowsOf(entry: Entry, statuses: StatusList): string[] {
  const rows = entry.sha1s.flatMap((sha1) => statuses.get(sha1) ?? []).reverse();
  const publicFirst = rows.sort((a, b) => Number(a.isPrivate) - Number(b.isPrivate)).map(({ sha1 }) => sha1);
  // The source knows nothing of an update from another publisher.
  const newest = publicFirst.find((sha1) => sha1 === entry.next) ?? entry.source?.state.sha1;
  const sha1s = [...new Set(newest === undefined ? publicFirst : [newest, ...publicFirst])];
  // While a content is being replaced, it is not in the list.
  return sha1s.length > 0 ? sha1s : [...entry.sha1s];
}

/**
 * Returns them in the order of their removal. Deliveries and shares come first, because they protect the files of a
 * download. The present version comes before its update, so that a switch under way is removed with it.
 */
export function rowsToRemove(entry: Entry, statuses: StatusList): string[] {
  const shares = entry.contents.filter(({ sharedPath }) => sharedPath !== undefined);
  const isShare = (sha1: string): boolean => shares.some((share) => share.sha1 === sha1);
  const rows = rowsOf(entry, statuses).reverse();
  const downloads = rows.filter((sha1) => !isShare(sha1));
  const addedMs = (sha1: string): number => statuses.get(sha1)?.added ?? 0;
  // Of two torrents for the same files, the first has created them, and the second protects them.
  if (entry.next === undefined) downloads.sort((a, b) => addedMs(b) - addedMs(a));
  return [...rows.filter(isShare), ...downloads];
}
