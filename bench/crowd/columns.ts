import { median } from '../median.ts';
import { namesOf } from '../runner/options.ts';
import type { Job, Round } from './job.ts';
import type { SystemName } from './systems.ts';
import type { Figures } from './trial.ts';

interface Definition {
  readonly digits: number;
  of(own: Figures, round: Round): number;
  /** By default, every table has the column. */
  appliesTo?(job: Job): boolean;
}

export const COLUMNS = {
  seconds: { digits: 2, of: (own) => own.seconds },
  'last file': { digits: 2, of: (own) => own.lastSeconds },
  'x libtorrent': { digits: 2, of: against('libtorrent', 'seconds') },
  'x curl': { digits: 2, of: against('curl', 'seconds') },
  'x rsync': { digits: 2, of: against('rsync', 'seconds') },
  'CPU ms': { digits: 0, of: (own) => own.processorMs },
  MiB: { digits: 0, of: (own) => own.memoryMib },
  packets: { digits: 0, of: (own) => own.packets },
  copies: { digits: 2, of: (own) => own.copies },
  'on air': { digits: 2, of: (own) => own.airCopies, appliesTo: hasWifi },
  'air x curl': { digits: 2, of: against('curl', 'airCopies'), appliesTo: hasWifi },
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

function against(rival: SystemName, field: keyof Figures): Definition['of'] {
  return (own, round) => own[field] / (round[rival]?.[field] ?? Number.NaN);
}

function hasWifi({ layout }: Job): boolean {
  return layout.wifi !== undefined;
}
