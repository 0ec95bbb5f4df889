import { median } from '../median.ts';
import { namesOf } from '../runner/options.ts';
import type { Job, Measured, Round } from './job.ts';
import { RIVALS, type SystemName } from './systems.ts';

interface Definition {
  readonly digits: number;
  of(own: Measured, round: Round): number;
  /** By default, every table has the column. */
  appliesTo?(job: Job): boolean;
}

export const COLUMNS = {
  seconds: { digits: 2, of: (own) => own.seconds },
  'last file': { digits: 2, of: (own) => own.lastSeconds },
  'x libtorrent': { digits: 2, of: against('libtorrent', 'seconds') },
  'x curl': { digits: 2, of: against('curl', 'seconds') },
  'x rsync': { digits: 2, of: against('rsync', 'seconds') },
  'x best': { digits: 2, of: againstBest, appliesTo: ({ source }) => source !== undefined },
  'CPU ms': { digits: 0, of: (own) => own.processorMs },
  'x alone': { digits: 2, of: (own) => own.processorMs / own.aloneMs },
  MiB: { digits: 0, of: (own) => own.memoryMib },
  packets: { digits: 0, of: (own) => own.packets },
  copies: { digits: 2, of: (own) => own.copies },
  'on air': { digits: 2, of: (own) => own.airCopies, appliesTo: hasWifi },
  'air x curl': { digits: 2, of: against('curl', 'airCopies'), appliesTo: hasWifi },
  'on cable': { digits: 2, of: (own) => own.cableCopies, appliesTo: hasCable },
} satisfies Record<string, Definition>;

export type Column = keyof typeof COLUMNS;

export function columnsOf(job: Job): Column[] {
  const definitions: Record<Column, Definition> = COLUMNS;
  return namesOf(definitions).filter((column) => definitions[column].appliesTo?.(job) ?? true);
}

/** Returns the median of the rounds, or NaN if it was not measured. */
export function figure({ rounds }: Job, system: SystemName, column: Column): number {
  return median(rounds.map((round) => COLUMNS[column].of(round[system]!, round)));
}

function against(rival: SystemName, field: keyof Measured): Definition['of'] {
  return (own, round) => own[field] / (round[rival]?.[field] ?? Number.NaN);
}

function againstBest(own: Measured, round: Round): number {
  const times = RIVALS.flatMap((rival) => round[rival]?.seconds ?? []);
  return times.length > 0 ? own.seconds / Math.min(...times) : Number.NaN;
}

function hasWifi({ layout }: Job): boolean {
  return layout.wifi !== undefined;
}

function hasCable({ layout }: Job): boolean {
  return layout.secondSwitch !== undefined;
}
