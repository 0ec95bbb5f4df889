import { median } from '../median.ts';
import { format } from '../table.ts';
import { type Compared, hasGrown } from './alternate.ts';

/**
 * Returns a table of the medians, and a line for each figure that has grown by more than a tenth.
 * @param nodeMs the CPU time of `node -e 0`
 */
export function compare(
  figures: readonly Compared[],
  release: string,
  nodeMs: number,
): { rows: string[][]; grown: string[] } {
  const header = ['', '', release, 'now', 'ratio', 'pairs', 'their range', `${release} / Node`, 'now / Node'];
  const rows = figures.map(({ name, unit, isStart, before, now, ratios }) => [
    name,
    unit,
    format(before, 1),
    format(now, 1),
    format(median(ratios), 2),
    String(ratios.length),
    `${format(Math.min(...ratios), 2)} to ${format(Math.max(...ratios), 2)}`,
    ...[before, now].map((ms) => (isStart ? format(ms / nodeMs, 1) : '')),
  ]);
  const grown = figures.filter(hasGrown).map(({ name, unit, ratios }) => {
    return `${name}: ${format((median(ratios) - 1) * 100, 0)} % more ${unit === 'MiB' ? 'memory' : 'CPU time'}`;
  });
  return { rows: [header, ...rows], grown };
}
