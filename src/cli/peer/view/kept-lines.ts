import { dirname } from 'node:path';
import type { KeptFile } from '../../../sharing/base/peer-control.ts';
import { shownPath } from '../../terminal/output.ts';

/** Says where an update has put a file of the user: as a line, and as an event for programs. */
export function keptReport(kept: KeptFile): { readonly line: string; readonly event: object } {
  const [path, keptAs] = [shownPath(kept.path), shownPath(kept.keptAs)];
  // With `--atomic`, all files of the user move to another folder.
  const isInTheWay = dirname(kept.path) === dirname(kept.keptAs);
  const added = isInTheWay ? `The new version needs the name ${path}, so yours` : `Your ${path}`;
  const what = kept.why === 'edited' ? `Your edited ${path}` : added;
  return { line: `${what} is kept as ${keptAs}`, event: { event: 'kept', ...kept } };
}
