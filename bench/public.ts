import { execFileSync } from 'node:child_process';
import { enterPrivateNetwork } from '../test/clients/private-network.ts';
import { findProgram, missingPrograms } from '../test/harness/programs.ts';
import { processSeconds, restingSeconds, threadSeconds } from './cpu-use.ts';
import { BOTH_CPUS, confine, moveToLoadCpu, SERVER_CPU } from './cpus.ts';
import { CERTIFICATE_OPTION, type CertificateFiles, createCertificate } from './https/certificate.ts';
import { median } from './median.ts';
import { type Clients, hashesOf, startClients, type Tally } from './public/clients.ts';
import { compareWithHttps, type HttpsEntrant } from './public/https.ts';
import { type PublicServer, SERVERS, type ServerName } from './public/servers.ts';
import { startNginx } from './rivals/nginx.ts';
import { runBenchmark } from './runner/benchmark.ts';
import { scratchFolder } from './runner/folders.ts';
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
import type { RunningServer } from './server.ts';
import { format } from './table.ts';
import { waitForTables } from './wait-for-tables.ts';

const ALL = namesOf(SERVERS);
/** The loads that use only UDP. */
const LOADS = { again: 'UDP re-announces', mix: 'the UDP mix', queued: 'full UDP queues' } as const;
type Load = keyof typeof LOADS;

const OPTIONS = {
  servers: optional(listOf(oneOf(ALL)), 'what to compare; by default all that are installed'),
  loads: selection(
    [...namesOf(LOADS), 'https' as const],
    'by UDP: re-announces, the mix, re-announces from full queues; the mix with a quarter by HTTPS',
  ),
  'https-rate': option(POSITIVE_COUNT, 300, 'announces per second by HTTPS; the clients need about 2 ms for each'),
  certificate: CERTIFICATE_OPTION,
  threads: option(listOf(POSITIVE_COUNT), '1,2', 'each server runs once with each of these numbers of threads'),
  peers: option(POSITIVE_COUNT, 1_000_000, 'in a quarter as many contents; at least 25,000'),
  seconds: option(POSITIVE, 5, 'of each load in each round'),
  rounds: option(POSITIVE_COUNT, 5, 'interleaved rounds'),
};

/** The addresses of the clients, which are reserved for benchmarks and documentation. */
const ROUTES = ['route add local 198.18.0.0/15 dev lo', 'route add local 2001:db8::/32 dev lo'];
const PEERS_PER_CONTENT = 4;
/** Lets the compiler of Swarmkeeper see the load before it counts. Each thread compiles its own code, and gets a second more. */
const WARM_UP_SECONDS = 2;

/** For each receive queue, up to one for each core. A receive buffer of 8 MiB holds this many. */
const QUEUED_REQUESTS = 16_000;

interface Entrant {
  readonly name: ServerName;
  readonly threads: number;
  readonly server: RunningServer;
  readonly clients: Clients;
  readonly rounds: Record<Load, Round[]>;
}

interface Round extends Tally {
  /** Answers per CPU second of the server. */
  readonly rate: number;
  /** The share of that time for each thread. */
  readonly shares: ReadonlyMap<string, number>;
}

await runBenchmark({
  description: 'Sends the load of a public tracker to Swarmkeeper, its fastest rivals and a bare echo. Needs root.',
  options: OPTIONS,
  check({ servers = [] }) {
    const missing = servers.map((name) => SERVERS[name].missing()).find(Boolean);
    if (missing) throw new UsageError(missing);
  },
  run,
});

