/** npm run bench:public: the load of a public tracker, against Swarmkeeper, its fastest rivals and a bare echo. See METHOD.md. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { enterPrivateNetwork } from '../test/clients/private-network.ts';
import { findProgram } from '../test/harness/programs.ts';
import { processSeconds, restingSeconds } from './cpu-use.ts';
import { describeMachine, machineLine } from './machine.ts';
import { median } from './median.ts';
import { names, positive, runBenchmark, UsageError } from './options.ts';
import { type Clients, startClients, type Tally } from './public/clients.ts';
import { SERVERS, type ServerName } from './public/servers.ts';
import type { RunningServer } from './server.ts';
import { aligned, format } from './table.ts';
import { type Verdict, verdictLines, verdictOf } from './target.ts';

const ALL = Object.keys(SERVERS) as ServerName[];
const LOADS = { again: 're-announces', mix: 'the public mix' } as const;
type Load = keyof typeof LOADS;

const USAGE = `usage: npm run bench:public -- [options]     (as root, for its network namespace)
  --servers LIST   among ${ALL.join(', ')} (default: all that are installed)
  --loads LIST     among again (re-announces) and mix (default: both)
  --peers N        in a quarter as many contents (default: 1000000)
  --seconds N      of each load in each round (default: 5)
  --rounds N       (default: 5)`;

/** The addresses of the clients, which are reserved for benchmarks and documentation. */
const ROUTES = ['route add local 198.18.0.0/15 dev lo', 'route add local 2001:db8::/32 dev lo'];
const PEERS_PER_CONTENT = 4;
/** Lets the compiler of Swarmkeeper see each load before it counts. */
const WARM_UP_SECONDS = 2;

/** The DB thread makes a checkpoint after half a second without changes. */
const TABLES_REST_MS = 700;

interface Entrant {
  readonly name: ServerName;
  readonly server: RunningServer;
  readonly clients: Clients;
  readonly rounds: Record<Load, Round[]>;
}

interface Round extends Tally {
  /** Answers for each processor second of the server. */
  readonly rate: number;
}

async function main(): Promise<number> {
  const { values } = parseArgs({
    options: {
      servers: { type: 'string' },
      loads: { type: 'string', default: 'again,mix' },
      peers: { type: 'string', default: '1000000' },
      seconds: { type: 'string', default: '5' },
      rounds: { type: 'string', default: '5' },
      help: { type: 'boolean' },
    },
  });
  if (values.help) {
    console.log(USAGE);
    return 0;
  }
  const chosen = values.servers === undefined ? ALL : names('--servers', values.servers, ALL);
  const loads = names('--loads', values.loads, ['again', 'mix']);
  const [peers, seconds, rounds] = (['peers', 'seconds', 'rounds'] as const).map((name) =>
    positive(`--${name}`, values[name]),
  );
  const population = { peers, contents: Math.ceil(peers / PEERS_PER_CONTENT) };
  const installed = chosen.filter((name) => {
    const missing = SERVERS[name].missing();
    if (missing && values.servers !== undefined) throw new UsageError(missing);
    if (missing) console.log(`LEFT OUT, ${missing}`);
    return !missing;
  });
  const obstacle = enterPrivateNetwork();
  if (obstacle) throw new UsageError(obstacle);
  execFileSync(findProgram('ip')!, ['-batch', '-'], { input: ROUTES.join('\n') });
  console.log(`${machineLine(describeMachine())}; ${format(peers, 0)} peers`);

  await using cleanup = new AsyncDisposableStack();
  const entrants: Entrant[] = [];
  const faults: string[] = [];
  const check = ({ name }: Entrant, phase: string, tally: Tally) => {
    for (const kind of ['unanswered', 'errors', 'miscounted'] as const) {
      if (tally[kind] > 0) faults.push(`WRONG: ${name}, ${phase}: ${tally[kind]} ${kind}`);
    }
  };
  for (const name of installed) {
    const directory = mkdtempSync(join(tmpdir(), 'swarmkeeper-bench-'));
    cleanup.defer(() => rmSync(directory, { recursive: true, force: true }));
    const server = await SERVERS[name].start(directory, population);
    const clients = startClients(server.port, population, SERVERS[name].mode);
    cleanup.defer(() => server.stop('SIGKILL'));
    cleanup.defer(() => clients.stop());
    const entrant = { name, server, clients, rounds: { again: [], mix: [] } };
    entrants.push(entrant);
    check(entrant, 'fill', await clients.ask('fill'));
    if (name === 'swarmkeeper') for (const load of loads) await clients.ask(`${load} ${WARM_UP_SECONDS}`);
    await finishedSeconds(entrant, true);
  }
  for (let round = 1; round <= rounds; round++) {
    for (const load of loads) {
      for (const entrant of entrants) {
        const result = await measure(entrant, load, seconds);
        check(entrant, LOADS[load], result);
        entrant.rounds[load].push(result);
      }
      const rates = entrants.map((each) => `${each.name} ${format(each.rounds[load].at(-1)!.rate, 0)}`);
      console.log(`round ${round}, ${LOADS[load]}: ${rates.join(', ')}`);
    }
  }
  for (const entrant of entrants) {
    if (entrant.name !== 'echo') check(entrant, 'census', await entrant.clients.ask('census'));
  }
  for (const load of loads) console.log(['', ...tableOf(entrants, load)].join('\n'));
  console.log(['', ...verdictLines(verdictsOf(entrants)), ...faults].join('\n'));
  return faults.length === 0 ? 0 : 1;
}

