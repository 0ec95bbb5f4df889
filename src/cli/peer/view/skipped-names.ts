import { shownPath } from '../../terminal/output.ts';
import type { TransferView } from './transfer-view.ts';

const MAX_SKIPPED_SHOWN = 3;

/** Names the files below a path that are left out of its torrent, if there are any. */
export function tellSkipped(path: string, skipped: readonly string[], view: TransferView): void {
  if (skipped.length === 0) return;
  view.say([], { event: 'skipped', path, names: skipped });
  const shown = skipped.slice(0, MAX_SKIPPED_SHOWN).map(shownPath);
  const more = skipped.length - shown.length;
  const names = `${shown.join(', ')}${more > 0 ? ` and ${more} more` : ''}`;
  view.warn(
    `not shared from ${shownPath(path)}: ${names}; rename them, because a torrent cannot contain names that are not UTF-8 or have backslashes`,
  );
}
