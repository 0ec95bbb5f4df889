/** Prints the results as text and compares them with the project's targets. */

import { type Population, perBusySecond, type Throughput } from '../load.ts';
import type { Measurement } from '../measure.ts';
import type { Report } from '../runner/report.ts';
import { format } from '../table.ts';
import type { ClusterMeasurement } from './measure.ts';

export interface Measured {
  population: Population;
  /** Missing if the measurement failed. */
  cluster?: ClusterMeasurement;
  opentracker?: Measurement;
}

/** The targets for catching up and restarting apply to a million peers; fewer would prove nothing. */
const PROMISED_PEERS = 1_000_000;

export function reportCluster(report: Report, measured: Measured): void {
  const { peers, hashes } = measured.population;
  report.results(measured);
  report.lines(`three instances, ${format(peers, 0)} peers in ${format(hashes, 0)} swarms`);
  report.table(rowsOf(measured));
  judge(report, measured);
  for (const problem of problemsOf(measured)) report.wrong(problem);
}

function judge(report: Report, { population, cluster, opentracker }: Measured): void {
  if (!cluster) return;
  const { arrivals, steady, restart, join, census } = cluster;
  const lone = opentracker?.steady;
  report.atLeast('steady / opentracker', 1, steady && lone && perBusySecond(steady) / perBusySecond(lone));
  report.atLeast('arrivals durable on a quorum, /s', 25_000, arrivals.perSecond);
  report.atLeast("master's rate meanwhile / before", 0.8, join && join.rateDuring / join.rateBefore);
  if (population.peers >= PROMISED_PEERS) {
    report.atMost('new instance caught up, s', 5, join?.seconds);
    report.atMost('all killed, answering again, s', 3, restart?.seconds);
  }
  report.atMost('acknowledged peers lost', 0, census.missing + (restart?.census.missing ?? 0));
}

/** Wrong answers and differing replicas. A run with any of these is worthless. */
function problemsOf({ cluster, opentracker }: Measured): string[] {
  const { arrivals, steady, throughSlave, join, census, restart, stateHashes = [], unsettled = [] } = cluster ?? {};
  const parts = { arrivals, steady, 'through a slave': throughSlave, join: join?.load, verify: census };
  const wrong = Object.entries({ ...parts, 'verify after restart': restart?.census, opentracker: opentracker?.steady })
    .filter(([, result]) => result?.ok === false)
    .map(([part, result]) => `${part}: ${JSON.stringify(result)}`);
  if (new Set(stateHashes).size > 1) wrong.push(`state hashes differ: ${stateHashes.join(', ')}`);
  return [...wrong, ...unsettled.map((phase) => `${phase}: the master changed although no instance was killed`)];
}

function rowsOf({ cluster, opentracker }: Measured): string[][] {
  const busyRate = (load: Throughput | undefined) => load && perBusySecond(load);
  const rows: [string, number | undefined, number][] = [
    ['opentracker alone: steady/s', busyRate(opentracker?.steady), 0],
    ['steady/s at the master', busyRate(cluster?.steady), 0],
    ['steady/s through a slave', busyRate(cluster?.throughSlave), 0],
    ['opentracker alone: arrivals/s', opentracker?.arrivals?.perSecond, 0],
    ['arrivals/s', cluster?.arrivals.perSecond, 0],
    ['new instance: listening after s', cluster?.join?.listeningSeconds, 2],
    ['new instance: caught up after s', cluster?.join?.seconds, 2],
    ['steady/s at the master before', cluster?.join?.rateBefore, 0],
    ['steady/s at the master meanwhile', cluster?.join?.rateDuring, 0],
    ['the same, worst 100 ms', cluster?.join?.rateWorst, 0],
    ['all killed: first answer after s', cluster?.restart?.seconds, 2],
    ['all killed: answers everywhere after s', cluster?.restart?.everywhereSeconds, 2],
  ];
  return rows.flatMap(([text, value, digits]) => (value === undefined ? [] : [[text, format(value, digits)]]));
}
