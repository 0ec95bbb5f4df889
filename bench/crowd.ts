/**
 * Measures what it costs to give a file to a room full of machines on a fast network. `npm run bench:crowd -- --help`
 * explains the options, METHOD.md the figures.
 */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { Room } from '../test/network/crowd/room.ts';
import { LAST_RELEASE } from '../test/upgrades/releases.ts';
import { noiseLines, watchOthers } from './cpu-use.ts';
import { type Job, jobLines, type Round } from './crowd/report.ts';
import { SYSTEM_NAMES, type System, type SystemName, startSystems } from './crowd/systems.ts';
import { runTrial } from './crowd/trial.ts';
import { describeMachine, machineLine } from './machine.ts';
import { names, positive, positiveCount, runBenchmark, UsageError } from './options.ts';
import { installCheckout, installRelease } from './release/install.ts';
import { format } from './table.ts';

/** A first file of at most this size starts the threads of the peers and fills the caches of compiled code. */
const WARM_UP_KIB = 16 * 1024;
/** The processor time of a single receiver comes in steps of 10 ms, which is too coarse for smaller files. */
const ALONE_FROM_KIB = 1024;

const HELP = `usage: npm run bench:crowd -- [options]

  --machines LIST  numbers of receivers; each gets a room of its own (default 16)
  --sizes LIST     sizes of the file in KiB or MiB, such as 100K,256M (default 16M)
  --systems LIST   (default ${SYSTEM_NAMES.join(',')})
  --rounds N       files of each size for each system (default 3)
  --mbits N        bandwidth of each link, in each direction (default 1000)
  --release        measure ${LAST_RELEASE.version} instead of this checkout
  --data DIR       where all files are (default bench/build)
  --json           one JSON object instead of the tables

examples:
  npm run bench:crowd -- --machines 1,4,16,48 --sizes 100K --systems share,send
  npm run bench:crowd -- --sizes 256M --rounds 1`;

function parse() {
  const { values } = parseArgs({
    options: {
      machines: { type: 'string', default: '16' },
      sizes: { type: 'string', default: '16M' },
      systems: { type: 'string', default: SYSTEM_NAMES.join(',') },
      rounds: { type: 'string', default: '3' },
      mbits: { type: 'string', default: '1000' },
      release: { type: 'boolean', default: false },
      data: { type: 'string', default: join(import.meta.dirname, 'build') },
      json: { type: 'boolean', default: false },
      help: { type: 'boolean', default: false },
    },
  });
  return {
    ...values,
    machines: values.machines.split(',').map((each) => positiveCount('--machines', each)),
    sizes: values.sizes.split(',').map(parseKib),
    systems: names('--systems', values.systems, SYSTEM_NAMES),
    rounds: positiveCount('--rounds', values.rounds),
    mbits: positive('--mbits', values.mbits),
  };
}

function parseKib(text: string): number {
  const match = /^([1-9]\d*)([KM])$/.exec(text.toUpperCase());
  if (!match) throw new UsageError(`--sizes: '${text}' is not a size such as 100K or 16M`);
  return Number(match[1]) * (match[2] === 'M' ? 1024 : 1);
}

async function* runJobs(options: ReturnType<typeof parse>, folder: string, program: string): AsyncGenerator<Job> {
  const { mbits, sizes } = options;
  for (const machines of options.machines) {
    await using room = new Room({ receivers: machines, mbits, parent: folder });
    const systems = await startSystems(options.systems, room, program);
    const warmUpBytes = Math.min(Math.max(...sizes), WARM_UP_KIB) * 1024;
    for (const [name, system] of systems) {
      if (!system.pidOf) continue;
      const { seconds, packets } = await runTrial(room, system, warmUpBytes, room.receivers);
      console.error(`warming up, ${name}: ${format(seconds, 2)} s, ${format(packets, 0)} packets`);
    }
    for (const kib of sizes) {
      const rounds: Round[] = [];
      while (rounds.length < options.rounds) rounds.push(await runRound(room, systems, kib, rounds.length));
      yield { machines, kib, mbits, rounds };
    }
  }
}

/** The order of the systems, and the receiver that is alone, change with each round. */
async function runRound(room: Room, systems: Map<SystemName, System>, kib: number, index: number): Promise<Round> {
  const { receivers } = room;
  const single = [receivers[index % receivers.length]];
  const round: Round = {};
  for (const [name, system] of index % 2 === 0 ? systems : [...systems].reverse()) {
    const figures = await runTrial(room, system, kib * 1024, receivers);
    console.error(
      `round ${index + 1}, ${name}: ${format(figures.seconds, 2)} s, ${format(figures.packets, 0)} packets`,
    );
    const runsAlone = system.pidOf && receivers.length > 1 && kib >= ALONE_FROM_KIB;
    const alone = runsAlone ? await runTrial(room, system, kib * 1024, single) : undefined;
    round[name] = { ...figures, aloneMs: alone?.processorMs ?? Number.NaN };
  }
  return round;
}

await runBenchmark(async () => {
  const options = parse();
  if (options.help) {
    console.log(HELP);
    return 0;
  }
  mkdirSync(options.data, { recursive: true });
  const folder = mkdtempSync(resolve(options.data, 'crowd-'));
  process.on('exit', () => rmSync(folder, { recursive: true, force: true }));
  process.env.NODE_COMPILE_CACHE = join(folder, 'cache');
  const installed = join(folder, 'package');
  const program = await (options.release ? installRelease(LAST_RELEASE, installed) : installCheckout(installed));
  const version = options.release ? LAST_RELEASE.version : 'this checkout';
  const machine = describeMachine();
  const others = watchOthers();
  const jobs = runJobs(options, folder, program);
  if (options.json) {
    console.log(JSON.stringify({ machine, version, jobs: await Array.fromAsync(jobs), others: others() }));
    return 0;
  }
  console.log(`${machineLine(machine)}; ${version}`);
  for await (const job of jobs) console.log(['', ...jobLines(job), ''].join('\n'));
  for (const line of noiseLines(others())) console.log(line);
  return 0;
});
