import { spawnSync } from 'node:child_process';
import { mkdirSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { makeRandomFile } from '../test/harness/random-file.ts';
import { median } from './median.ts';
import { MIB } from './memory-use.ts';
import { CARRIERS, type Carried } from './one-file/carriers.ts';
import type { Program } from './program.ts';
import { DATA_OPTION, JSON_OPTION, runBenchmark } from './runner/benchmark.ts';
import { scratchFolder } from './runner/folders.ts';
import { namesOf, option, POSITIVE, POSITIVE_COUNT, selection, UsageError } from './runner/options.ts';
import type { Report } from './runner/report.ts';
import { format } from './table.ts';
import { enterPrivateNetwork } from './transfer/network.ts';
import { WarmMemory } from './transfer/warm-memory.ts';

type Name = keyof typeof CARRIERS;
/** The speed that `send` should reach, relative to `share`. */
const OF_SHARE = 0.6;
/** The time that `send` may take, relative to each rival. */
const OF_RIVAL = { scp: 0.8, croc: 1 };
/** The memory that a transfer needs, relative to the file. */
const MEMORY_SHARE = 1.3;

await runBenchmark({
  description:
    'Compares `swarmkeeper send` with `share --to`, scp and croc: one large file, one recipient. Needs root.',
  options: {
    mib: option(POSITIVE, 1_024, 'size of the file'),
    rounds: option(POSITIVE_COUNT, 3, 'transfers with each system'),
    systems: selection(namesOf(CARRIERS), 'what to compare'),
    data: DATA_OPTION,
    json: JSON_OPTION,
  },
  check({ systems }) {
    for (const name of systems) {
      const { missing } = CARRIERS[name];
      if (missing) throw new UsageError(`${name} is missing: ${missing}; or leave it out with --systems`);
    }
  },
  async run({ mib, rounds, systems, data }, report) {
    enterPrivateNetwork();
    const directory = scratchFolder(data);
    const file = join(directory, 'file');
    const results = new Map(systems.map((name) => [name, [] as Carried[]]));
    makeRandomFile(file, mib * MIB);
    for (let round = 1; round <= rounds; round++) {
      for (const name of systems) {
        const carried = await carry(name, file, join(directory, name));
        console.error(`round ${round} of ${rounds}: ${name} ${format(carried.arrivedS, 2)} s`);
        results.get(name)!.push(carried);
      }
    }
    report.results({ mib, systems: Object.fromEntries(results) });
    report.lines(`${mib} MiB over loopback; medians of ${rounds}`);
    reportMedians(report, results, mib);
  },
});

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

function reportMedians(report: Report, results: ReadonlyMap<Name, readonly Carried[]>, mib: number): void {
  const rows = new Map(
    results.entries().map(([name, all]) => {
      const speed = median(all.map(({ arrivedS, hashedS }) => mib / (arrivedS - hashedS)));
      const [arrivedS, endedS] = [median(all.map((each) => each.arrivedS)), median(all.map((each) => each.endedS))];
      return [name, { speed, arrivedS, endedS }];
    }),
  );
  const [send, share] = [rows.get('send'), rows.get('share')];
  report.atLeast('speed: send / share', OF_SHARE, send && share && send.speed / share.speed);
  for (const name of namesOf(OF_RIVAL)) {
    const rival = rows.get(name);
    report.atMost(
      `until the command has ended: send / ${name}`,
      OF_RIVAL[name],
      send && rival && send.endedS / rival.endedS,
    );
  }
  const table = [...rows].map(([name, { speed, arrivedS, endedS }]) => [
    name,
    ...[format(speed, 0), format(arrivedS, 2), format(endedS, 2)],
  ]);
  report.table([['', 'MiB/s', 'arrived, s', 'ended, s'], ...table]);
}
