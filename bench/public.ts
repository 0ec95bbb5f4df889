import { missingPrograms } from '../test/harness/programs.ts';
import { populationOf } from './clients/clients.ts';
import { enterClientNetwork } from './clients/network.ts';
import { moveToLoadCpu } from './cpus.ts';
import { CERTIFICATE_OPTION, createCertificate } from './https/certificate.ts';
import { compareCpu, GOAL_RATE } from './public/cpu.ts';
import { compareHttps } from './public/https.ts';
import { compareMemory, GOAL_PEERS } from './public/memory.ts';
import { SERVERS } from './public/servers.ts';
import type { Entrant } from './public/trial.ts';
import { runBenchmark } from './runner/benchmark.ts';
import {
  listOf,
  namesOf,
  oneOf,
  option,
  optional,
  POSITIVE,
  POSITIVE_COUNT,
  selection,
  UsageError,
  type Values,
} from './runner/options.ts';
import type { Report } from './runner/report.ts';

const OPTIONS = {
  servers: optional(listOf(oneOf(namesOf(SERVERS))), 'what to compare; by default all that are installed'),
  loads: selection(['saturated', 'paced', 'memory', 'https'], 'three by UDP, and one with a quarter by HTTPS'),
  threads: option(listOf(POSITIVE_COUNT), 1, 'each server runs once with each of these numbers of threads'),
  peers: option(POSITIVE_COUNT, 400_000, 'for CPU time; each announces once per load and round'),
  memoryPeers: option(POSITIVE_COUNT, GOAL_PEERS, 'for the load `memory`, which has one round'),
  rate: option(POSITIVE_COUNT, GOAL_RATE, 'requests per second of the loads `paced` and `memory`'),
  rounds: option(POSITIVE_COUNT, 3, 'interleaved rounds, each with new servers'),
  seconds: option(POSITIVE, 8, 'of the load `https` in each round'),
  httpsRate: option(POSITIVE_COUNT, 300, 'announces per second by HTTPS; the clients need about 2 ms for each'),
  certificate: CERTIFICATE_OPTION,
};

await runBenchmark({
  description: 'Sends the load of a public tracker to Swarmkeeper and its fastest rivals. Needs root.',
  options: OPTIONS,
  examples: ['--loads paced --servers swarmkeeper,opentracker --rounds 1'],
  check({ servers = [] }) {
    const missing = servers.map((name) => SERVERS[name].missing()).find(Boolean);
    if (missing) throw new UsageError(missing);
  },
  run,
});

async function run(options: Values<typeof OPTIONS>, report: Report): Promise<void> {
  const { servers = namesOf(SERVERS), loads, rate, rounds } = options;
  const isInstalled = (missing: string | false): boolean => {
    if (missing) report.lines(`LEFT OUT, ${missing}`);
    return !missing;
  };
  const installed = servers.filter((name) => isInstalled(SERVERS[name].missing()));
  const entrants = options.threads.flatMap((threads) => installed.map((name): Entrant => ({ name, threads })));
  const population = populationOf(options.peers);
  enterClientNetwork();
  moveToLoadCpu();

  const cpuLoads = loads.filter((load) => load === 'saturated' || load === 'paced');
  if (cpuLoads.length > 0) await compareCpu(entrants, { population, rate, rounds, loads: cpuLoads }, report);
  if (loads.includes('memory')) {
    await compareMemory(entrants, { population: populationOf(options.memoryPeers), rate }, report);
  }
  if (loads.includes('https')) {
    const hasNginx = isInstalled(missingPrograms('nginx'));
    const withHttps = entrants.filter(({ name }) => name === 'swarmkeeper' || (name === 'opentracker' && hasNginx));
    const certificate = createCertificate(options.certificate);
    const load = { population, certificate, rounds, seconds: options.seconds, perSecond: options.httpsRate };
    await compareHttps(withHttps, load, report);
  }
}
