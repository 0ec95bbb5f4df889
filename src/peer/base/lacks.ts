// A copy may have all pieces, and still lack something of its source. Statuses, reports and pages all show this one list.
// The pages import this file.

import { visibleText, withoutCodes } from '../../runtime/text/visible-text.ts';

/** Paths that a group names. A disk without modes fails for every folder, and a status must stay small. */
export const MAX_LACK_PATHS = 20;
const MAX_PATHS_IN_TEXT = 5;
/** A torrent may name any text as a file that was left out. */
const MAX_PATH_CHARACTERS = 1_024;

/** The reason for a link that no copy gets. It counts as excluded, as it would at the source. */
export const LEADS_OUTSIDE = 'it could lead outside the folder';

/** The things of one kind that a copy lacks for one reason. The library declares this type too, and explains it. */
export interface Lack {
  readonly what: 'file' | 'link' | 'folder' | 'mode' | 'time';
  readonly reason: string;
  readonly count: number;
  readonly paths: string[];
  readonly targets?: string[] | undefined;
}

/** The torrent and `peer.db` keep these, so the list outlasts a restart. */
interface Copy {
  readonly info: { readonly withheld?: readonly string[] };
  readonly notCopied?: readonly Lack[] | undefined;
}

/** Returns the files that the sender could not include, and then all that this disk could not take. */
export function lacksOf({ info: { withheld = [] }, notCopied = [] }: Copy): Lack[] {
  if (withheld.length === 0) return [...notCopied];
  const paths = withheld.slice(0, MAX_LACK_PATHS).map((path) => path.slice(0, MAX_PATH_CHARACTERS));
  const reason = 'could not be sent';
  return [{ what: 'file', reason, count: withheld.length, paths }, ...notCopied];
}

/**
 * Returns the files, links and folders that should be there. Modes, times, links that lead outside, and targets that the
 * user did not choose do not count.
 */
export function missingAmong(lacks: readonly Lack[] = []): Lack[] {
  return lacks.filter(
    ({ what, reason, targets }) => what !== 'mode' && what !== 'time' && reason !== LEADS_OUTSIDE && !targets,
  );
}

/** Returns whether a copy with all its bytes, or the copy of another machine, still lacks something. */
export function isIncomplete(copy: {
  readonly lacks?: readonly Lack[] | undefined;
  readonly isManifestMissing?: boolean | undefined;
}): boolean {
  return copy.isManifestMissing === true || missingAmong(copy.lacks).length > 0;
}

/** For example "lacks the link lib/libfoo.so (this disk cannot store links)". Undefined if nothing is missing. */
export function lacksInWords(lacks: readonly Lack[] | undefined): string | undefined {
  const missing = missingAmong(lacks);
  if (missing.length === 0) return undefined;
  return withoutCodes(visibleText(`lacks ${missing.map(groupInWords).join(', and ')}`));
}

/** Returns `a, b, c and 7 more`. */
export function lackedPaths({ paths, count }: Lack): string {
  const names = paths.slice(0, MAX_PATHS_IN_TEXT).map((path) => path || 'the top folder');
  const more = count > names.length ? ` and ${count - names.length} more` : '';
  return names.join(', ') + more;
}

function groupInWords(lack: Lack): string {
  const { what, count, paths, reason } = lack;
  const noun = count === 1 ? what : `${what}s`;
  return paths.length === 0 ? `${count} ${noun} (${reason})` : `the ${noun} ${lackedPaths(lack)} (${reason})`;
}
