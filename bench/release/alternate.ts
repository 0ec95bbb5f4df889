import { median } from '../median.ts';
import type { Figure } from './jobs.ts';

export type Side = 'before' | 'now';

/** The medians of the same figures for both versions. */
export interface Paired extends Record<Side, Figure[]> {
  /** For each figure: the median of now / before in runs that directly followed each other. */
  readonly ratios: number[];
}

/**
 * Lets the versions take turns at single runs of a job. The speed of a machine changes from second to second, so a
 * whole series of one version would measure that instead.
 * @param round decides which version begins
 */
export async function alternate(
  runs: number,
  round: number,
  runOnce: (side: Side) => Promise<Figure[]>,
): Promise<Paired> {
  const results: Record<Side, Figure[][]> = { before: [], now: [] };
  for (let run = 0; run < runs; run++) {
    const sides: Side[] = (round + run) % 2 === 0 ? ['before', 'now'] : ['now', 'before'];
    for (const side of sides) results[side].push(await runOnce(side));
  }
  const { before, now } = results;
  const ratioOf = (index: number) => median(now.map((figures, run) => figures[index].value / before[run][index].value));
  return { before: medians(before), now: medians(now), ratios: now[0].map((_, index) => ratioOf(index)) };
}

function medians(runs: readonly Figure[][]): Figure[] {
  return runs[0].map((figure, index) => ({ ...figure, value: median(runs.map((run) => run[index].value)) }));
}
