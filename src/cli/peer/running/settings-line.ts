import type { Settings } from '../../../sharing/base/settings.ts';
import { formatBytes } from '../../terminal/table.ts';

const TIME_UNITS = [
  ['d', 86_400],
  ['h', 3_600],
  ['m', 60],
  ['s', 1],
] as const;

/** Names the port and the limits, so that none from an earlier start surprises the user. Returns no line for the defaults. */
export function settingsLines({ port, uploadRate, downloadRate, seedRatio, seedSeconds }: Partial<Settings>): string[] {
  const parts: string[] = [];
  if (port) parts.push(`port ${port}`);
  if (uploadRate) parts.push(`upload limit ${formatBytes(uploadRate)}/s`);
  if (downloadRate) parts.push(`download limit ${formatBytes(downloadRate)}/s`);
  if (seedRatio) parts.push(`seed ratio ${seedRatio}`);
  if (seedSeconds) parts.push(`seed time ${asTyped(seedSeconds)}`);
  return parts.length === 0 ? [] : [`Settings:           ${parts.join(', ')}`];
}

function asTyped(seconds: number): string {
  const [unit, length] = TIME_UNITS.find(([, each]) => seconds % each === 0) ?? ['s', 1];
  return `${seconds / length}${unit}`;
}
