import { median } from '../median.ts';
import type { Report } from '../runner/report.ts';
import { format } from '../table.ts';
import { swarmkeeper } from '../transfer/swarmkeeper.ts';

export interface SystemOutcome {
  readonly system: string;
  /** For each machine with the full bandwidth: the time until it had the file, relative to the bound. */
  readonly times: readonly number[];
  /** Bytes that the seeder sent, relative to the file with the headers of its frames. */
  readonly seederCopies: number;
}

export interface Results {
  /** Machines that fetched the file, and how many of them had a slow link. */
  readonly fetching: number;
  readonly slow: number;
  readonly mib: number;
  readonly mbits: number;
  readonly spread: number;
  readonly boundS: number;
  readonly outcomes: readonly SystemOutcome[];
}

/** Times relative to the bound that the last machine may need: if all start together, and if they do not. */
const TOGETHER = 1.15;
const SPREAD = 1.25;
const COPIES = 1.15;
/** The limits of the last machine with `share --to` and `send`. */
const OFFERED: Record<string, number> = { 'swarmkeeper-share': TOGETHER, 'swarmkeeper-send': 1.2 };

export function reportOutcomes(report: Report, results: Results): void {
  const { fetching, slow, mib, mbits, spread, boundS, outcomes } = results;
  const rows = outcomes.map(({ system, times, seederCopies }) => [
    system,
    ...[median(times), Math.max(...times), seederCopies].map((value) => format(value, 2)),
  ]);
  const slowOnes = slow > 0 ? `, ${slow} of them with a tenth of it` : '';
  report.results(results);
  report.lines(
    `${fetching} machines, ${mib} MiB, ${mbits} Mbit/s${slowOnes}; nobody can have the file before ${format(boundS, 1)} s`,
  );
  report.table([['', 'median / bound', 'last / bound', 'copies sent'], ...rows]);
  judge(report, outcomes, spread);
}

function judge(report: Report, outcomes: readonly SystemOutcome[], spread: number): void {
  const lastOf = ({ times }: SystemOutcome) => Math.max(...times);
  for (const each of outcomes.filter(({ system }) => system in OFFERED)) {
    report.atMost(`${each.system}: last machine / bound`, OFFERED[each.system], lastOf(each));
  }
  const ours = outcomes.find(({ system }) => system === swarmkeeper.name);
  if (!ours) return;
  report.atMost('last machine / bound', spread > 0 ? SPREAD : TOGETHER, lastOf(ours));
  // Machines that start later need data for longer.
  if (spread === 0) report.atMost('copies that the seeder sent', COPIES, ours.seederCopies);
  for (const rival of outcomes.filter(({ system }) => !system.startsWith(swarmkeeper.name))) {
    report.atMost(`last machine: ours / ${rival.system}`, 1, lastOf(ours) / lastOf(rival));
  }
}
