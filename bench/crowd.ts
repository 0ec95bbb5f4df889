import { Room } from '../test/network/crowd/room.ts';
import type { NetworkOptions } from '../test/network/crowd/room-network.ts';
import { LAST_RELEASE } from '../test/upgrades/releases.ts';
import type { Job, Round } from './crowd/job.ts';
import { layOutNetwork, NETWORK_NAMES } from './crowd/networks.ts';
import { checkSource, type Payload, realPayload } from './crowd/payload.ts';
import { reportJob } from './crowd/report.ts';
import { checkSystems, SYSTEM_NAMES, type System, type SystemName, startSystems } from './crowd/systems.ts';
import { type Figures, runTrial } from './crowd/trial.ts';
import { DATA_OPTION, JSON_OPTION, runBenchmark } from './runner/benchmark.ts';
import { scratchFolder } from './runner/folders.ts';
import { installCheckout, installRelease } from './runner/install.ts';
import {
  flag,
  listOf,
  oneOf,
  option,
  optional,
  PATH,
  POSITIVE,
  POSITIVE_COUNT,
  SIZE,
  selection,
  type Values,
} from './runner/options.ts';
import { format } from './table.ts';

/** A first file of at most this size starts the threads of the peers and fills the caches of compiled code. */
const WARM_UP_BYTES = 16 * 2 ** 20;
/** The CPU time of a single receiver comes in steps of 10 ms, which is too coarse for smaller files. */
const ALONE_FROM_BYTES = 2 ** 20;
const DEFAULT_SIZE = '16M';

const OPTIONS = {
  machines: option(listOf(POSITIVE_COUNT), 16, 'numbers of receivers; each gets a room of its own'),
  sizes: {
    ...optional(listOf(SIZE), 'sizes of a random file, such as 100K,256M'),
    byDefault: `${DEFAULT_SIZE}, or none with --source`,
  },
  source: optional(listOf(PATH), 'real files or folders to hand out'),
  systems: selection(SYSTEM_NAMES, 'what to compare'),
  rounds: option(POSITIVE_COUNT, 3, 'files of each size for each system'),
  network: option(listOf(oneOf(NETWORK_NAMES)), 'wired', 'the emulated networks'),
  mbits: option(POSITIVE, 1_000, 'bandwidth of each wired link, in each direction'),
  senderMbits: optional(POSITIVE, "another bandwidth for the sender's wired link"),
  air: option(POSITIVE, 30, 'Mbit/s that all laptops share'),
  slowdown: option(POSITIVE_COUNT, 4, 'the weak laptop needs this many times the air time'),
  cable: option(POSITIVE, 100, 'Mbit/s of the cable between two rooms, in each direction'),
  warm: flag('keep the programs running between the jobs, and leave out their first job'),
  release: flag(`measure ${LAST_RELEASE.version} instead of this checkout`),
  data: DATA_OPTION,
  json: JSON_OPTION,
};

type Options = Values<typeof OPTIONS>;

/** What all jobs of a run share. */
interface Setting {
  readonly options: Options;
  readonly payloads: readonly Payload[];
  /** Where the rooms keep their files. */
  readonly parent: string;
  readonly program: string;
}

interface Result {
  readonly payload: Payload;
  readonly rounds: readonly Round[];
}

await runBenchmark({
  description: 'Measures what it costs to give a file or folder to a room full of machines. Needs root.',
  options: OPTIONS,
  examples: [
    '--machines 1,4,16,48 --sizes 100K --systems share,send --warm',
    '--sizes 256M --rounds 1',
    '--machines 6 --mbits 10 --source /usr/local/go/src/cmd',
    '--machines 6 --network wifi,mixed --air 30 --sizes 12M',
  ],
  check({ systems, source = [] }) {
    checkSystems(systems);
    for (const path of source) checkSource(path);
  },
  subject: ({ release }) => (release ? installRelease(LAST_RELEASE) : installCheckout()),
  async run(options, report, program) {
    const jobs: Job[] = [];
    report.results({ version: options.release ? LAST_RELEASE.version : 'this checkout', jobs });
    const payloads = payloadsOf(options);
    const parent = scratchFolder(options.data);
    for await (const job of runJobs({ options, payloads, parent, program })) {
      jobs.push(job);
      reportJob(report, job);
    }
  },
});

