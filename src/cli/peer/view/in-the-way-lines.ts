import type { ContentStatus } from '../../../sharing/base/peer-control.ts';
import { shownPath } from '../../terminal/output.ts';

/** Lists the files that stop a download. A single one needs no list, because the reason names it. */
export function inTheWayLines({ filesInTheWay = [] }: ContentStatus): string[] {
  if (filesInTheWay.length < 2) return [];
  return ['these files of yours were left as they are:', ...filesInTheWay.map((path) => `  ${shownPath(path)}`)];
}

/** Returns the pronoun for the files that stop a download. */
export function itOrThem({ filesInTheWay = [] }: ContentStatus): string {
  return filesInTheWay.length > 1 ? 'them' : 'it';
}
