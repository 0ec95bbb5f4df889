/** Compares the CPU time per request, at a fixed rate and at saturation. */
import type { Tally } from '../clients/clients.ts';
import { median } from '../median.ts';
import type { Report } from '../runner/report.ts';
import { format } from '../table.ts';
import { intervalFor, type PacedLoad, paceOf } from './pace.ts';
import { type Entrant, labelOf, type Measurement, Trial } from './trial.ts';

export type CpuLoad = 'saturated' | 'paced';

export interface CpuOptions extends PacedLoad {
  readonly loads: readonly CpuLoad[];
  readonly rounds: number;
}

interface Result extends Entrant, Record<CpuLoad, Measurement[]> {}

/** The goal for the paced load applies at this many requests per second. */
export const GOAL_RATE = 30_000;
const COLUMNS = [
  'µs/request',
  'ours / theirs',
  'requests/CPU s',
  'requests/s',
  'peers/announce',
  'repeated',
  'load idle',
];

export async function compareCpu(entrants: readonly Entrant[], options: CpuOptions, report: Report): Promise<void> {
  const results = entrants.map((entrant): Result => ({ ...entrant, saturated: [], paced: [] }));
  report.paragraph([`${format(options.population.peers, 0)} peers; our interval is ${intervalFor(options)} s`]);
  for (let round = 1; round <= options.rounds; round++) {
    for (const result of results) await runRound(result, options, report);
    for (const load of options.loads) {
      const costs = results.map((result) => `${labelOf(result)} ${format(microsecondsOf(result[load].at(-1)!), 1)}`);
      report.lines(`round ${round}, ${load}, µs per request: ${costs.join(', ')}`);
    }
  }
  const ours = results.filter(({ name }) => name === 'swarmkeeper');
  for (const load of options.loads) {
    report.table([[load, ...COLUMNS], ...results.map((result) => rowOf(result, results, load))]);
    report.paragraph(ours.map((result) => `${labelOf(result)}, last round: ${threadCosts(result[load].at(-1)!)}`));
  }
  for (const rival of results.filter(({ name }) => name === 'opentracker')) {
    const paced = options.rate === GOAL_RATE ? costRatio(rival, results, 'paced') : undefined;
    const saturated = 1 / costRatio(rival, results, 'saturated');
    report.atMost(`x${rival.threads}, paced, CPU time per request / opentracker`, 1.2, paced);
    report.atLeast(`x${rival.threads}, saturated, requests per CPU second / opentracker`, 1, saturated);
  }
}

async function runRound(result: Result, options: CpuOptions, report: Report): Promise<void> {
  const { population, loads, rate } = options;
  await using trial = await Trial.start(result, { population, intervalSeconds: intervalFor(options) }, report);
  const { clients, minAgeSeconds } = trial;
  await trial.measure('fill', () => clients.fill());
  // V8 compiles the hot code meanwhile.
  await trial.measure('warm-up', () => clients.pass({ minAgeSeconds }));
  if (loads.includes('saturated')) {
    // The wait counts, because the tracker searches for expired peers meanwhile, as it does during a real interval.
    const agedPass = (): Promise<Tally> => trial.agePeers().then(() => clients.pass({ minAgeSeconds }));
    result.saturated.push(await trial.measure('saturated', agedPass));
  }
  if (loads.includes('paced')) {
    const pace = { ...paceOf(rate), minAgeSeconds };
    result.paced.push(await trial.measure('paced', () => clients.pass(pace), pace.perSecond));
  }
  await trial.checkSwarms();
}

function rowOf(result: Result, results: readonly Result[], load: CpuLoad): string[] {
  const middle = (figure: (round: Measurement) => number, digits: number): string =>
    format(median(result[load].map(figure)), digits);
  const ratio = costRatio(result, results, load);
  return [
    labelOf(result),
    middle(microsecondsOf, 1),
    result.name === 'swarmkeeper' || Number.isNaN(ratio) ? '' : format(ratio, 2),
    middle(({ requests, cpuSeconds }) => requests / cpuSeconds, 0),
    middle(({ requests, seconds }) => requests / seconds, 0),
    middle(({ peersReturned, announces }) => peersReturned / announces, 1),
    middle(({ repeated }) => repeated, 0),
    `${middle(({ idleSeconds, seconds }) => (100 * idleSeconds) / seconds, 0)} %`,
  ];
}

/** Returns our CPU time per request divided by the rival's, as the median of the rounds; NaN if ours was not measured. */
function costRatio(rival: Result, results: readonly Result[], load: CpuLoad): number {
  const ours = results.find(({ name, threads }) => name === 'swarmkeeper' && threads === rival.threads)?.[load] ?? [];
  return median(ours.map((own, round) => microsecondsOf(own) / microsecondsOf(rival[load][round])));
}

function microsecondsOf({ cpuSeconds, requests }: Measurement): number {
  return (cpuSeconds * 1e6) / requests;
}

function threadCosts({ threads, requests, cpuSeconds }: Measurement): string {
  const busy = [...threads].filter(([, seconds]) => seconds >= 0.005 * cpuSeconds);
  const costs = busy.map(([thread, seconds]) => `${thread.split(' ')[0]} ${format((seconds * 1e6) / requests, 1)}`);
  return `${costs.join(', ')} µs`;
}
