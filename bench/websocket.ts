import { join } from 'node:path';
import { MAX_SOCKETS } from '../src/tracker/front-ends/websocket/websocket-limits.ts';
import { compileBrowsers } from './compile.ts';
import { processSeconds, restingSeconds } from './cpu-use.ts';
import { SERVER_CPU } from './cpus.ts';
import { type Dialogue, startDialogue } from './dialogue.ts';
import { Instance, newClusterNames, settled } from './instances.ts';
import { median } from './median.ts';
import { memoryMib } from './memory-use.ts';
import { missingAquatic, startAquatic } from './rivals/aquatic.ts';
import { startWebtorrentTracker } from './rivals/bittorrent-tracker.ts';
import { runBenchmark } from './runner/benchmark.ts';
import { scratchFolder } from './runner/folders.ts';
import {
  COUNT,
  listOf,
  namesOf,
  oneOf,
  option,
  optional,
  POSITIVE,
  POSITIVE_COUNT,
  UsageError,
  type Values,
} from './runner/options.ts';
import type { Report } from './runner/report.ts';
import type { RunningServer } from './server.ts';
import { format } from './table.ts';

const startOurs = (directory: string, name = 'one', names = newClusterNames(), expect = 1) =>
  Instance.start({ name, names, directory: join(directory, name), expect, cpus: [SERVER_CPU] });

const SERVERS = {
  swarmkeeper: (directory) => startOurs(directory),
  'bittorrent-tracker': startWebtorrentTracker,
  aquatic_ws: (directory) =>
    startAquatic('aquatic_ws', directory, (port) => ['[network]', `address = "127.0.0.1:${port}"`]),
} as const satisfies Record<string, (directory: string) => Promise<RunningServer>>;
type ServerName = keyof typeof SERVERS;
const ALL = namesOf(SERVERS);

const OPTIONS = {
  servers: optional(listOf(oneOf(ALL)), 'what to compare; by default all that are installed'),
  browsers: option(POSITIVE_COUNT, 2_000, 'for the offers; at least 256'),
  seconds: option(POSITIVE, 5, 'of each round'),
  rounds: option(COUNT, 5, '0 measures only the memory'),
  sockets: option(COUNT, 20_000, 'for the memory; 0 leaves it out'),
};

const OFFERS_PER_ANNOUNCE = 5;
/** The compiler needs this long on one slow core. */
const WARM_UP_SECONDS = 4;

/** A line of browsers.c. */
interface Tally {
  readonly seconds: number;
  readonly announces: number;
  readonly offers: number;
  readonly answersSent: number;
  readonly answers: number;
  readonly failures: number;
}

await runBenchmark({
  description: 'Measures how many WebRTC offers a tracker passes on, and how much memory its sockets take.',
  options: OPTIONS,
  check({ servers }) {
    const missing = servers?.includes('aquatic_ws') && missingAquatic('aquatic_ws');
    if (missing) throw new UsageError(missing);
  },
  async run(options, report) {
    const missing = options.servers === undefined && missingAquatic('aquatic_ws');
    if (missing) report.lines(`LEFT OUT, ${missing}`);
    const chosen = options.servers ?? ALL.filter((name) => name !== 'aquatic_ws' || !missing);
    if (options.rounds > 0) await compareOffers(report, chosen, options);
    if (options.sockets > 0) await measureMemory(report, options.sockets);
  },
});

async function compareOffers(
  report: Report,
  chosen: readonly ServerName[],
  options: Values<typeof OPTIONS>,
): Promise<void> {
  const { browsers, seconds, rounds } = options;
  await using cleanup = new AsyncDisposableStack();
  const entrants = [];
  for (const name of chosen) {
    const server = await SERVERS[name](scratchFolder());
    cleanup.defer(() => server.stop('SIGKILL'));
    const load = await connect(cleanup, server.port, 0, browsers);
    await load.ask(`${WARM_UP_SECONDS}`);
    entrants.push({ name, server, load, results: [] as (Tally & { rate: number })[] });
  }
  for (let round = 0; round < rounds; round++) {
    for (const { server, load, results } of entrants) {
      const before = await restingSeconds(server.pid);
      const tally = await load.ask(`${seconds}`);
      results.push({ ...tally, rate: tally.offers / (processSeconds(server.pid) - before) });
    }
  }
  const ours = entrants.find(({ name }) => name === 'swarmkeeper')?.results ?? [];
  const ratioTo = (results: readonly { rate: number }[]) => median(ours.map(({ rate }, at) => rate / results[at].rate));
  const rows = entrants.map(({ name, results }) => [
    name,
    format(median(results.map(({ rate }) => rate)), 0),
    results === ours ? '' : format(ratioTo(results), 2),
    format(median(results.map(({ offers }) => offers / seconds)), 0),
    `${format(median(results.map(({ offers, announces }) => (100 * offers) / (announces * OFFERS_PER_ANNOUNCE))), 1)} %`,
  ]);
  report.table([['', 'offers/CPU s', 'ours / theirs', 'offers/s', 'offers delivered'], ...rows]);
  const rival = entrants.find(({ name }) => name === 'bittorrent-tracker');
  report.atLeast('offers, ours / bittorrent-tracker', 2, rival && ratioTo(rival.results));
  const wrong = ours.filter(
    (each) =>
      each.failures > 0 || each.offers !== each.announces * OFFERS_PER_ANNOUNCE || each.answers !== each.answersSent,
  );
  for (const each of wrong) report.wrong(`swarmkeeper lost or refused messages: ${JSON.stringify(each)}`);
}

/** Uses several instances if the limit on open files does not allow that many sockets in one, and adds up their memory. */
async function measureMemory(report: Report, sockets: number): Promise<void> {
  await using cleanup = new AsyncDisposableStack();
  const directory = scratchFolder();
  const names = newClusterNames();
  const length = Math.ceil(sockets / MAX_SOCKETS);
  const instances = await Promise.all(Array.from({ length }, (_, at) => startOurs(directory, `${at}`, names, length)));
  for (const instance of instances) cleanup.defer(() => instance.stop('SIGKILL'));
  await settled(instances);
  const mib = () => instances.reduce((sum, { pid }) => sum + memoryMib(pid, 'private'), 0);
  const before = mib();
  const each = Math.ceil(sockets / length);
  const loads = await Promise.all(instances.map(({ port }, at) => connect(cleanup, port, at * each, each)));
  await Promise.all(loads.map((load) => load.ask('2')));
  const full = mib();
  report.table([
    [`${format(sockets, 0)} sockets at ${length} instance(s)`, 'private memory'],
    ['all instances, just after a rush of offers, MiB', format(full, 0)],
    ['per socket, KiB', format(((full - before) * 1024) / sockets, 1)],
  ]);
  if (sockets === 20_000) report.atMost('MiB for 20,000 sockets', 1024, full);
}

/** Resolves when all browsers have announced. */
async function connect(
  cleanup: AsyncDisposableStack,
  port: number,
  first: number,
  browsers: number,
): Promise<Dialogue<Tally>> {
  const load = startDialogue<Tally>(compileBrowsers(), [port, first, browsers]);
  cleanup.defer(() => load.stop());
  const { failures } = await load.next();
  if (failures > 0) throw new Error(`${failures} of ${browsers} browsers could not announce`);
  return load;
}
