import { isMeasured, type Report } from '../runner/report.ts';
import { format } from '../table.ts';
import { LOADS, type LoadName } from './loads.ts';
import type { Cost, Usage } from './usage.ts';

export interface Result extends Cost {
  readonly load: LoadName;
  readonly system: string;
}

const SECONDS_PER_DAY = 86_400;
const KEEPS_UP_SHARE = 0.97;
const HEADER = [
  'load',
  'system',
  'peers',
  'changes/s',
  'window s',
  '% core',
  'master %',
  'µs/change',
  'KiB/change',
  'GB/day',
  'MiB',
  'median ms',
  'p99 ms',
];

/** Prints the figures of an average instance. */
export function reportCosts(report: Report, results: readonly Result[]): void {
  report.table([HEADER, ...results.map(rowOf)], 2);
  for (const result of results) {
    const { load, system, rate } = result;
    const wanted = LOADS[load].rate;
    if (rate < wanted * KEEPS_UP_SHARE)
      report.lines(`${load}, ${system}: did not keep up with ${wanted} changes per second`);
  }
}

/** Compares this checkout with the other systems, and with the project's targets. */
export function reportRatios(report: Report, results: readonly Result[]): void {
  const rows: string[][] = [];
  for (const ours of results.filter(({ system }) => system === 'swarmkeeper')) {
    for (const other of results.filter((result) => result.load === ours.load && result !== ours)) {
      const cpu = ratioOf(ours, other, 'coreShare');
      const bytes = ratioOf(ours, other, 'bytesPerSecond');
      rows.push([ours.load, other.system, cell(cpu, 2), cell(bytes, 2)]);
      if (other.system !== 'etcd') continue;
      if (ours.load === 'idle') report.atMost('idle, CPU time, x etcd', 2, cpu);
      if (ours.load !== 'medium') continue;
      report.atMost('medium, CPU time per change, x etcd', 1, cpu);
      report.atMost('medium, bytes per change, x etcd', 1.5, bytes);
    }
  }
  if (rows.length > 0) report.table([['load', 'swarmkeeper divided by', 'CPU time', 'bytes written'], ...rows], 2);
}

function rowOf(result: Result): string[] {
  const { load, system, rate, instances, latency } = result;
  const coreShare = meanOf(result, 'coreShare');
  const bytesPerSecond = meanOf(result, 'bytesPerSecond');
  return [
    load,
    system,
    system === 'etcd' ? '-' : cell(LOADS[load].peers, 0),
    cell(rate, 0),
    cell(meanOf(result, 'seconds'), 0),
    cell(coreShare * 100, 1),
    cell(instances[0].coreShare * 100, 1),
    cell((coreShare * 1e6) / rate, 0),
    cell(bytesPerSecond / 1024 / rate, 2),
    cell((bytesPerSecond * SECONDS_PER_DAY) / 1e9, 1),
    cell(Math.max(...instances.map(({ memoryMib }) => memoryMib)), 0),
    cell(latency?.medianMs, 1),
    cell(latency?.p99Ms, 1),
  ];
}

type Figure = keyof Usage;

/** Per change, since the rates can differ. Idle clusters are compared per second. */
function ratioOf(ours: Cost, other: Cost, figure: Figure): number {
  const perChange = (cost: Cost) => meanOf(cost, figure) / (cost.rate || 1);
  return perChange(ours) / perChange(other);
}

function meanOf({ instances }: Cost, figure: Figure): number {
  return instances.reduce((sum, usage) => sum + usage[figure], 0) / instances.length;
}

function cell(value: number | undefined, digits: number): string {
  return isMeasured(value) && Number.isFinite(value) ? format(value, digits) : '-';
}
