// Decides whether a source can be published although some of its files are busy. A new follower needs every published
// file, so only one that was never published may be left out. Any other one needs a copy of its last quiet state.

import { fileIn, withFiles } from '../../../peer/disk/tree/found-files.ts';
import type { FoundFile, Source } from '../../../peer/disk/tree/source.ts';
import { EVERYTHING } from '../change-events.ts';
import type { Period } from './pending-changes.ts';
import type { QuietCopies } from './quiet-copies.ts';
import { isEmpty } from './source-losses.ts';
import type { WatchPace } from './watch-pace.ts';

/** More busy files than this suggest a build or a parallel copy, which the watcher waits for. */
const MAX_BUSY = 10;
/** The events of one step of a program are this close together. */
const SAME_STEP_MS = 100;
/** A file that has grown by more than this is taken for a copy under way. */
const COPY_BYTES = 1024 * 1024;
/** A database and its journal are consistent only together. */
const JOURNAL = /-(?:wal|journal)$/;

export interface BusyFile {
  readonly path: string;
  /** When its changes began, on the monotonic clock. */
  readonly sinceMs: number;
  /** Whether it is the output of this process. */
  readonly isOutput: boolean;
}

export interface BusySetting {
  readonly nowMs: number;
  readonly pace: WatchPace;
  readonly copies: QuietCopies | undefined;
  /** The last version of this run. */
  readonly published: Source | undefined;
  /** True if the last version has this file, or if its files are unknown. */
  readonly mayBePublished: (path: string) => Promise<boolean>;
  /** The changes of the other files. */
  readonly others: Period | undefined;
}

/** The file that a version must wait for. With `isLasting`, the wait lasts as long as the file is busy. */
export interface BlockingFile {
  readonly path: string;
  readonly isLasting: boolean;
}

/**
 * Returns the source with the last quiet states of its busy files.
 * @throws the system's error if a copy cannot be made
 */
export async function aroundBusyFiles(
  source: Source,
  busy: readonly BusyFile[],
  setting: BusySetting,
): Promise<Source | BlockingFile> {
  if (busy.length === 0) return source;
  const early = busy.length > MAX_BUSY ? busy[0] : busy.find((file) => mayEndSoon(file, source, setting));
  if (early) return { path: early.path, isLasting: false };
  const changes = new Map<string, FoundFile | undefined>();
  const copies = new Map<string, string>();
  for (const { path, isOutput } of busy) {
    const isThere = fileIn(source.files, path) !== undefined;
    const isFolder = source.folders.some((folder) => folder.path.join('/') === path);
    if (path === EVERYTHING || isFolder || JOURNAL.test(path) || !setting.copies) return { path, isLasting: true };
    const wasThere = await setting.mayBePublished(path);
    // The file is between being deleted and being written again, or is a temporary one.
    if (!isThere && !wasThere) continue;
    const quiet = isThere ? await setting.copies.of(path) : 'lost';
    if (!isOutput && (quiet === 'lost' || (quiet === 'new' && wasThere))) return { path, isLasting: true };
    changes.set(path, typeof quiet === 'string' ? undefined : quiet);
    if (typeof quiet !== 'string') copies.set(`${source.name}/${path}`, quiet.copy);
  }
  const named = [...changes.keys()].map((path) => ({ path, reason: 'busy' as const }));
  const leftOut = [...source.leftOut, ...named].sort((a, b) => (a.path < b.path ? -1 : 1));
  const version = { ...source, files: withFiles(source.files, changes), leftOut, ...(copies.size > 0 && { copies }) };
  return isEmpty(version) ? { path: busy[0].path, isLasting: false } : version;
}

/** A file that became busy only after the others had changed may be the next one of a long copy. */
function mayEndSoon(
  { path, sinceMs, isOutput }: BusyFile,
  source: Source,
  { nowMs, pace, published, others }: BusySetting,
): boolean {
  if (isOutput) return false;
  const lastedMs = nowMs - sinceMs;
  if (!published || !others) return lastedMs < pace.busyMs;
  const grownBytes = (fileIn(source.files, path)?.length ?? 0) - (fileIn(published.files, path)?.length ?? 0);
  const isCopy = grownBytes > COPY_BYTES;
  if (others.lastMs <= sinceMs + SAME_STEP_MS) return lastedMs < pace.stillChangingMs || isCopy;
  // A later save must not cause half of a copy to be published.
  return lastedMs < pace.busyMs || (isCopy && others.firstMs < sinceMs - SAME_STEP_MS);
}