function payloadsOf({ sizes, source = [] }: Options): Payload[] {
  const defaultSizes = source.length > 0 ? [] : [SIZE.parse(DEFAULT_SIZE)];
  const random = (sizes ?? defaultSizes).map((bytes): Payload => ({ bytes }));
  return [...random, ...source.map(realPayload)];
}

async function* runJobs(setting: Setting): AsyncGenerator<Job> {
  const { options } = setting;
  const { mbits } = options;
  const runPayloads = options.warm ? runWarmJobs : runFirstJobs;
  for (const network of options.network) {
    for (const machines of options.machines) {
      const layout = layOutNetwork(network, machines, options);
      for await (const { payload, rounds } of runPayloads(setting, layout)) {
        const { bytes, source } = payload;
        yield { machines, kib: bytes / 1024, mbits, network, layout, source, rounds };
      }
    }
  }
}

/** Each trial has a new room, so it is the first thing that its programs do after their installation and start. */
async function* runFirstJobs(setting: Setting, layout: NetworkOptions): AsyncGenerator<Result> {
  const { options, payloads, parent, program } = setting;
  for (const payload of payloads) {
    const rounds = Array.from({ length: options.rounds }, (): Round => ({}));
    for (const [index, round] of rounds.entries()) {
      for (const name of index % 2 === 0 ? options.systems : options.systems.toReversed()) {
        await using room = new Room({ ...layout, parent, isNewlyInstalled: true });
        const systems = await startSystems([name], room, program);
        const figures = await runTrial(room, systems.get(name)!, payload, room.receivers);
        logTrial(`round ${index + 1}, ${name}`, figures);
        round[name] = { ...figures, aloneMs: Number.NaN };
      }
    }
    yield { payload, rounds };
  }
}

async function* runWarmJobs(setting: Setting, layout: NetworkOptions): AsyncGenerator<Result> {
  const { options, payloads, parent, program } = setting;
  await using room = new Room({ ...layout, parent });
  const systems = await startSystems(options.systems, room, program);
  const largestBytes = Math.max(...payloads.map(({ bytes }) => bytes));
  const warmUp: Payload = { bytes: Math.min(largestBytes, WARM_UP_BYTES) };
  for (const [name, system] of systems) {
    if (!system.pidOf) continue;
    const figures = await runTrial(room, system, warmUp, room.receivers);
    logTrial(`warming up, ${name}`, figures);
  }
  for (const payload of payloads) {
    const rounds: Round[] = [];
    while (rounds.length < options.rounds) rounds.push(await runRound(room, systems, payload, rounds.length));
    yield { payload, rounds };
  }
}

/** The order of the systems, and the receiver that is alone, change with each round. */
async function runRound(room: Room, systems: Map<SystemName, System>, payload: Payload, index: number): Promise<Round> {
  const { receivers } = room;
  const single = [receivers[index % receivers.length]];
  const round: Round = {};
  for (const [name, system] of index % 2 === 0 ? systems : [...systems].reverse()) {
    const figures = await runTrial(room, system, payload, receivers);
    logTrial(`round ${index + 1}, ${name}`, figures);
    const runsAlone = system.pidOf && receivers.length > 1 && payload.bytes >= ALONE_FROM_BYTES;
    const alone = runsAlone ? await runTrial(room, system, payload, single) : undefined;
    round[name] = { ...figures, aloneMs: alone?.processorMs ?? Number.NaN };
  }
  return round;
}

function logTrial(title: string, { seconds, packets }: Figures): void {
  console.error(`${title}: ${format(seconds, 2)} s, ${format(packets, 0)} packets`);
}
