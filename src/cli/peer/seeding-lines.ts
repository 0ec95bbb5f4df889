// The seeding limits of one item, as commands take and show them.

import { pathOf } from '../../sharing/base/listed-entries.ts';
import type { ContentStatus, SeedingLimits } from '../../sharing/base/peer-control.ts';
import { isTyped } from '../options/configuration.ts';
import { shownPath } from '../terminal/output.ts';
import { formatBytes } from '../terminal/table.ts';
import type { TransferView } from './view/transfer-view.ts';

const UNITS = [
  ['d', 86_400],
  ['h', 3_600],
  ['m', 60],
] as const;

/** Returns undefined unless one of the options is given. */
export function limitsOf(options: {
  readonly seedRatio?: number | undefined;
  readonly seedTime?: number | undefined;
}): SeedingLimits | undefined {
  const { seedRatio: ratio, seedTime: seconds } = options;
  return ratio === undefined && seconds === undefined ? undefined : { ratio, seconds };
}

export function hasTypedLimits(): boolean {
  return isTyped('--seed-ratio') || isTyped('--seed-time');
}

export function shownSeedingTime({ totals }: ContentStatus): string {
  const seconds = totals?.seedingSeconds ?? 0;
  const [unit, size] = UNITS.find(([, size]) => seconds >= size) ?? ['s', 1];
  return `${Math.floor(seconds / size)}${unit}`;
}

export function tellSeeded(content: ContentStatus, view: TransferView): void {
  const { id, sha1, name, totals } = content;
  const path = pathOf(content);
  const amounts = `${formatBytes(totals?.uploaded ?? 0)} uploaded in ${shownSeedingTime(content)}`;
  view.say([`${shownPath(path)}  finished seeding: ${amounts}`], { event: 'seeded', id, sha1, name, path, ...totals });
}
