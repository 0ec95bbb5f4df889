import type { SharedContent } from '../../../sharing/base/peer-control.ts';
import { firstPaths, groupLeftOut } from '../../../sharing/items/share/left-out.ts';
import { shownPath } from '../../terminal/output.ts';
import type { TransferView } from './transfer-view.ts';

/** Names what is left out of a shared folder, if anything is: a line for each reason, and every path for programs. */
export function tellLeftOut(
  path: string,
  { skipped, leftOut }: Pick<SharedContent, 'skipped' | 'leftOut'>,
  view: Pick<TransferView, 'say' | 'hint' | 'warn'>,
): void {
  if (skipped.length > 0) view.say([], { event: 'skipped', path, names: skipped });
  if (leftOut.length > 0) view.say([], { event: 'left-out', path, entries: leftOut });
  for (const { reason, why, count, paths } of groupLeftOut(leftOut)) {
    const line = `shared from ${shownPath(path)}: ${firstPaths(paths, count)}; ${why}`;
    if (reason === 'excluded' || reason === 'ignored') view.hint(`Not ${line}`);
    else view.warn(`not ${line}`);
  }
}
