/** Turns the measurements of all sizes into one table, with the widest gap first. */
import { format } from '../table.ts';
import { SCALES, type Size } from './inputs.ts';
import type { Measured } from './measure.ts';

/** One job, in the sizes at which it was measured. */
export type Row = Partial<Record<Size, Measured>>;

/** A job may cost this much more per unit of input between usual and large than between small and usual. */
const TOLERANCE = 2;
/** A smaller difference between two times is noise. */
const NOISE_SHARE = 0.1;
const NOISE_MS = 5;

const SHOWN: readonly Size[] = ['small', 'large'];

export function sortedByGap(rows: readonly Row[]): Row[] {
  const widest = (row: Row) => Math.max(...Object.values(row).map(gapOf));
  return rows.toSorted((a, b) => widest(b) - widest(a));
}

/** Compares differences, because the start of a command would hide the growth of its work. */
export function growsFasterThanInput({ small, usual, large }: Row): boolean {
  if (!small || !usual || !large) return false;
  const firstStepMs = Math.max(usual.wallMs - small.wallMs, NOISE_SHARE * small.wallMs, NOISE_MS);
  const linearMs = (firstStepMs * (SCALES.large - SCALES.usual)) / (SCALES.usual - SCALES.small);
  return large.wallMs - usual.wallMs > TOLERANCE * linearMs;
}

/** Most jobs are cleared without a measurement at the usual size: they would not be flagged even if it were as fast as the small one. */
export function needsUsualSize(row: Row): boolean {
  if (!row.small || !row.large) return true;
  return growsFasterThanInput({ ...row, usual: row.small });
}

export function tableOf(rows: readonly Row[]): string[][] {
  const columns = SHOWN.flatMap((size) => [`${size}: ms`, 'CPU', 'rival', 'gap']);
  return [['through', 'job', 'rival', ...columns, 'usual: ms', 'growth', ''], ...rows.map(cellsOf)];
}

function cellsOf(row: Row): string[] {
  const [{ through, name, rival }] = Object.values(row);
  const { small, usual, large } = row;
  const figures = SHOWN.flatMap((size) => figuresOf(row[size]));
  const growth = small && large ? format(large.wallMs / small.wallMs, 1) : '';
  const flag = growsFasterThanInput(row) ? 'SUPERLINEAR' : '';
  return [through, name, rival, ...figures, msText(usual?.wallMs), growth, flag];
}

function figuresOf(measured: Measured | undefined): string[] {
  const times = [measured?.wallMs, measured?.cpuMs, measured?.rivalMs].map(msText);
  return [...times, measured ? format(gapOf(measured), 1) : ''];
}

function gapOf({ wallMs, rivalMs }: Measured): number {
  return wallMs / rivalMs;
}

function msText(ms: number | undefined): string {
  return ms === undefined ? '' : format(ms, 0);
}
