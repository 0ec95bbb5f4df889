import type { Content, PeerDatabase } from './database.ts';
import { MAX_SAME_NAME, type NameOptions, numberedName, visibleName } from './saved-name.ts';

/** Earlier versions that one download may take bytes from. */
export const MAX_EARLIER_VERSIONS = 3;

export interface EarlierVersionOptions extends Pick<NameOptions, 'info' | 'sha1' | 'wanted' | 'folder' | 'database'> {
  /** The name of its file or folder. */
  readonly savedAs: string;
}

/** All that is needed to read a content that may not be open. */
export interface StoredVersion extends Content {
  readonly manifest: Uint8Array | undefined;
}

/**
 * Returns the sha1s of earlier contents of the same name in the same folder, newest first: for `films (3)`, those of `films (2)` and
 * `films`. No other content may be a source, or strangers could find out what this machine has.
 */
export function earlierVersions({ info, sha1, savedAs, wanted, folder, database }: EarlierVersionOptions): string[] {
  const first = wanted ?? visibleName(info.name);
  const names: string[] = [];
  for (let number = 2, name = first; name !== savedAs; number++) {
    if (number > MAX_SAME_NAME) return [];
    names.push(name);
    name = numberedName(first, number, info.isFolder);
  }
  if (names.length === 0) return [];
  const others = database.savedIn(folder).filter((each) => each.sha1 !== sha1 && names.includes(each.name));
  // A name is used again after its files were deleted. Then they are those of the content that was added last.
  others.sort((a, b) => (database.added(a.sha1) ?? 0) - (database.added(b.sha1) ?? 0));
  const byName = new Map(others.map((each) => [each.name, each.sha1]));
  return names
    .reverse()
    .flatMap((name) => byName.get(name) ?? [])
    .slice(0, MAX_EARLIER_VERSIONS);
}

/** Returns undefined if there is no such content. */
export function storedVersion(database: PeerDatabase, sha1: string): StoredVersion | undefined {
  const [metainfo, place, saved] = [database.metainfo(sha1), database.renamed(sha1), database.saved(sha1)];
  if (!metainfo || !place) return undefined;
  const names = { ...(saved && { savedAs: saved.name }), ...(place.paths && { renamed: place.paths }) };
  // Only the link of a download: what the user shares through links may lie anywhere.
  const follows = saved?.isShared ? undefined : saved?.follows;
  return { sha1, folder: place.folder, metainfo, ...names, follows, manifest: database.manifest(sha1) };
}
