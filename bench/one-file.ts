/**
 * Compares `swarmkeeper send` with `share --to`, scp and croc: one large file, one recipient. `npm run bench:one-file -- --help`
 * explains the options, METHOD.md the figures.
 */
import { spawnSync } from 'node:child_process';
import { mkdirSync, rmSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { makeRandomFile } from '../test/harness/random-file.ts';
import { noiseLines, watchOthers } from './cpu-use.ts';
import { describeMachine, machineLine } from './machine.ts';
import { median } from './median.ts';
import { CARRIERS, type Carried } from './one-file/carriers.ts';
import { count, names, positive, runBenchmark, UsageError } from './options.ts';
import type { Program } from './program.ts';
import { aligned, format } from './table.ts';
import { verdictLines, verdictOf } from './target.ts';
import { enterPrivateNetwork } from './transfer/network.ts';
import { WarmMemory } from './transfer/warm-memory.ts';

type Name = keyof typeof CARRIERS;
const ALL = Object.keys(CARRIERS) as Name[];
const MIB = 2 ** 20;
/** The speed that `send` should reach, relative to `share`. */
const OF_SHARE = 0.6;
/** The time that `send` may take, relative to each rival. */
const OF_RIVAL = { scp: 0.8, croc: 1 };
/** The memory that a transfer needs, relative to the file. */
const MEMORY_SHARE = 1.3;

const HELP = `usage: npm run bench:one-file -- [options]

  --mib N          size of the file in MiB (default 1024)
  --rounds N       transfers with each system (default 3)
  --systems NAMES  comma-separated (default ${ALL.join(',')})
  --data DIR       where all files are (default bench/build)
  --json           one JSON object instead of the table`;

function parse() {
  const { values } = parseArgs({
    options: {
      mib: { type: 'string', default: '1024' },
      rounds: { type: 'string', default: '3' },
      systems: { type: 'string', default: ALL.join(',') },
      data: { type: 'string', default: join(import.meta.dirname, 'build') },
      json: { type: 'boolean', default: false },
      help: { type: 'boolean', default: false },
    },
  });
  return {
    ...values,
    mib: positive('--mib', values.mib),
    rounds: count('--rounds', values.rounds),
    systems: names<Name>('--systems', values.systems, ALL),
    data: resolve(values.data),
  };
}

async function measure({ mib, rounds, systems, data }: ReturnType<typeof parse>): Promise<Map<Name, Carried[]>> {
  for (const name of systems) {
    const { missing } = CARRIERS[name];
    if (missing) throw new UsageError(`${name} is missing: ${missing}; or leave it out with --systems`);
  }
  enterPrivateNetwork();
  const directory = join(data, `one-file-${process.pid}`);
  const file = join(directory, 'file');
  const results = new Map(systems.map((name) => [name, [] as Carried[]]));
  mkdirSync(directory, { recursive: true });
  try {
    makeRandomFile(file, mib * MIB);
    for (let round = 1; round <= rounds; round++) {
      for (const name of systems) {
        const carried = await carry(name, file, join(directory, name));
        console.error(`round ${round} of ${rounds}: ${name} ${format(carried.arrivedS, 2)} s`);
        results.get(name)!.push(carried);
      }
    }
    return results;
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

/** @throws if the copy is not equal to the file */
async function carry(name: Name, file: string, home: string): Promise<Carried> {
  const started: Program<unknown>[] = [];
  mkdirSync(home);
  try {
    const send = await CARRIERS[name].prepare(home, started);
    const memory = await WarmMemory.take(MEMORY_SHARE * statSync(file).size);
    memory.giveWhatIsUsed();
    const carried = await send(file).finally(() => memory.release());
    const { status, stdout } = spawnSync('cmp', [file, carried.copy]);
    if (status !== 0) throw new Error(`what ${name} delivered is not what was sent: ${stdout}`);
    return carried;
  } finally {
    await Promise.all(started.map((program) => program.stop('SIGKILL')));
    rmSync(home, { recursive: true, force: true });
  }
}

function asText(results: ReadonlyMap<Name, readonly Carried[]>, mib: number): string[] {
  const rows = new Map(
    results.entries().map(([name, all]) => {
      const speed = median(all.map(({ arrivedS, hashedS }) => mib / (arrivedS - hashedS)));
      const [arrivedS, endedS] = [median(all.map((each) => each.arrivedS)), median(all.map((each) => each.endedS))];
      return [name, { speed, arrivedS, endedS }];
    }),
  );
  const [send, share] = [rows.get('send'), rows.get('share')];
  const verdicts = (['scp', 'croc'] as const).flatMap((name) => {
    const rival = rows.get(name);
    const target = { text: `until the command has ended: send / ${name}`, bound: OF_RIVAL[name], atLeast: false };
    return send && rival ? [verdictOf(target, send.endedS / rival.endedS)] : [];
  });
  const ofShare = { text: 'speed: send / share', bound: OF_SHARE, atLeast: true };
  if (send && share) verdicts.unshift(verdictOf(ofShare, send.speed / share.speed));
  const table = [...rows].map(([name, { speed, arrivedS, endedS }]) => [
    name,
    ...[format(speed, 0), format(arrivedS, 2), format(endedS, 2)],
  ]);
  return [...aligned([['', 'MiB/s', 'arrived, s', 'ended, s'], ...table], 1), '', ...verdictLines(verdicts)];
}

async function main(): Promise<number> {
  const options = parse();
  if (options.help) {
    console.log(HELP);
    return 0;
  }
  const others = watchOthers();
  const results = await measure(options);
  const machine = describeMachine();
  if (options.json) {
    console.log(JSON.stringify({ machine, mib: options.mib, systems: Object.fromEntries(results), others: others() }));
  } else {
    const head = [machineLine(machine), `${options.mib} MiB over loopback; medians of ${options.rounds}`, ''];
    console.log([...head, ...asText(results, options.mib), ...noiseLines(others())].join('\n'));
  }
  return 0;
}

await runBenchmark(main);
