import { join } from 'node:path';
import type { KeptFile } from '../work-folders/kept-files.ts';
import type { HandOver } from './hand-over.ts';

/** What an update does, or has done, to its folder. The library declares this type too. */
export interface UpdateStatus {
  /** The sha1 of the version that is replaced. */
  readonly from: string;
  /** `updating`: the folder still has that version. `unchanged`: it had the new one already, and needed no repair. */
  readonly state: 'updating' | 'updated' | 'unchanged';
  /** What the user had edited or added where the new version needs the name. The paths are absolute. */
  readonly kept: KeptFile[];
  /**
   * Only after a repeated `send`: the visible folder that has the files that the update replaced or deleted, and their
   * number.
   */
  readonly replaced?: { readonly folder: string; readonly files: number } | undefined;
}

/** @param unreported an update of the same folder that an earlier run could not report */
export function statusAfter(
  folder: string,
  { from, kept, replaced, hasChanged }: HandOver,
  unreported?: UpdateStatus,
): UpdateStatus {
  const absolute = kept.map(({ path, keptAs, why }) => ({
    path: join(folder, path),
    keptAs: join(folder, keptAs),
    why,
  }));
  return {
    from: unreported?.from ?? from,
    state: hasChanged || unreported ? 'updated' : 'unchanged',
    kept: [...(unreported?.kept ?? []), ...absolute],
    ...((replaced ?? unreported?.replaced) && { replaced: replaced ?? unreported?.replaced }),
  };
}
