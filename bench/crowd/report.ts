import { MIB } from '../memory-use.ts';
import type { Report } from '../runner/report.ts';
import { format } from '../table.ts';
import { COLUMNS, type Column, columnsOf, figure } from './columns.ts';
import { type Job, systemsOf } from './job.ts';
import type { SystemName } from './systems.ts';

/** Prints a table with the medians of the rounds. */
export function reportJob(report: Report, job: Job): void {
  const columns = columnsOf(job);
  const cell = (system: SystemName, column: Column): string => {
    const value = figure(job, system, column);
    return Number.isFinite(value) ? format(value, COLUMNS[column].digits) : '-';
  };
  const rows = systemsOf(job).map((system) => [system, ...columns.map((column) => cell(system, column))]);
  report.paragraph([`${titleOf(job)}; rounds: ${job.rounds.length}`]);
  report.table([['', ...columns], ...rows]);
}

function titleOf({ bytes, source = 'random bytes', layout: { receivers, mbits, wifi } }: Job): string {
  const links = wifi ? `sharing ${wifi.mbits} Mbit/s of Wi-Fi` : `at ${mbits} Mbit/s`;
  return `${source} (${format(bytes / MIB, 1)} MiB); machines: ${receivers}, ${links}`;
}
