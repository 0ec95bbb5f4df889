import { Room } from '../test/network/crowd/room.ts';
import { LAST_RELEASE } from '../test/upgrades/releases.ts';
import { type Job, type Round, reportJob } from './crowd/report.ts';
import { SYSTEM_NAMES, type System, type SystemName, startSystems } from './crowd/systems.ts';
import { type Figures, runTrial } from './crowd/trial.ts';
import { DATA_OPTION, JSON_OPTION, runBenchmark } from './runner/benchmark.ts';
import { scratchFolder } from './runner/folders.ts';
import { installCheckout, installRelease } from './runner/install.ts';
import { flag, listOf, option, POSITIVE, POSITIVE_COUNT, SIZE, selection, type Values } from './runner/options.ts';
import { format } from './table.ts';

/** A first file of at most this size starts the threads of the peers and fills the caches of compiled code. */
const WARM_UP_KIB = 16 * 1024;
/** The CPU time of a single receiver comes in steps of 10 ms, which is too coarse for smaller files. */
const ALONE_FROM_KIB = 1024;

const OPTIONS = {
  machines: option(listOf(POSITIVE_COUNT), 16, 'numbers of receivers; each gets a room of its own'),
  sizes: option(listOf(SIZE), '16M', 'sizes of the file, such as 100K,256M'),
  systems: selection(SYSTEM_NAMES, 'what to compare'),
  rounds: option(POSITIVE_COUNT, 3, 'files of each size for each system'),
  mbits: option(POSITIVE, 1_000, 'bandwidth of each link, in each direction'),
  warm: flag('keep the programs running between the jobs, and leave out their first job'),
  release: flag(`measure ${LAST_RELEASE.version} instead of this checkout`),
  data: DATA_OPTION,
  json: JSON_OPTION,
};

type Options = Values<typeof OPTIONS>;

await runBenchmark({
  description: 'Measures what it costs to give a file to a room full of machines on a fast network. Needs root.',
  options: OPTIONS,
  examples: ['--machines 1,4,16,48 --sizes 100K --systems share,send --warm', '--sizes 256M --rounds 1'],
  subject: ({ release }) => (release ? installRelease(LAST_RELEASE) : installCheckout()),
  async run(options, report, program) {
    const jobs: Job[] = [];
    report.results({ version: options.release ? LAST_RELEASE.version : 'this checkout', jobs });
    const runJobs = options.warm ? runWarmJobs : runFirstJobs;
    for await (const job of runJobs(options, scratchFolder(options.data), program)) {
      jobs.push(job);
      reportJob(report, job);
    }
  },
});

/** Each trial has a new room, so it is the first thing that its programs do after their installation and start. */
async function* runFirstJobs(options: Options, folder: string, program: string): AsyncGenerator<Job> {
  const { mbits } = options;
  for (const machines of options.machines) {
    for (const bytes of options.sizes) {
      const rounds = Array.from({ length: options.rounds }, (): Round => ({}));
      for (const [index, round] of rounds.entries()) {
        for (const name of index % 2 === 0 ? options.systems : options.systems.toReversed()) {
          await using room = new Room({ receivers: machines, mbits, parent: folder, isNewlyInstalled: true });
          const systems = await startSystems([name], room, program);
          const figures = await runTrial(room, systems.get(name)!, bytes, room.receivers);
          logTrial(`round ${index + 1}, ${name}`, figures);
          round[name] = { ...figures, aloneMs: Number.NaN };
        }
      }
      yield { machines, kib: bytes / 1024, mbits, rounds };
    }
  }
}

async function* runWarmJobs(options: Options, folder: string, program: string): AsyncGenerator<Job> {
  const { mbits } = options;
  const sizes = options.sizes.map((bytes) => bytes / 1024);
  for (const machines of options.machines) {
    await using room = new Room({ receivers: machines, mbits, parent: folder });
    const systems = await startSystems(options.systems, room, program);
    const warmUpBytes = Math.min(Math.max(...sizes), WARM_UP_KIB) * 1024;
    for (const [name, system] of systems) {
      if (!system.pidOf) continue;
      const figures = await runTrial(room, system, warmUpBytes, room.receivers);
      logTrial(`warming up, ${name}`, figures);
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
    logTrial(`round ${index + 1}, ${name}`, figures);
    const runsAlone = system.pidOf && receivers.length > 1 && kib >= ALONE_FROM_KIB;
    const alone = runsAlone ? await runTrial(room, system, kib * 1024, single) : undefined;
    round[name] = { ...figures, aloneMs: alone?.processorMs ?? Number.NaN };
  }
  return round;
}

function logTrial(title: string, { seconds, packets }: Figures): void {
  console.error(`${title}: ${format(seconds, 2)} s, ${format(packets, 0)} packets`);
}
