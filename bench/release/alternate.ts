import { median } from '../median.ts';
import type { Figure } from './jobs.ts';

export type Side = 'before' | 'now';

/**
 * Lets the versions take turns at single runs of a job, and returns the medians of each. The speed of a machine changes
 * from second to second, so a whole series of one version would measure that instead.
 * @param round decides which version begins
 */
export async function alternate(
  runs: number,
  round: number,
  runOnce: (side: Side) => Promise<Figure[]>,
): Promise<Record<Side, Figure[]>> {
  const results: Record<Side, Figure[][]> = { before: [], now: [] };
  for (let run = 0; run < runs; run++) {
    const sides: Side[] = (round + run) % 2 === 0 ? ['before', 'now'] : ['now', 'before'];
    for (const side of sides) results[side].push(await runOnce(side));
  }
  return { before: medians(results.before), now: medians(results.now) };
}

function medians(runs: readonly Figure[][]): Figure[] {
  return runs[0].map((figure, index) => ({ ...figure, value: median(runs.map((run) => run[index].value)) }));
}
