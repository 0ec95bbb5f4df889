// The one rule for what a scan leaves out: an entry is either excluded or missing. A missing one makes every copy
// incomplete, and receivers keep their earlier copies of it.

import { fileIn } from './found-files.ts';
import type { Source } from './source.ts';

/** The user has asked for these, or expects them. */
const EXCLUDED: ReadonlySet<string> = new Set([
  'excluded',
  'excluded-before',
  'ignored',
  'own-data',
  'secret',
  'received',
  'outside-link',
  'temporary',
]);

/** A preview shows these without a tick. */
const UNTICKED: ReadonlySet<string> = new Set(['excluded', 'excluded-before', 'secret', 'received']);

export function isExcludedByUser({ reason }: { readonly reason: string }): boolean {
  return reason === 'excluded' || reason === 'excluded-before';
}

export function canBeIncluded({ reason }: { readonly reason: string }): boolean {
  return UNTICKED.has(reason);
}

export function isMissing({ reason }: { readonly reason: string }): boolean {
  return !EXCLUDED.has(reason);
}

/** Returns the paths for `ContentInfo.withheld`. A busy file is not among them if the source has its last quiet state. */
export function withheldFrom({ leftOut, files }: Pick<Source, 'leftOut' | 'files'>): string[] {
  const absent = leftOut.filter((each) => isMissing(each) && !(each.reason === 'busy' && fileIn(files, each.path)));
  return absent.map(({ path }) => path);
}
