import type { Report } from '../runner/report.ts';
import { format } from '../table.ts';
import { COLUMNS, type Column, columnsOf, figure } from './columns.ts';
import { type Job, systemsOf } from './job.ts';
import { describeLinks } from './networks.ts';
import { isOurs, type SystemName } from './systems.ts';
import { targetsOf } from './targets.ts';

/** Prints a table with the medians of the rounds. */
export function reportJob(report: Report, job: Job): void {
  const columns = columnsOf(job);
  const cell = (system: SystemName, column: Column): string => {
    const value = figure(job, system, column);
    return Number.isFinite(value) ? format(value, COLUMNS[column].digits) : '-';
  };
  const rows = systemsOf(job).map((system) => [system, ...columns.map((column) => cell(system, column))]);
  const title = titleOf(job);
  report.paragraph([`${title} at ${describeLinks(job.layout)}; rounds: ${job.rounds.length}`]);
  report.table([['', ...columns], ...rows]);
  for (const target of targetsOf(job)) {
    for (const verb of systemsOf(job).filter(isOurs)) {
      const text = `${title}, ${verb}: ${describeColumn(job, target.column)}`;
      report.atMost(text, target[verb], figure(job, verb, target.column));
    }
  }
}

function titleOf(job: Job): string {
  const { machines, network } = job;
  const title = `${describePayload(job)} to ${machines} ${machines === 1 ? 'machine' : 'machines'}`;
  return network === 'wired' ? title : `${title} (${network})`;
}

function describePayload({ kib, source }: Job): string {
  if (source) return `${source.path} (${format(kib / 1024, 1)} MiB)`;
  return kib % 1024 === 0 ? `${kib / 1024} MiB` : `${kib} KiB`;
}

/** A verdict against the best rival names the rivals, because `--systems` may have left out a better one. */
function describeColumn(job: Job, column: Column): string {
  if (column !== 'x best') return column;
  const rivals = systemsOf(job).filter((name) => !isOurs(name));
  return `${column} of ${rivals.join(', ')}`;
}