async function run(options: Values<typeof OPTIONS>, report: Report): Promise<void> {
  const { servers = ALL, threads: threadCounts, peers, seconds, rounds } = options;
  const loads = options.loads.filter((load) => load !== 'https');
  const certificate = options.loads.includes('https') ? createCertificate(options.certificate) : undefined;
  const population = { peers, contents: Math.ceil(peers / PEERS_PER_CONTENT) };
  const installed = servers.filter((name) => {
    const missing = SERVERS[name].missing();
    if (missing) report.lines(`LEFT OUT, ${missing}`);
    return !missing;
  });
  const obstacle = enterPrivateNetwork();
  if (obstacle) throw new UsageError(obstacle);
  execFileSync(findProgram('ip')!, ['-batch', '-'], { input: ROUTES.join('\n') });
  report.lines(`${format(peers, 0)} peers`);

  await using cleanup = new AsyncDisposableStack();
  const entrants: Entrant[] = [];
  const check = (entrant: Entrant, phase: string, tally: Tally) => {
    for (const kind of ['unanswered', 'errors', 'miscounted'] as const) {
      if (tally[kind] > 0) report.wrong(`${labelOf(entrant)}, ${phase}: ${tally[kind]} ${kind}`);
    }
  };
  const wanted = threadCounts.flatMap((threads) => installed.map((name) => ({ name, threads })));
  for (const { name, threads } of wanted.filter((each) => each.name !== 'echo' || each.threads === 1)) {
    const server = await (SERVERS[name] as PublicServer).start(scratchFolder(), population, threads, certificate);
    const clients = startClients(server.port, population, SERVERS[name].mode);
    cleanup.defer(() => server.stop('SIGKILL'));
    cleanup.defer(() => clients.stop());
    const entrant = { name, threads, server, clients, rounds: { again: [], mix: [], queued: [] } };
    entrants.push(entrant);
    check(entrant, 'fill', await clients.ask('fill'));
    if (name === 'swarmkeeper')
      await clients.ask(`${loads.includes('mix') || certificate ? 'mix' : 'again'} ${WARM_UP_SECONDS + threads}`);
    await finishedSeconds(entrant, true);
  }
  for (let round = 1; round <= rounds; round++) {
    for (const load of loads) {
      for (const entrant of takingPart(entrants, load)) {
        const result = await measure(entrant, load, seconds);
        check(entrant, LOADS[load], result);
        entrant.rounds[load].push(result);
      }
      const rates = takingPart(entrants, load).map(
        (each) => `${labelOf(each)} ${format(each.rounds[load].at(-1)!.rate, 0)}`,
      );
      report.lines(`round ${round}, ${LOADS[load]}: ${rates.join(', ')}`);
    }
  }
  for (const entrant of entrants) {
    if (entrant.name !== 'echo') check(entrant, 'census', await entrant.clients.ask('census'));
  }
  for (const load of loads) report.table(rowsOf(takingPart(entrants, load), load));
  report.paragraph(entrants.flatMap(sharesOf));
  for (const entrant of entrants) if (entrant.name === 'swarmkeeper') judge(report, entrant, entrants);
  if (certificate === undefined) return;
  // This comes last, because the census does not know the peers that use HTTPS.
  const withHttps = await httpsEntrants(entrants, certificate, cleanup, report);
  moveToLoadCpu();
  const perSecond = options['https-rate'];
  await compareWithHttps(withHttps, { hashes: hashesOf(population), seconds, rounds, perSecond }, report);
}

/** Returns Swarmkeeper, and opentracker behind nginx. */
async function httpsEntrants(
  entrants: readonly Entrant[],
  certificate: CertificateFiles,
  cleanup: AsyncDisposableStack,
  report: Report,
): Promise<HttpsEntrant[]> {
  const missing = missingPrograms('nginx');
  if (missing) report.lines(`LEFT OUT, ${missing}`);
  const result: HttpsEntrant[] = [];
  for (const entrant of entrants) {
    const { name, threads, server, clients } = entrant;
    const proxy = name === 'opentracker' && !missing ? await startNginx(server, certificate) : undefined;
    if (proxy !== undefined) cleanup.defer(() => proxy.stop('SIGKILL'));
    else if (name !== 'swarmkeeper') continue;
    const label = `${proxy ? 'nginx with ' : ''}${labelOf(entrant)}`;
    const finished = () => finishedSeconds(entrant, true);
    result.push({ label, threads, tracker: server, proxy, clients, finishedSeconds: finished });
  }
  return result;
}

function takingPart(entrants: readonly Entrant[], load: Load): Entrant[] {
  return entrants.filter(({ name, threads }) => load !== 'queued' || SERVERS[name].queues(threads) > 0);
}

async function measure(entrant: Entrant, load: Load, seconds: number): Promise<Round> {
  const { name, server, clients, threads } = entrant;
  if (load === 'queued') {
    await clients.ask('again 0.1');
    confine(server.pid, BOTH_CPUS);
  }
  const [before, threadsBefore] = [processSeconds(server.pid), threadSeconds(server.pid)];
  const queued = QUEUED_REQUESTS * Math.min(SERVERS[name].queues(threads), BOTH_CPUS.length);
  const tally = await clients.ask(
    load === 'queued' ? `queued ${seconds} ${server.pid} ${queued}` : `${load} ${seconds}`,
  );
  const used = (await finishedSeconds(entrant, tally.changes > 0)) - before;
  confine(server.pid, [SERVER_CPU]);
  const shares = threadSeconds(server.pid)
    .entries()
    .map(([thread, now]) => [thread, (now - (threadsBefore.get(thread) ?? 0)) / used] as const);
  return { ...tally, rate: answersOf(tally) / used, shares: new Map(shares) };
}

