// A peer lists one status for each content, and its user thinks of files and folders. This groups the statuses into
// entries, and finds the entry that the user names. It needs only the list, so it works for a peer in any process.

import { dirname, join, resolve } from 'node:path';
import type { ContentStatus } from './peer-control.ts';

/** A shorter text is more likely a mistyped name than the beginning of a sha1 or an ID. */
const FEWEST_TYPED_DIGITS = 6;

export interface ListedEntry<Status extends ContentStatus = ContentStatus> {
  /** What the methods of `PeerControl` take for it. */
  readonly id: string;
  /** Its newest content for each audience, the public one first. Never empty. */
  readonly contents: readonly Status[];
}

export function listedEntries<Status extends ContentStatus>(all: readonly Status[]): ListedEntry<Status>[] {
  const byId = Map.groupBy(presentVersions(all), ({ id }) => id);
  return Array.from(byId, ([id, contents]) => {
    const newest = contents.filter((content) => !contents.some((other) => replaces(other, content)));
    return { id, contents: newest.sort((a, b) => Number(a.isPrivate) - Number(b.isPrivate)) };
  });
}

/**
 * Returns all that a text may mean. A name, a path or an ID means a whole entry, and a sha1 only that content of it. The
 * beginning of a name is not enough, because files may be deleted.
 */
export function entriesNamed(listed: readonly ContentStatus[], text: string): ListedEntry[] {
  const all = withCopies(listed);
  const name = text.normalize();
  const path = resolve(text);
  const isNamed = (content: ContentStatus) =>
    content.name?.normalize() === name ||
    content.savedAs?.normalize() === name ||
    pathOf(content) === path ||
    isStartOfSha1(text, content.id);
  const ids = new Set(all.filter(isNamed).map(({ id }) => id));
  const others = presentVersions(listed).filter(({ id }) => !ids.has(id));
  return [
    ...listedEntries(all).filter(({ id }) => ids.has(id)),
    ...others.filter(({ sha1 }) => isStartOfSha1(text, sha1)).map(onlyContent),
  ];
}

/** Adds a status for each further path from which a content is shared. */
export function withCopies<Status extends ContentStatus>(all: readonly Status[]): Status[] {
  return all.flatMap((status) => {
    const { name, copies = [] } = status;
    const ofBytes = { ...status, ...ONLY_OF_ENTRY, savedAs: name, isShared: true };
    const served = { id: status.id, path: pathOf(status) };
    const ofCopies = copies.map(({ id, path, hasChanged }) => {
      const others = [served, ...copies.filter((each) => each.id !== id)];
      return { ...ofBytes, ...(hasChanged && CHANGED), id, folder: dirname(path), copies: others };
    });
    return [status, ...ofCopies];
  });
}

const CHANGED = { state: 'paused', reason: 'its files have changed; share it again' } as const;
const ONLY_OF_ENTRY = {
  delivery: undefined,
  following: undefined,
  update: undefined,
  version: undefined,
};

/** Names one content, and leaves out the others of its entry. */
export function onlyContent(content: ContentStatus): ListedEntry {
  return { id: content.sha1, contents: [content] };
}

/** Returns the contents without the older version of a watched or followed path, which is there during an update. */
export function presentVersions<Status extends ContentStatus>(contents: readonly Status[]): Status[] {
  const present = new Set(contents.map(({ sha1 }) => sha1));
  return contents.filter(
    ({ sha1, following }) => !following || following.sha1 === sha1 || !present.has(following.sha1),
  );
}

/** Returns whether the user's text stands for a sha1 or an ID. */
export function isStartOfSha1(text: string, sha1: string): boolean {
  return text.length >= FEWEST_TYPED_DIGITS && sha1.startsWith(text.toLowerCase());
}

function replaces({ sha1, update }: ContentStatus, earlier: ContentStatus): boolean {
  return update?.state === 'updating' && update.from === earlier.sha1 && sha1 !== earlier.sha1;
}

/** Returns whether an item or its delivery waits, because the user has added it in another network. */
export function isAway({ stall }: Pick<ContentStatus, 'stall'>): boolean {
  return stall?.code === 'OTHER_NETWORK';
}

/** Returns where the file or folder of a content is, or will probably be. */
export function pathOf({ folder, savedAs, name, sha1 }: ContentStatus): string {
  return join(folder, savedAs ?? name ?? sha1);
}
