/** Prints the results as text and compares them with the project's targets. */
import type { Report } from '../runner/report.ts';
import { format } from '../table.ts';
import { type Distribution, distributionOf } from './distribution.ts';
import { FAULTS } from './faults.ts';
import { stepsLine } from './steps.ts';
import { sites, swarmkeeper } from './swarmkeeper.ts';
import type { Trial } from './trial.ts';

/** If a client sent a request later than this, the gap that it measured is too long. */
const NOISY_LATE_MS = 20;

export interface TrialOf extends Trial {
  system: string;
}

interface Row extends Distribution {
  system: string;
  fault: string;
  view: string;
}

function rowsOf(trials: readonly TrialOf[]): Row[] {
  const groups = new Map<string, { key: Pick<Row, 'system' | 'fault' | 'view'>; values: number[] }>();
  for (const { system, fault, gaps } of trials) {
    for (const { view, gapMs } of gaps) {
      const name = [fault, system, view].join();
      const group = groups.get(name) ?? { key: { system, fault, view }, values: [] };
      groups.set(name, group);
      group.values.push(gapMs);
    }
  }
  const order = Object.values(FAULTS).map(({ name }) => name as string);
  return [...groups.values()]
    .map(({ key, values }) => ({ ...key, ...distributionOf(values) }))
    .sort((a, b) => order.indexOf(a.fault) - order.indexOf(b.fault));
}

/** The longest gap in milliseconds. The worse of our two views counts. */
const TARGETS = [
  { system: swarmkeeper, fault: FAULTS.kill, figure: 'median', bound: 150 },
  { system: swarmkeeper, fault: FAULTS.kill, figure: 'p99', bound: 500 },
  { system: sites, fault: FAULTS.kill, figure: 'median', bound: 300 },
  { system: swarmkeeper, fault: FAULTS.stop, figure: 'median', bound: 500 },
  { system: swarmkeeper, fault: FAULTS.stop, figure: 'p99', bound: 1000 },
  { system: swarmkeeper, fault: FAULTS.terminate, figure: 'median', bound: 30 },
  { system: swarmkeeper, fault: FAULTS['step-down'], figure: 'median', bound: 30 },
] as const;

export function reportTrials(report: Report, trials: readonly TrialOf[]): void {
  const rows = rowsOf(trials);
  const cells = rows.map((row) => [
    row.fault,
    row.system,
    row.view,
    `${row.count}`,
    ...[row.median, row.p90, row.p99, row.max].map((value) => format(value, 0)),
    compared(row, rows),
  ]);
  report.results({ trials, rows });
  report.table([['fault', 'system', 'asked', 'faults', 'median ms', 'p90', 'p99', 'max', 'x ours'], ...cells], 3);
  report.paragraph(stepsLines(trials));
  judge(report, rows);
  reportLateClients(report, trials);
  for (const { system, fault, gaps } of trials) {
    for (const { view, repeated } of gaps) {
      if (repeated > 0) report.wrong(`${system}, ${fault}, ${view}: ${repeated} requests were answered more than once`);
    }
  }
}

function judge(report: Report, rows: readonly Row[]): void {
  for (const { system, fault, figure, bound } of TARGETS) {
    const gaps = rows.filter((row) => row.system === system.name && row.fault === fault.name).map((row) => row[figure]);
    const where = system === swarmkeeper ? '' : `${system.name}: `;
    if (gaps.length > 0) report.atMost(`${where}${fault.name}, ${figure}, ms`, bound, Math.max(...gaps));
  }
}

/** Returns one line for each fault and system, with the steps of the new master's election. */
function stepsLines(trials: readonly TrialOf[]): string[] {
  const told = trials.filter(({ steps }) => steps !== undefined);
  return [...Map.groupBy(told, ({ fault, system }) => `${fault}, ${system}`)].map(
    ([name, those]) => `${name}: the new master ${stepsLine(those.map(({ steps }) => steps!))}`,
  );
}

/** A gap includes any time for which the clients themselves were held up. */
function reportLateClients(report: Report, trials: readonly TrialOf[]): void {
  const late = trials.filter(({ clientLateMs }) => clientLateMs > NOISY_LATE_MS);
  if (late.length === 0) return;
  const worstMs = format(Math.max(...late.map(({ clientLateMs }) => clientLateMs)), 0);
  report.noisy(`in ${late.length} of ${trials.length} faults the clients were late themselves, by up to ${worstMs} ms`);
}

/** The rival's median, divided by the greatest median of ours. */
function compared({ system, fault, median }: Row, rows: readonly Row[]): string {
  const ours = rows.filter((row) => row.system === swarmkeeper.name && row.fault === fault).map((row) => row.median);
  return system === swarmkeeper.name || ours.length === 0 ? '' : `${format(median / Math.max(...ours), 1)} x`;
}