async function measure(entrant: Entrant, load: Load, seconds: number): Promise<Round> {
  const before = processSeconds(entrant.server.pid);
  const tally = await entrant.clients.ask(`${load} ${seconds}`);
  return { ...tally, rate: answersOf(tally) / ((await finishedSeconds(entrant, tally.changes > 0)) - before) };
}

/** Returns the processor time of a server once it has done all its work. Swarmkeeper writes its tables after it has answered. */
async function finishedSeconds({ name, server }: Entrant, hasChanged: boolean): Promise<number> {
  if (name !== 'swarmkeeper' || !hasChanged) return restingSeconds(server.pid);
  let lag: string | undefined;
  do {
    await restingSeconds(server.pid, TABLES_REST_MS);
    const metrics = await (await fetch(`http://127.0.0.1:${server.port}/metrics`)).text();
    lag = /^swarmkeeper_tables_lag_entries (\d+)$/m.exec(metrics)![1];
  } while (lag !== '0');
  return restingSeconds(server.pid, TABLES_REST_MS);
}

function answersOf({ connects, announces, scrapes }: Tally): number {
  return connects + announces + scrapes;
}

/** Returns the median over the rounds of our rate relative to that of the fastest of these servers; NaN if one side did not run. */
function ratioTo(entrants: readonly Entrant[], load: Load, others: readonly ServerName[]): number {
  const ours = entrants.find(({ name }) => name === 'swarmkeeper')?.rounds[load] ?? [];
  const ratios = entrants
    .filter(({ name }) => others.includes(name))
    .map(({ rounds }) => median(ours.map(({ rate }, round) => rate / rounds[load][round].rate)));
  return ratios.length === 0 ? Number.NaN : Math.min(...ratios);
}

function tableOf(entrants: readonly Entrant[], load: Load): string[] {
  const head = [LOADS[load], 'answers/CPU s', 'ours / this', 'answers/s', 'peers/announce', 'sent again', 'load idle'];
  const rows = entrants.map(({ name, rounds }) => {
    const middle = (value: (round: Round) => number) => median(rounds[load].map(value));
    return [
      name,
      format(
        middle(({ rate }) => rate),
        0,
      ),
      name === 'swarmkeeper' ? '' : format(ratioTo(entrants, load, [name]), 2),
      format(
        middle((round) => answersOf(round) / round.seconds),
        0,
      ),
      format(
        middle(({ peersReturned, announces }) => peersReturned / announces),
        1,
      ),
      `${format(100 * middle((round) => round.retransmitted / answersOf(round)), 1)} %`,
      `${format(100 * middle(({ idle }) => idle), 0)} %`,
    ];
  });
  return aligned([head, ...rows], 1);
}

function verdictsOf(entrants: readonly Entrant[]): Verdict[] {
  const rivals = ['opentracker', 'aquatic_udp'] as const;
  const targets = [
    ['again', 'the fastest rival', rivals, 1.25],
    ['again', 'the echo', ['echo'], 0.9],
    ['mix', 'the fastest rival', rivals, 1],
  ] as const;
  return targets
    .map(([load, whom, others, bound]) =>
      verdictOf({ text: `${LOADS[load]}, ours / ${whom}`, bound, atLeast: true }, ratioTo(entrants, load, others)),
    )
    .filter(({ value }) => !Number.isNaN(value));
}

await runBenchmark(main);
