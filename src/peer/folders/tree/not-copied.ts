import type { NotCopied } from './tree.ts';

/** Paths that a group names. A disk without modes fails for every folder, and a status must stay small. */
const MAX_NAMED = 20;

/** The things of one kind that a copy lacks for one reason. The library declares this type too. */
export interface NotCopiedGroup extends Omit<NotCopied, 'path'> {
  readonly count: number;
  /** The first few. */
  readonly paths: string[];
}

export function groupNotCopied(all: readonly NotCopied[]): NotCopiedGroup[] {
  return [...Map.groupBy(all, ({ what, reason }) => `${what} ${reason}`).values()].map((group) => ({
    what: group[0].what,
    reason: group[0].reason,
    count: group.length,
    paths: group.slice(0, MAX_NAMED).map(({ path }) => path),
  }));
}

/** Returns whether a link or folder is missing. The user may have moved away what was in its way since. */
export function isWorthRetrying(groups: readonly NotCopiedGroup[]): boolean {
  return groups.some(({ what }) => what === 'link' || what === 'folder');
}
