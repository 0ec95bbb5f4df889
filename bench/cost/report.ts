import { naturalRate } from '../clients/natural-rate.ts';
import { MIB } from '../memory-use.ts';
import type { Report } from '../runner/report.ts';
import { format } from '../table.ts';
import { SIZES, type SizeName } from './sizes.ts';
import type { Cost } from './trial.ts';

export interface Result extends Cost {
  readonly size: SizeName;
  readonly system: string;
}

const LEAST_BATCH_SHARE = 0.9;

const COLUMNS: Readonly<Record<string, (result: Result) => string>> = {
  size: ({ size }) => size,
  system: ({ system }) => system,
  peers: ({ size }) => format(SIZES[size].peers, 0),
  'announces/s': ({ size }) => format(naturalRate(SIZES[size].peers), 0),
  '% core': ({ coreShare }) => format(100 * coreShare, 1),
  'tables %': ({ tablesCoreShare }) => format(100 * tablesCoreShare, 2),
  'steady MiB': ({ steadyBytes }) => format(steadyBytes / MIB, 0),
  'peak MiB': ({ peakBytes }) => format(peakBytes / MIB, 0),
  'GB/day': ({ bytesPerDay }) => format(bytesPerDay / 1e9, 2),
  'renewals logged': ({ loggedShare }) => `${format(100 * loggedShare, 0)} %`,
  'batches/s fast; real': ({ batchRates }) => `${format(batchRates.fast, 1)}; ${format(batchRates.real, 1)}`,
  'change ms': ({ medianChangeMs }) => format(medianChangeMs, 1),
};

/** Prints the figures, and judges those of this checkout. A trial with problems gets no verdict. */
export function reportCosts(report: Report, results: readonly Result[]): void {
  const rows = results.map((result) => Object.values(COLUMNS).map((cellOf) => cellOf(result)));
  report.table([Object.keys(COLUMNS), ...rows], 2);
  for (const { size, system, batchRates } of results) {
    // A small tracker has too few batches in the short window for a comparison.
    if (size === 'small' || batchRates.fast >= LEAST_BATCH_SHARE * batchRates.real) continue;
    report.noisy(`${size}, ${system}: the fast clock merged syncs, so GB/day is too low; lower --speed`);
  }
  const ours = results.filter(({ system, problems }) => system === 'swarmkeeper' && problems.length === 0);
  const bytesOf = (size: SizeName): number => ours.find((result) => result.size === size)?.bytesPerDay ?? Number.NaN;
  report.atMost('200,000 peers, GB per day', 9, bytesOf('medium') / 1e9);
  report.atMost('ten times the peers, bytes per day / those of 200,000', 10, bytesOf('large') / bytesOf('medium'));
}
