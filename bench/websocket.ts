/** npm run bench:websocket: how many WebRTC offers a tracker passes on, and how much memory its sockets take. See METHOD.md. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { MAX_SOCKETS } from '../src/tracker/front-ends/websocket/websocket-limits.ts';
import { compileBrowsers } from './compile.ts';
import { processSeconds, restingSeconds } from './cpu-use.ts';
import { SERVER_CPU } from './cpus.ts';
import { type Dialogue, startDialogue } from './dialogue.ts';
import { Instance, newClusterNames, settled } from './instances.ts';
import { describeMachine, machineLine } from './machine.ts';
import { median } from './median.ts';
import { count, names, positive, runBenchmark, UsageError } from './options.ts';
import { missingAquatic, startAquatic } from './rivals/aquatic.ts';
import { startWebtorrentTracker } from './rivals/bittorrent-tracker.ts';
import { type RunningServer, residentBytes } from './server.ts';
import { aligned, format } from './table.ts';
import { verdictLines, verdictOf } from './target.ts';

const startOurs = (directory: string, name = 'one', names = newClusterNames(), expect = 1) =>
  Instance.start({ name, names, directory: join(directory, name), expect, cpus: [SERVER_CPU] });

const SERVERS = {
  swarmkeeper: (directory) => startOurs(directory),
  'bittorrent-tracker': startWebtorrentTracker,
  aquatic_ws: (directory) =>
    startAquatic('aquatic_ws', directory, (port) => ['[network]', `address = "127.0.0.1:${port}"`]),
} as const satisfies Record<string, (directory: string) => Promise<RunningServer>>;
type ServerName = keyof typeof SERVERS;
const ALL = Object.keys(SERVERS) as ServerName[];

const USAGE = `usage: npm run bench:websocket -- [options]
  --servers LIST   among ${ALL.join(', ')} (default: all that are installed)
  --browsers N     for the offers (default: 2000)
  --seconds N      of each round (default: 5)
  --rounds N       (default: 5; 0 measures only the memory)
  --sockets N      for the memory (default: 20000; 0 leaves it out)`;

const OFFERS_PER_ANNOUNCE = 5;
/** The compiler needs this long on one slow core. */
const WARM_UP_SECONDS = 4;
const MIB = 1 << 20;

/** A line of browsers.c. */
interface Tally {
  readonly seconds: number;
  readonly announces: number;
  readonly offers: number;
  readonly answersSent: number;
  readonly answers: number;
  readonly failures: number;
}

async function main(): Promise<number> {
  const { values } = parseArgs({
    options: {
      servers: { type: 'string' },
      browsers: { type: 'string', default: '2000' },
      seconds: { type: 'string', default: '5' },
      rounds: { type: 'string', default: '5' },
      sockets: { type: 'string', default: '20000' },
      help: { type: 'boolean' },
    },
  });
  if (values.help) {
    console.log(USAGE);
    return 0;
  }
  const missing = missingAquatic('aquatic_ws');
  const installed = ALL.filter((name) => name !== 'aquatic_ws' || !missing);
  const chosen = values.servers === undefined ? installed : names('--servers', values.servers, ALL);
  if (missing && chosen.includes('aquatic_ws')) throw new UsageError(missing);
  if (missing && values.servers === undefined) console.log(`LEFT OUT, ${missing}`);
  const [browsers, seconds] = [positive('--browsers', values.browsers), positive('--seconds', values.seconds)];
  const [rounds, sockets] = [count('--rounds', values.rounds), count('--sockets', values.sockets)];
  console.log(machineLine(describeMachine()));
  const isRight = rounds === 0 || (await compareOffers(chosen, browsers, seconds, rounds));
  if (sockets > 0) await measureMemory(sockets);
  return isRight ? 0 : 1;
}

/** @returns false if Swarmkeeper lost or refused something */
async function compareOffers(chosen: readonly ServerName[], browsers: number, seconds: number, rounds: number) {
  await using cleanup = new AsyncDisposableStack();
  const entrants = [];
  for (const name of chosen) {
    const server = await SERVERS[name](temporaryFolder(cleanup));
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
  console.log(aligned([['', 'offers/CPU s', 'ours / this', 'offers/s', 'offers delivered'], ...rows], 1).join('\n'));
  const rival = entrants.find(({ name }) => name === 'bittorrent-tracker');
  if (rival !== undefined && ours.length > 0) {
    const target = { text: 'offers, ours / bittorrent-tracker', bound: 2, atLeast: true };
    console.log(verdictLines([verdictOf(target, ratioTo(rival.results))]).join('\n'));
  }
  const wrong = ours.filter(
    (each) =>
      each.failures > 0 || each.offers !== each.announces * OFFERS_PER_ANNOUNCE || each.answers !== each.answersSent,
  );
  for (const each of wrong) console.log(`WRONG: swarmkeeper lost or refused messages: ${JSON.stringify(each)}`);
  return wrong.length === 0;
}

/** Uses several instances if the limit on open files does not allow that many sockets in one, and adds up their memory. */
async function measureMemory(sockets: number): Promise<void> {
  await using cleanup = new AsyncDisposableStack();
  const directory = temporaryFolder(cleanup);
  const names = newClusterNames();
  const length = Math.ceil(sockets / MAX_SOCKETS);
  const instances = await Promise.all(Array.from({ length }, (_, at) => startOurs(directory, `${at}`, names, length)));
  for (const instance of instances) cleanup.defer(() => instance.stop('SIGKILL'));
  await settled(instances);
  const mib = () => instances.reduce((sum, { pid }) => sum + residentBytes(pid), 0) / MIB;
  const empty = mib();
  const each = Math.ceil(sockets / length);
  const loads = await Promise.all(instances.map(({ port }, at) => connect(cleanup, port, at * each, each)));
  await Promise.all(loads.map((load) => load.ask('2')));
  const full = mib();
  console.log(
    `\n${format(sockets, 0)} sockets at ${length} instance(s), just after a rush of offers: ${format(full, 0)} MiB in all; ` +
      `${format(empty, 0)} MiB without them, so ${format(((full - empty) * 1024) / sockets, 1)} KiB for each`,
  );
  const target = { text: 'MiB for 20,000 sockets', bound: 1024, atLeast: false };
  if (sockets === 20_000) console.log(verdictLines([verdictOf(target, full)]).join('\n'));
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

function temporaryFolder(cleanup: AsyncDisposableStack): string {
  const directory = mkdtempSync(join(tmpdir(), 'swarmkeeper-bench-'));
  cleanup.defer(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

await runBenchmark(main);
