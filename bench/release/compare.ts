import { median } from '../median.ts';
import { format } from '../table.ts';
import type { Paired } from './alternate.ts';

/** The same figures of both versions, and the processor time of `node -e 0` in that round. */
export interface Round extends Paired {
  readonly nodeMs: number;
}

const ALLOWED_RATIO = 1.1;

/** Returns a table of the medians, and a line for each figure that has grown by more than a tenth. */
export function compare(rounds: readonly Round[], release: string): { rows: string[][]; grown: string[] } {
  const rows = [['', '', release, 'now', 'ratio', 'of the rounds', `${release} / Node`, 'now / Node']];
  const grown: string[] = [];
  for (const [index, { name, unit, isStart }] of rounds[0].now.entries()) {
    const ratios = rounds.map((round) => round.ratios[index]);
    const ratio = median(ratios);
    const bothSides = (divisor: (round: Round) => number) =>
      (['before', 'now'] as const).map((side) =>
        format(median(rounds.map((round) => round[side][index].value / divisor(round))), 1),
      );
    const range = `${format(Math.min(...ratios), 2)} to ${format(Math.max(...ratios), 2)}`;
    const ofNode = isStart ? bothSides(({ nodeMs }) => nodeMs) : ['', ''];
    rows.push([name, unit, ...bothSides(() => 1), format(ratio, 2), range, ...ofNode]);
    const what = unit === 'MiB' ? 'memory' : 'processor time';
    if (ratio > ALLOWED_RATIO) grown.push(`${name}: ${format((ratio - 1) * 100, 0)} % more ${what}`);
  }
  return { rows, grown };
}
