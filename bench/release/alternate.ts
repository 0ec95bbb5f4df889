import { median } from '../median.ts';
import type { Figure } from './jobs.ts';

export type Side = 'before' | 'now';

/** One figure of both versions. Each has its median. */
export interface Compared extends Omit<Figure, 'value'>, Record<Side, number> {
  /** now / before, for each pair of runs that directly followed each other. */
  readonly ratios: readonly number[];
}

const ALLOWED_RATIO = 1.1;
/** Single pairs differ by more than a tenth. The median of so many hardly ever does by chance. */
const PAIRS_FOR_ALARM = 25;

export function hasGrown({ ratios }: Compared): boolean {
  return median(ratios) > ALLOWED_RATIO;
}

/**
 * Lets the versions take turns at single runs of a job. The speed of a machine changes from second to second, so a
 * whole series of one version would measure that instead. While a figure seems to have grown, more pairs follow.
 * @param onRepeat is called with each such figure before the next pair
 */
export async function alternate(
  leastPairs: number,
  runOnce: (side: Side) => Promise<Figure[]>,
  onRepeat?: (figure: Compared) => void,
): Promise<Compared[]> {
  const runs: Record<Side, Figure[][]> = { before: [], now: [] };
  for (let pairs = 1; ; pairs++) {
    const sides: Side[] = pairs % 2 === 1 ? ['before', 'now'] : ['now', 'before'];
    for (const side of sides) runs[side].push(await runOnce(side));
    if (pairs < leastPairs) continue;
    const figures = compared(runs);
    const grown = figures.filter(hasGrown);
    if (pairs >= PAIRS_FOR_ALARM || grown.length === 0) return figures;
    for (const figure of grown) onRepeat?.(figure);
  }
}

function compared(runs: Readonly<Record<Side, Figure[][]>>): Compared[] {
  return runs.now[0].map(({ value: _, ...figure }, index) => {
    const [before, now] = [runs.before, runs.now].map((side) => side.map((run) => run[index].value));
    const ratios = now.map((value, pair) => value / before[pair]);
    return { ...figure, before: median(before), now: median(now), ratios };
  });
}