function labelOf({ name, threads }: Entrant): string {
  return `${name} x${threads}`;
}

/** Returns the CPU time of a server once it has done all its work. */
function finishedSeconds({ name, server }: Entrant, hasChanged: boolean): Promise<number> {
  return name === 'swarmkeeper' && hasChanged ? waitForTables(server) : restingSeconds(server.pid);
}

function answersOf({ connects, announces, scrapes }: Tally): number {
  return connects + announces + scrapes;
}

/** Returns the median over the rounds of a figure, relative to the best of the others; NaN if one side did not run. */
function ratioOf(
  ours: Entrant | undefined,
  others: readonly Entrant[],
  load: Load,
  figure = ({ rate }: Round) => rate,
): number {
  const ratios = others.map(({ rounds }) =>
    median((ours?.rounds[load] ?? []).map((own, round) => figure(own) / figure(rounds[load][round]))),
  );
  return ratios.length === 0 ? Number.NaN : Math.min(...ratios);
}

function withThreads(entrants: readonly Entrant[], count: number, ...names: ServerName[]): Entrant[] {
  return entrants.filter(({ name, threads }) => threads === count && names.includes(name));
}

function speedOf(round: Round): number {
  return answersOf(round) / round.seconds;
}

function busiestShareOf({ shares }: Round): number {
  return Math.max(...shares.values());
}

function rowsOf(entrants: readonly Entrant[], load: Load): string[][] {
  const head = [
    'answers/CPU s',
    'ours / theirs',
    'answers/s',
    'busiest thread',
    'peers/announce',
    'sent again',
    'load idle',
  ];
  const rows = entrants.map((entrant) => {
    const middle = (value: (round: Round) => number, digits: number) =>
      format(median(entrant.rounds[load].map(value)), digits);
    const [ours] = withThreads(entrants, entrant.threads, 'swarmkeeper');
    return [
      labelOf(entrant),
      middle(({ rate }) => rate, 0),
      entrant === ours ? '' : format(ratioOf(ours, [entrant], load), 2),
      middle(speedOf, 0),
      `${middle((round) => 100 * busiestShareOf(round), 0)} %`,
      middle(({ peersReturned, announces }) => peersReturned / announces, 1),
      `${middle((round) => (100 * round.retransmitted) / answersOf(round), 1)} %`,
      `${middle(({ idle }) => 100 * idle, 0)} %`,
    ];
  });
  return [[LOADS[load], ...head], ...rows];
}

/** Shows where the time went in the last round of the mix. */
function sharesOf(entrant: Entrant): string[] {
  const shares = [...(entrant.rounds.mix.at(-1)?.shares ?? [])].filter(([, share]) => share >= 0.005);
  const parts = shares.map(([thread, share]) => `${thread.split(' ')[0]} ${format(100 * share, 0)} %`);
  return entrant.name !== 'swarmkeeper' || parts.length === 0
    ? []
    : [`${labelOf(entrant)} in the mix: ${parts.join(', ')}`];
}

function judge(report: Report, ours: Entrant, entrants: readonly Entrant[]): void {
  const { threads, rounds } = ours;
  const single = withThreads(entrants, 1, 'swarmkeeper');
  const against = (load: Load, ...names: ServerName[]) => ratioOf(ours, withThreads(entrants, threads, ...names), load);
  report.atLeast(
    `x${threads}, UDP re-announces / the fastest rival`,
    1.25,
    against('again', 'opentracker', 'aquatic_udp'),
  );
  report.atLeast(`x${threads}, the UDP mix / opentracker`, 0.9, against('mix', 'opentracker'));
  report.atLeast(`x${threads}, the UDP mix / aquatic`, 0.9, against('mix', 'aquatic_udp'));
  for (const load of threads > 1 ? namesOf(LOADS) : []) {
    report.atMost(`x${threads}, ${LOADS[load]}, CPU time / one thread`, 1.15, 1 / ratioOf(ours, single, load));
  }
  if (threads === 2)
    report.atLeast('x2, full queues, speed / one thread', 1.7, ratioOf(ours, single, 'queued', speedOf));
  if (threads === 8) {
    report.atMost('x8, the UDP mix, share of the busiest thread', 0.16, median(rounds.mix.map(busiestShareOf)));
  }
}
