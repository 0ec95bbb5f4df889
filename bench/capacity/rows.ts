import type { Report } from '../runner/report.ts';
import { format } from '../table.ts';

export type Row = readonly [text: string, value: number, digits?: number];

export function printRows(step: string, report: Report, rows: readonly Row[]): void {
  report.table(rows.map(([text, value, digits = 0]) => [`${step}: ${text}`, format(value, digits)]));
}
