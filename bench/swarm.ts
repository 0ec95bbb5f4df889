import { join } from 'node:path';
import { ShapedLan } from '../test/network/shaped-lan.ts';
import { FRAME_SHARE } from './frames.ts';
import { MIB } from './memory-use.ts';
import { DATA_OPTION, JSON_OPTION, runBenchmark } from './runner/benchmark.ts';
import { scratchFolder } from './runner/folders.ts';
import {
  COUNT,
  flag,
  listOf,
  NOT_NEGATIVE,
  namesOf,
  oneOf,
  option,
  POSITIVE,
  UsageError,
  type Values,
} from './runner/options.ts';
import type { Report } from './runner/report.ts';
import { aria2 } from './swarm/aria2.ts';
import { runOfferTrial } from './swarm/offer-trial.ts';
import { reportOutcomes, type SystemOutcome } from './swarm/report.ts';
import { runTrial } from './swarm/trial.ts';
import { makeFile } from './transfer/content.ts';
import { libtorrent } from './transfer/libtorrent.ts';
import { swarmkeeper, swarmkeeperUtp } from './transfer/swarmkeeper.ts';
import { BenchTracker } from './transfer/tracker.ts';

const SYSTEMS = { swarmkeeper, libtorrent, aria2, 'swarmkeeper-utp': swarmkeeperUtp };
/** `share --to` and `send` towards running peers, without a tracker. */
const OFFERS = { 'swarmkeeper-share': 'share', 'swarmkeeper-send': 'send' } as const;
type SystemName = keyof typeof SYSTEMS | keyof typeof OFFERS;
const ALL_SYSTEMS = namesOf({ ...SYSTEMS, ...OFFERS });

const OPTIONS = {
  machines: option(COUNT, 30, 'machines that fetch the file'),
  mib: option(POSITIVE, 60, 'size of the file'),
  mbits: option(POSITIVE, 8, 'bandwidth of each link, in each direction'),
  spread: option(NOT_NEGATIVE, 0, 'they start one after another during this share of the bound'),
  slow: option(COUNT, 0, 'this many of them have a tenth of the bandwidth'),
  systems: option(listOf(oneOf(ALL_SYSTEMS)), 'swarmkeeper,libtorrent,aria2', 'what to compare'),
  data: DATA_OPTION,
  trace: flag('print progress every five seconds'),
  json: JSON_OPTION,
};

await runBenchmark({
  description: 'Measures when the last of many machines has a file that one machine shares. Needs root.',
  options: OPTIONS,
  examples: ['--machines 12 --systems swarmkeeper --trace'],
  check({ machines, slow, systems, spread }) {
    if (machines <= slow) throw new UsageError('--machines: there must be more machines than slow ones');
    const offer = systems.find(isOffer);
    if (offer && spread > 0) throw new UsageError(`--spread: not with ${offer}`);
  },
  run,
});

async function run(options: Values<typeof OPTIONS>, report: Report): Promise<void> {
  const { machines: fetching, slow, mib, mbits, spread, systems, data } = options;
  const bytes = mib * MIB;
  const boundS = (bytes * 8) / (mbits * 1e6) / FRAME_SHARE;
  const fast = fetching - slow;
  const slowMbits = mbits / 10;
  const directory = scratchFolder(data);
  const lan = new ShapedLan();
  const tracker = await BenchTracker.open(ShapedLan.host);
  try {
    const content = await makeFile(join(directory, 'content'), bytes, tracker.url);
    // The seeder comes first, and the slow machines last.
    const machines = Array.from({ length: 1 + fetching }, (_, i) => lan.add(i > fast ? slowMbits : mbits));
    const startS = Array.from({ length: fetching }, (_, i) => (spread * boundS * i) / fetching);
    const outcomes: SystemOutcome[] = [];
    for (const name of systems) {
      await report.attempt(`${name}, ${fetching} machines`, async () => {
        const trial = { content, machines, startS, boundS, trace: options.trace };
        const { seconds, seederCopies } = await (isOffer(name)
          ? runOfferTrial(directory, { ...options, bytes, verb: OFFERS[name], fast, slowMbits, boundS })
          : runTrial(directory, lan, tracker, { ...trial, system: SYSTEMS[name] }));
        const times = seconds.slice(0, fast).map((each) => each / boundS);
        // The bound includes the headers of the frames, and so does a copy.
        outcomes.push({ system: name, times, seederCopies: seederCopies * FRAME_SHARE });
        if (!times.every(Number.isFinite)) report.wrong(`${name}: some machines did not get the file`);
      });
    }
    reportOutcomes(report, { fetching, slow, mib, mbits, spread, boundS, outcomes });
  } finally {
    await tracker.close();
  }
}

function isOffer(name: SystemName): name is keyof typeof OFFERS {
  return name in OFFERS;
}
