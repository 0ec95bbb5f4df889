import { Room, type RoomOptions } from '../test/network/crowd/room.ts';
import type { NetworkOptions } from '../test/network/crowd/room-network.ts';
import { LAST_RELEASE } from '../test/upgrades/releases.ts';
import type { Job, Round } from './crowd/job.ts';
import { checkSource, type Payload, realPayload } from './crowd/payload.ts';
import { reportJob } from './crowd/report.ts';
import { checkSystems, SYSTEM_NAMES, startSystem } from './crowd/systems.ts';
import { runTrial } from './crowd/trial.ts';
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

const DEFAULT_SIZE = '16M';

const OPTIONS = {
  machines: option(POSITIVE_COUNT, 16, 'number of receivers'),
  sizes: {
    ...optional(listOf(SIZE), 'sizes of a random file, such as 100K,256M'),
    byDefault: `${DEFAULT_SIZE}, or none with --source`,
  },
  source: optional(listOf(PATH), 'real files or folders to hand out'),
  systems: selection(SYSTEM_NAMES, 'what to compare'),
  rounds: option(POSITIVE_COUNT, 3, 'files of each size for each system'),
  network: option(oneOf(['wired', 'wifi']), 'wired', 'how the receivers are connected'),
  mbits: option(POSITIVE, 1_000, 'bandwidth of each wired link, in each direction'),
  air: option(POSITIVE, 30, 'Mbit/s that all laptops share'),
  release: flag(`measure ${LAST_RELEASE.version} instead of this checkout`),
  data: DATA_OPTION,
  json: JSON_OPTION,
};

type Options = Values<typeof OPTIONS>;

await runBenchmark({
  description: 'Measures what it costs to give a file or folder to a room full of machines. Needs root.',
  options: OPTIONS,
  examples: [
    '--sizes 256M --rounds 1',
    '--machines 6 --mbits 10 --source /usr/local/go/src/cmd',
    '--machines 6 --network wifi --air 30 --sizes 12M',
  ],
  check({ systems, source = [] }) {
    checkSystems(systems);
    for (const path of source) checkSource(path);
  },
  subject: ({ release }) => (release ? installRelease(LAST_RELEASE) : installCheckout()),
  async run(options, report, program) {
    const jobs: Job[] = [];
    report.results({ version: options.release ? LAST_RELEASE.version : 'this checkout', jobs });
    const { machines, mbits, network, air } = options;
    const layout: NetworkOptions = { receivers: machines, mbits, ...(network === 'wifi' && { wifi: { mbits: air } }) };
    const parent = scratchFolder(options.data);
    for (const payload of payloadsOf(options)) {
      const rounds = await runRounds(options, payload, { ...layout, parent }, program);
      const job = { ...payload, layout, rounds };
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

/** Each trial has a new room, so it is the first thing that its programs do after their installation and start. */
async function runRounds(options: Options, payload: Payload, place: RoomOptions, program: string): Promise<Round[]> {
  const rounds = Array.from({ length: options.rounds }, (): Round => ({}));
  for (const [index, round] of rounds.entries()) {
    for (const name of index % 2 === 0 ? options.systems : options.systems.toReversed()) {
      await using room = new Room({ ...place, isNewlyInstalled: true });
      const figures = await runTrial(room, await startSystem(name, room, program), payload);
      console.error(`round ${index + 1}, ${name}: ${format(figures.seconds, 2)} s`);
      round[name] = figures;
    }
  }
  return rounds;
}
