// Describes what the user has done to the files of an item. Pure, so that it can be tested.

import type { PeerContentView } from '../../../../src/api/peer/peer-schemas.ts';
import { formatPlural } from '../../formatting/numbers.ts';

export function hasEdits({ taken }: PeerContentView): boolean {
  return taken?.files.some(({ why }) => why === 'edited') ?? false;
}

/**
 * @param isCounted false for a single file
 * @param isShared the peer does not hash a changed original, so it may only have new times
 */
export function changesText(
  changes: { edited: number; missing: number },
  isCounted: boolean,
  isShared = false,
): string {
  const say = (count: number, what: string) =>
    count === 0 ? [] : [isCounted ? `${formatPlural(count, 'file')} ${what}` : what];
  return [
    ...say(changes.edited, isShared ? 'changed on the disk' : 'edited by you'),
    ...say(changes.missing, 'moved or deleted'),
  ].join(', ');
}

/** For the row of an item. Renamed edits matter most, because the user may be looking for them. */
export function editsText({ kept = [], taken }: PeerContentView): string | undefined {
  if (kept.length > 0) {
    const more = kept.length > 1 ? ` and ${kept.length - 1} more` : '';
    return `edits kept as ${lastName(kept.at(-1)!.keptAs)}${more}`;
  }
  if (!taken) return undefined;
  // The peer lists only the first files.
  if (taken.count > taken.files.length) return `${formatPlural(taken.count, 'file')} edited, moved or deleted`;
  const edited = taken.files.filter(({ why }) => why === 'edited').length;
  return changesText({ edited, missing: taken.count - edited }, true);
}

export function lastName(path: string): string {
  return path.split(/[/\\]/).at(-1)!;
}
