import { Room } from '../test/network/crowd/room.ts';
import { LAST_RELEASE } from '../test/upgrades/releases.ts';
import { type Job, type Round, reportJob } from './crowd/report.ts';
import { SYSTEM_NAMES, type System, type SystemName, startSystems } from './crowd/systems.ts';
import { runTrial } from './crowd/trial.ts';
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
  release: flag(`measure ${LAST_RELEASE.version} instead of this checkout`),
  data: DATA_OPTION,
  json: JSON_OPTION,
};

await runBenchmark({
  description: 'Measures what it costs to give a file to a room full of machines on a fast network. Needs root.',
  options: OPTIONS,
  examples: ['--machines 1,4,16,48 --sizes 100K --systems share,send', '--sizes 256M --rounds 1'],
  subject: ({ release }) => (release ? installRelease(LAST_RELEASE) : installCheckout()),
  async run(options, report, program) {
    const jobs: Job[] = [];
    report.results({ version: options.release ? LAST_RELEASE.version : 'this checkout', jobs });
    for await (const job of runJobs(options, scratchFolder(options.data), program)) {
      jobs.push(job);
      reportJob(report, job);
    }
  },
});

async function* runJobs(options: Values<typeof OPTIONS>, folder: string, program: string): AsyncGenerator<Job> {
  const { mbits } = options;
  const sizes = options.sizes.map((bytes) => bytes / 1024);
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
