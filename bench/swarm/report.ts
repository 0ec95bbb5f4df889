import { noiseLines } from '../cpu-use.ts';
import { type Machine, machineLine } from '../machine.ts';
import { median } from '../median.ts';
import { aligned, format } from '../table.ts';
import { type Verdict, verdictLines, verdictOf } from '../target.ts';
import { swarmkeeper } from '../transfer/swarmkeeper.ts';

export interface SystemOutcome {
  readonly system: string;
  /** For each machine with the full bandwidth: the time until it had the file, relative to the bound. */
  readonly times: readonly number[];
  /** Bytes that the seeder sent, relative to the file with the headers of its frames. */
  readonly seederCopies: number;
}

export interface Results {
  readonly machine: Machine;
  /** Machines that fetched the file, and how many of them had a slow link. */
  readonly fetching: number;
  readonly slow: number;
  readonly mib: number;
  readonly mbits: number;
  readonly spread: number;
  readonly boundS: number;
  readonly outcomes: readonly SystemOutcome[];
  /** Share of a core that other programs used. */
  readonly others: number;
}

/** Times relative to the bound that the last machine may need: if all start together, and if they do not. */
const TOGETHER = 1.15;
const SPREAD = 1.25;
const COPIES = 1.15;
/** The limits of the last machine with `share --to` and `send`. */
const OFFERED: Record<string, number> = { 'swarmkeeper-share': TOGETHER, 'swarmkeeper-send': 1.2 };

export function asText(results: Results): string {
  const { machine, fetching, slow, mib, mbits, spread, boundS, outcomes, others } = results;
  const rows = outcomes.map(({ system, times, seederCopies }) => [
    system,
    ...[median(times), Math.max(...times), seederCopies].map((value) => format(value, 2)),
  ]);
  const slowOnes = slow > 0 ? `, ${slow} of them with a tenth of it` : '';
  return [
    machineLine(machine),
    `${fetching} machines, ${mib} MiB, ${mbits} Mbit/s${slowOnes}; nobody can have the file before ${format(boundS, 1)} s`,
    '',
    ...aligned([['', 'median / bound', 'last / bound', 'copies sent'], ...rows], 1),
    '',
    ...verdictLines(judge(outcomes, spread)),
    ...noiseLines(others),
  ].join('\n');
}

function judge(outcomes: readonly SystemOutcome[], spread: number): Verdict[] {
  const lastOf = ({ times }: SystemOutcome) => Math.max(...times);
  const sent = outcomes
    .filter(({ system }) => system in OFFERED)
    .map((each) =>
      verdictOf(
        { text: `${each.system}: last machine / bound`, bound: OFFERED[each.system], atLeast: false },
        lastOf(each),
      ),
    );
  const ours = outcomes.find(({ system }) => system === swarmkeeper.name);
  if (!ours) return sent;
  const rivals = outcomes.filter(({ system }) => !system.startsWith(swarmkeeper.name));
  return [
    verdictOf({ text: 'last machine / bound', bound: spread > 0 ? SPREAD : TOGETHER, atLeast: false }, lastOf(ours)),
    ...sent,
    // Machines that start later need data for longer.
    ...(spread > 0
      ? []
      : [verdictOf({ text: 'copies that the seeder sent', bound: COPIES, atLeast: false }, ours.seederCopies)]),
    ...rivals.map((rival) =>
      verdictOf(
        { text: `last machine: ours / ${rival.system}`, bound: 1, atLeast: false },
        lastOf(ours) / lastOf(rival),
      ),
    ),
  ];
}
