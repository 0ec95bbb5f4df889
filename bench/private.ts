/** Compares HTTP announces to a private tracker with those to an open one. `npm run bench:private -- --help` explains the options. */
import { execFileSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { FeedSchema } from '../src/api/private-schemas.ts';
import { askApi, askText } from '../src/cli/admin/api-client.ts';
import { noiseLines, processSeconds, watchOthers } from './cpu-use.ts';
import { LOAD_CPU } from './cpus.ts';
import { LoadFailedError, type LoadOptions, type Population, runLoad } from './load.ts';
import { describeMachine, machineLine } from './machine.ts';
import { SWARM_SIZE } from './measure.ts';
import { median } from './median.ts';
import { positive, runBenchmark } from './options.ts';
import { addressOf, addUsers, post } from './private-site.ts';
import type { RunningServer } from './server.ts';
import { swarmkeeper } from './swarmkeeper.ts';
import { aligned, format } from './table.ts';
import { verdictLines, verdictOf } from './target.ts';

const HELP = `usage: npm run bench:private -- [options]

  --peers N         registered peers (default 100000)
  --users N         users to whom they belong (default 10000)
  --connections N   announces in flight (default 512)
  --rounds N        interleaved rounds (default 3)
  --seconds S       of each measurement (default 5)
  --data DIR        where the database lives; must be a disk (default bench/build)

One instance runs on one core, with all its threads. Each private announce has new counters, and is answered after the disk has it.
The time that the tables need afterwards to catch up counts too.`;

interface Figures {
  readonly perSecond: number;
  /** Processor time of the instance for each request. */
  readonly microseconds: number;
  /** The part of the thread that answers clients. It limits the rate if the other threads have cores of their own. */
  readonly serving: number;
}

async function servingSeconds(server: RunningServer): Promise<number> {
  // The thread publishes its time four times a second.
  await pause(300);
  return Number(
    /^swarmkeeper_serve_cpu_seconds_total (\S+)/m.exec(await askText(addressOf(server.port), '/metrics'))?.[1],
  );
}

async function measure(server: RunningServer, population: Population, options: LoadOptions): Promise<Figures> {
  await post(server.port, 'site', { isPrivate: options.users !== undefined });
  const serving = await servingSeconds(server);
  const processor = processSeconds(server.pid);
  const { ok, errors, acknowledged, perSecond } = await runLoad('http', server, population, { ...options, warmup: 0 });
  if (!ok) throw new LoadFailedError(`${errors} wrong answers`);
  const ended = performance.now();
  await askApi(addressOf(server.port), '/api/v1/totals?limit=1', FeedSchema);
  return {
    perSecond: acknowledged / (acknowledged / perSecond + (performance.now() - ended) / 1_000),
    microseconds: ((processSeconds(server.pid) - processor) * 1e6) / acknowledged,
    serving: (((await servingSeconds(server)) - serving) * 1e6) / acknowledged,
  };
}

async function main(): Promise<number> {
  const { values } = parseArgs({
    options: {
      peers: { type: 'string', default: '100000' },
      users: { type: 'string', default: '10000' },
      connections: { type: 'string', default: '512' },
      rounds: { type: 'string', default: '3' },
      seconds: { type: 'string', default: '5' },
      data: { type: 'string', default: join(import.meta.dirname, 'build') },
      help: { type: 'boolean', default: false },
    },
  });
  if (values.help) {
    console.log(HELP);
    return 0;
  }
  const [peers, users, connections, rounds, seconds] = (
    ['peers', 'users', 'connections', 'rounds', 'seconds'] as const
  ).map((name) => positive(`--${name}`, values[name]));
  const population = { peers, hashes: Math.max(1, Math.round(peers / SWARM_SIZE)) };
  const loads = {
    open: { seconds, connections },
    private: { seconds, connections, users },
    'wrong passkeys': { seconds: seconds / 2, connections, users, hasWrongKeys: true },
  };
  execFileSync('taskset', ['-apc', String(LOAD_CPU), String(process.pid)], { stdio: 'ignore' });
  const directory = join(resolve(values.data), `private-${process.pid}`);
  const server = await swarmkeeper.start({ population, directory, port: 0 });
  const results: Record<string, Figures[]> = { open: [], private: [], 'wrong passkeys': [] };
  const others = watchOthers();
  try {
    await runLoad('arrivals', server, population);
    await addUsers(server.port, users);
    // Compiles the code, and gives the peers their baselines.
    await measure(server, population, loads.private);
    for (let round = 0; round < rounds; round++) {
      for (const [name, load] of Object.entries(loads)) results[name].push(await measure(server, population, load));
    }
    report(results, others());
  } finally {
    await server.stop();
    rmSync(directory, { recursive: true, force: true });
  }
  return 0;
}

function report(results: Record<string, Figures[]>, othersShare: number): void {
  const of = (name: string, figure: keyof Figures) => median(results[name].map((each) => each[figure]));
  const rows = Object.entries(results).map(([name, rounds]) => [
    name,
    format(of(name, 'perSecond'), 0),
    format(of(name, 'microseconds'), 1),
    format(of(name, 'serving'), 1),
    rounds.map(({ perSecond }) => format(perSecond, 0)).join('  '),
  ]);
  const verdicts = [
    verdictOf(
      { text: 'private / open rate', bound: 0.7, atLeast: true },
      of('private', 'perSecond') / of('open', 'perSecond'),
    ),
    verdictOf(
      { text: 'cost of a wrong / a right passkey', bound: 1, atLeast: false },
      of('wrong passkeys', 'microseconds') / of('private', 'microseconds'),
    ),
  ];
  const table = aligned([['', 'a second', 'µs each', 'of the serve thread', 'rounds'], ...rows], 1);
  console.log(
    [machineLine(describeMachine()), '', ...table, '', ...verdictLines(verdicts), ...noiseLines(othersShare)].join(
      '\n',
    ),
  );
}

await runBenchmark(main);
