import { join } from 'node:path';
import { MIB } from './memory-use.ts';
import { DATA_OPTION, JSON_OPTION, runBenchmark } from './runner/benchmark.ts';
import { scratchFolder } from './runner/folders.ts';
import {
  listOf,
  namesOf,
  oneOf,
  option,
  optional,
  POSITIVE,
  POSITIVE_COUNT,
  selection,
  type Values,
} from './runner/options.ts';
import type { Report } from './runner/report.ts';
import { aria2 } from './transfer/aria2.ts';
import { type BenchContent, makeFile, makeSmall } from './transfer/content.ts';
import { copy } from './transfer/copy.ts';
import { libtorrent, libtorrentUtp } from './transfer/libtorrent.ts';
import { enterPrivateNetwork } from './transfer/network.ts';
import { recheck } from './transfer/recheck.ts';
import { PARTS, type Part, type Round, reportRounds, type TransferPart } from './transfer/report.ts';
import { swarmkeeper, swarmkeeperRc4, swarmkeeperUtp } from './transfer/swarmkeeper.ts';
import { BenchTracker } from './transfer/tracker.ts';
import { transmission } from './transfer/transmission.ts';
import { Stage, type Trial } from './transfer/trial.ts';
import { installWebtorrent, webtorrent } from './transfer/webtorrent.ts';

const SYSTEMS = {
  swarmkeeper,
  libtorrent,
  aria2,
  webtorrent,
  transmission,
  copy,
  'swarmkeeper-rc4': swarmkeeperRc4,
  'swarmkeeper-utp': swarmkeeperUtp,
  'libtorrent-utp': libtorrentUtp,
};
type SystemName = keyof typeof SYSTEMS;
const ALL_SYSTEMS = namesOf(SYSTEMS);
/** What to measure for each transport. For uTP, our own TCP is the standard. */
const SYSTEMS_OF: Readonly<Record<'tcp' | 'utp', readonly SystemName[]>> = {
  tcp: ALL_SYSTEMS.filter((name) => !name.endsWith('-utp')),
  utp: ['swarmkeeper', 'swarmkeeper-utp', 'libtorrent-utp'],
};
const LEECHERS = 3;

const OPTIONS = {
  only: selection(PARTS, 'what to measure'),
  transport: option(oneOf(namesOf(SYSTEMS_OF)), 'tcp', 'chooses the default systems'),
  systems: optional(listOf(oneOf(ALL_SYSTEMS)), 'what to compare; by default all of the transport'),
  mib: option(POSITIVE, 1_024, 'size of the content'),
  rounds: option(POSITIVE_COUNT, 3, 'interleaved rounds; medians are printed'),
  data: DATA_OPTION,
  json: JSON_OPTION,
};

await runBenchmark({
  description: 'Measures how fast our peers and other clients copy a large content. Needs root.',
  options: OPTIONS,
  examples: ['--only own,recheck --systems swarmkeeper,libtorrent --rounds 1'],
  run,
});

interface Plan {
  readonly parts: ReadonlySet<Part>;
  readonly systems: readonly SystemName[];
  readonly bytes: number;
}

interface Contents {
  readonly big: BenchContent;
  /** Smaller contents for systems that are too slow for `big`. */
  readonly lesser: ReadonlyMap<SystemName, BenchContent>;
  readonly small: BenchContent | undefined;
}

async function makeContents({ parts, systems, bytes }: Plan, folder: string, trackerUrl: string): Promise<Contents> {
  const big = await makeFile(folder, bytes, trackerUrl);
  const lesser = new Map<SystemName, BenchContent>();
  for (const name of systems) {
    const { maxBytes } = SYSTEMS[name];
    if (maxBytes < bytes) lesser.set(name, await makeFile(folder, maxBytes, trackerUrl));
  }
  return { big, lesser, small: parts.has('small') ? await makeSmall(folder, bytes, trackerUrl) : undefined };
}

interface PlannedTrial {
  readonly part: TransferPart;
  readonly name: SystemName;
  readonly trial: Trial;
}

/** The transfers of one round. All systems run one part before the next part starts. */
function trials({ parts, systems }: Plan, { big, lesser, small }: Contents): PlannedTrial[] {
  const oursFor = (name: SystemName) => (name.endsWith('-utp') ? swarmkeeperUtp : swarmkeeper);
  const plan = (part: TransferPart, trialOf: (name: SystemName) => Trial | undefined) =>
    systems.flatMap((name) => {
      const trial = parts.has(part) ? trialOf(name) : undefined;
      return trial ? [{ part, name, trial }] : [];
    });
  const among = (name: SystemName, leechers: number, content = lesser.get(name) ?? big): Trial => {
    const system = SYSTEMS[name];
    return { seeder: system, leecher: system, leechers, content };
  };
  const isRival = (name: SystemName) => !name.startsWith('swarmkeeper') && !SYSTEMS[name].isLimit;
  const takesMany = (name: SystemName) => !lesser.has(name) && !SYSTEMS[name].isLimit;
  return [
    ...plan('own', (name) => among(name, 1)),
    ...plan('theirs', (name) => (isRival(name) ? { ...among(name, 1), leecher: oursFor(name) } : undefined)),
    ...plan('three', (name) => among(name, LEECHERS)),
    ...plan('small', (name) => (takesMany(name) ? among(name, 1, small) : undefined)),
  ];
}

async function run(options: Values<typeof OPTIONS>, report: Report): Promise<void> {
  const { systems = SYSTEMS_OF[options.transport] } = options;
  const plan: Plan = { parts: new Set(options.only), systems, bytes: options.mib * MIB };
  if (systems.includes('webtorrent')) installWebtorrent();
  enterPrivateNetwork();
  const directory = scratchFolder(options.data);
  report.disk(directory);
  const tracker = await BenchTracker.open();
  try {
    const contents = await makeContents(plan, join(directory, 'content'), tracker.url);
    const stage = new Stage(directory, tracker);
    const rounds: Round[] = [];
    for (let number = 1; number <= options.rounds; number++) {
      const round: Round = { transfers: {} };
      rounds.push(round);
      for (const { part, name, trial } of trials(plan, contents)) {
        await report.attempt(`round ${number} of ${options.rounds}, ${part}, ${name}`, async () => {
          const transfer = await stage.run(trial);
          round.transfers[part] = { ...round.transfers[part], [name]: transfer };
        });
      }
      if (plan.parts.has('recheck')) {
        await report.attempt(`round ${number} of ${options.rounds}, recheck`, async () => {
          round.recheck = await recheck(directory, contents.big);
        });
      }
    }
    reportRounds(report, rounds, plan.bytes);
  } finally {
    await tracker.close();
  }
}
