import { median } from '../median.ts';
import type { Report } from '../runner/report.ts';
import { format } from '../table.ts';
import { isOurs, type SystemName } from './systems.ts';
import type { Figures } from './trial.ts';

export interface Measured extends Figures {
  /** The CPU time of a receiver that gets such a file alone, or NaN. */
  readonly aloneMs: number;
}

export type Round = Partial<Record<SystemName, Measured>>;

export interface Job {
  readonly machines: number;
  readonly kib: number;
  readonly mbits: number;
  readonly rounds: readonly Round[];
}

const against = (rival: SystemName) => (own: Measured, round: Round) =>
  own.seconds / (round[rival]?.seconds ?? Number.NaN);

const COLUMNS = {
  seconds: { digits: 2, of: (own) => own.seconds },
  'last file': { digits: 2, of: (own) => own.lastSeconds },
  'x libtorrent': { digits: 2, of: against('libtorrent') },
  'x curl': { digits: 2, of: against('curl') },
  'CPU ms': { digits: 0, of: (own) => own.processorMs },
  'x alone': { digits: 2, of: (own) => own.processorMs / own.aloneMs },
  MiB: { digits: 0, of: (own) => own.memoryMib },
  packets: { digits: 0, of: (own) => own.packets },
  copies: { digits: 2, of: (own) => own.copies },
} satisfies Record<string, { digits: number; of: (own: Measured, round: Round) => number }>;
type Column = keyof typeof COLUMNS;

const TARGET_MBITS = 1_000;
/** The most that each verb may need. */
const TARGETS: readonly { machines: number; kib: number; column: Column; share: number; send: number }[] = [
  { machines: 1, kib: 100, column: 'seconds', share: 1.5, send: 1.5 },
  { machines: 4, kib: 100, column: 'packets', share: 400, send: 400 },
  { machines: 16, kib: 100, column: 'packets', share: 400, send: 400 },
  { machines: 48, kib: 100, column: 'packets', share: 600, send: 600 },
  { machines: 16, kib: 16 * 1024, column: 'x alone', share: 1.5, send: 1.5 },
  { machines: 16, kib: 16 * 1024, column: 'x libtorrent', share: 1.5, send: 1.5 },
  { machines: 16, kib: 256 * 1024, column: 'x libtorrent', share: 0.9, send: 1.2 },
];

/** Prints a table with the medians of the rounds. */
export function reportJob(report: Report, job: Job): void {
  const { machines, kib, mbits, rounds } = job;
  const columns = Object.keys(COLUMNS) as Column[];
  const cell = (system: SystemName, column: Column) => {
    const value = figure(job, system, column);
    return Number.isFinite(value) ? format(value, COLUMNS[column].digits) : '-';
  };
  const rows = systemsOf(job).map((system) => [system, ...columns.map((column) => cell(system, column))]);
  const size = kib % 1024 === 0 ? `${kib / 1024} MiB` : `${kib} KiB`;
  const title = `${size} to ${machines} ${machines === 1 ? 'machine' : 'machines'}`;
  report.paragraph([`${title} at ${mbits} Mbit/s; rounds: ${rounds.length}`]);
  report.table([['', ...columns], ...rows]);
  if (mbits !== TARGET_MBITS) return;
  for (const target of TARGETS.filter((each) => each.machines === machines && each.kib === kib)) {
    for (const verb of systemsOf(job).filter(isOurs)) {
      report.atMost(`${title}, ${verb}: ${target.column}`, target[verb], figure(job, verb, target.column));
    }
  }
}

function figure({ rounds }: Job, system: SystemName, column: Column): number {
  return median(rounds.map((round) => COLUMNS[column].of(round[system]!, round)));
}

function systemsOf({ rounds }: Job): SystemName[] {
  return Object.keys(rounds[0]) as SystemName[];
}
