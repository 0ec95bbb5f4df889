// Followers delete what a new version lacks. These checks distinguish files that are temporarily unreachable from files
// that the user deleted.

import { realpath } from 'node:fs/promises';
import { join } from 'node:path';
import { filesIn } from '../../../peer/disk/tree/found-files.ts';
import { IGNORE_FILE } from '../../../peer/disk/tree/ignore-rules.ts';
import type { Source } from '../../../peer/disk/tree/source.ts';
import { problemOf, type SourceProblem } from '../../entries/version-source.ts';
import { mountedAmong } from './mount-points.ts';

/** Files that stay behind when a user deletes everything that they see. */
const UNSEEN = new Set([IGNORE_FILE, '.DS_Store', 'Thumbs.db', 'desktop.ini']);
const HELD = 'nothing is published';
const ON_PURPOSE = 'If this is on purpose, share it again';

/** What is known of the source when its last version was published. */
export interface LastPublished {
  readonly mounts: readonly string[];
  /** Whether its path contained no link when the user named it. */
  readonly isDirect: boolean;
}

/** Returns why a scan must not become the next version. */
export async function lossIn(source: Source, last: LastPublished): Promise<SourceProblem | undefined> {
  const top = join(source.folder, source.name);
  // Otherwise anybody with write access there could publish any folder through a link.
  if (last.isDirect && (await realpath(top).catch(() => top)) !== top) {
    return { code: 'SOURCE_GONE', message: `${top} leads through a link now; ${HELD} until it is back. ${ON_PURPOSE}` };
  }
  const lost = await unmounted(last.mounts);
  if (lost) return lost;
  return isEmpty(source) ? emptied(top) : undefined;
}

export function isEmpty({ files }: Pick<Source, 'files'>): boolean {
  return filesIn(files).every(({ path, length }) => length === 0 || UNSEEN.has(path.at(-1) ?? ''));
}

/** Explains why a source could not be scanned. */
export async function lossBehind(error: unknown, top: string, mounts: readonly string[]): Promise<SourceProblem> {
  const problem = problemOf(error);
  const lost = await unmounted(mounts);
  if (lost) return lost;
  if (problem.code === 'EMPTY' || problem.code === 'EXCLUDED') return emptied(top);
  if (problem.code === 'NOT_FOUND') return { code: 'SOURCE_GONE', message: `${top} is gone; ${HELD} until it is back` };
  return problem.code === 'NOT_READABLE' ? { ...problem, code: 'UNREADABLE' } : problem;
}

function emptied(top: string): SourceProblem {
  return { code: 'SOURCE_EMPTY', message: `${top} is empty; ${HELD} until it has data again` };
}

async function unmounted(mounts: readonly string[]): Promise<SourceProblem | undefined> {
  const mounted = await mountedAmong(mounts);
  const gone = mounts.find((path) => !mounted.includes(path));
  if (gone === undefined) return undefined;
  return { code: 'UNMOUNTED', message: `${gone} is no longer mounted; ${HELD} until it is back. ${ON_PURPOSE}` };
}
