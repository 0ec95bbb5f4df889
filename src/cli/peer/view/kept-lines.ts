import type { KeptFile } from '../../../peer/control/peer-control.ts';
import { shownPath } from '../../terminal/output.ts';

/** Says where an update has put a file of the user: as a line, and as an event for programs. */
export function keptNews(kept: KeptFile): { readonly line: string; readonly event: object } {
  const [path, keptAs] = [shownPath(kept.path), shownPath(kept.keptAs)];
  const what = kept.why === 'edited' ? `Your edited ${path}` : `The new version needs the name ${path}, so yours`;
  return { line: `${what} is kept as ${keptAs}`, event: { event: 'kept', ...kept } };
}
