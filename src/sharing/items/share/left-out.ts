import type { LeftOut, LeftOutReason } from '../../base/peer-control.ts';

export { isIncomplete, lackedPaths, lacksInWords } from '../../../peer/base/lacks.ts';
export { isExcludedByUser, isMissing } from '../../../peer/disk/tree/missing.ts';

/** Paths that a group names. */
const MAX_NAMED = 5;

/** Everything that is left out for one reason, short enough for a line of text. */
export interface LeftOutGroup {
  readonly reason: string;
  /** The reason in words, with what to do about it. */
  readonly why: string;
  readonly count: number;
  /** The first few. */
  readonly paths: string[];
}

/** Surprises come first. */
const WHY: Readonly<Record<LeftOutReason, string>> = {
  changed: 'these files changed or vanished meanwhile; try again when no program is writing to them',
  'own-data': 'these are keys, tokens, backups or data folders of Swarmkeeper',
  secret: 'these may hold passwords or private keys; to share one, add --include PATH',
  received: 'these came to you privately; to pass one on, add --include PATH',
  'excluded-before':
    'they were excluded earlier; --include PATH lifts that for one, and --include with the folder for all',
  unreadable: 'you have no permission to read them; make them readable, or share them as another user',
  busy: 'programs keep writing to these files, so their changes are published once they are quiet',
  'invalid-name':
    'rename them, because a torrent cannot contain names that are not UTF-8 or have backslashes, very long paths, or files named like padding',
  'outside-link': 'these links lead outside the folder; --follow-links shares what is behind them',
  'broken-link': 'these links lead to nothing',
  'link-loop': 'these links lead in a circle',
  'special-file': 'pipes, sockets and devices cannot be copied',
  temporary:
    'these are unfinished downloads or work folders of Swarmkeeper, files of SQLite that hold no data, or deleted files that are still open',
  excluded: 'they match --exclude',
  ignored: 'they match .swarmkeeperignore',
};

/** Returns `a, b, c and 7 more`. @param count of all paths, if these are only the first */
export function firstPaths(paths: readonly string[], count = paths.length): string {
  const named = paths.slice(0, MAX_NAMED);
  return `${named.join(', ')}${count > named.length ? ` and ${count - named.length} more` : ''}`;
}

export function groupLeftOut(leftOut: readonly LeftOut[]): LeftOutGroup[] {
  const groups = Map.groupBy(leftOut, ({ reason }): string => reason);
  // A peer of a later release may know more reasons.
  const reasons = new Set([...Object.keys(WHY).filter((reason) => groups.has(reason)), ...groups.keys()]);
  return [...reasons].map((reason) => {
    const all = groups.get(reason)!;
    const paths = all.slice(0, MAX_NAMED).map(({ path }) => path);
    return { reason, why: WHY[reason as LeftOutReason] ?? reason, count: all.length, paths };
  });
}
