import { MAX_LACK_PATHS } from '../../base/lacks.ts';
import type { NotCopied } from './tree.ts';

/** The things of one kind that a copy lacks for one reason. The library declares this type too. */
export interface NotCopiedGroup extends Omit<NotCopied, 'path' | 'more'> {
  readonly count: number;
  /** The first few. */
  readonly paths: string[];
}

export function groupNotCopied(all: readonly NotCopied[]): NotCopiedGroup[] {
  return groupsOf(all).map((group) => ({
    what: group[0].what,
    reason: group[0].reason,
    count: countOf(group),
    paths: group.slice(0, MAX_LACK_PATHS).map(({ path }) => path),
    ...(group[0].targets && { targets: targetsOf(group.slice(0, MAX_LACK_PATHS)) }),
  }));
}

/** Returns a list with the same groups, but only the paths that they name. Receiving all paths would hold up the main thread. */
export function condensed(all: readonly NotCopied[]): NotCopied[] {
  return groupsOf(all).flatMap((group) => {
    if (group.length <= MAX_LACK_PATHS) return group;
    return [
      ...group.slice(0, MAX_LACK_PATHS),
      { ...group[MAX_LACK_PATHS], more: countOf(group.slice(MAX_LACK_PATHS)) - 1 },
    ];
  });
}

/** Returns whether a link or folder is missing. The user may have moved away what was in its way since. */
export function isWorthRetrying(groups: readonly NotCopiedGroup[]): boolean {
  return groups.some(({ what }) => what === 'link' || what === 'folder');
}

function groupsOf(all: readonly NotCopied[]): NotCopied[][] {
  return [...Map.groupBy(all, ({ what, reason }) => `${what} ${reason}`).values()];
}

function targetsOf(links: readonly NotCopied[]): string[] {
  return [...new Set(links.flatMap(({ targets = [] }) => targets))].slice(0, MAX_LACK_PATHS);
}

function countOf(group: readonly NotCopied[]): number {
  return group.reduce((sum, { more = 0 }) => sum + 1 + more, 0);
}
