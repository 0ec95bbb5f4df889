/**
 * Measures when the last of many machines has a file that one machine shares. `npm run bench:swarm -- --help` explains the
 * options, METHOD.md the figures.
 */
import { mkdirSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { useBuiltProgram } from '../test/harness/build-program.ts';
import { ShapedLan } from '../test/network/shaped-lan.ts';
import { watchOthers } from './cpu-use.ts';
import { describeMachine } from './machine.ts';
import { count, names, positive, runBenchmark, UsageError } from './options.ts';
import { aria2 } from './swarm/aria2.ts';
import { runOfferTrial } from './swarm/offer-trial.ts';
import { asText, type Results } from './swarm/report.ts';
import { runTrial } from './swarm/trial.ts';
import { makeFile } from './transfer/content.ts';
import { libtorrent } from './transfer/libtorrent.ts';
import { swarmkeeper, swarmkeeperUtp } from './transfer/swarmkeeper.ts';
import { BenchTracker } from './transfer/tracker.ts';

const SYSTEMS = { swarmkeeper, libtorrent, aria2, 'swarmkeeper-utp': swarmkeeperUtp };
/** `share --to` and `send` towards running peers, without a tracker. */
const OFFERS = { 'swarmkeeper-share': 'share', 'swarmkeeper-send': 'send' } as const;
type SystemName = keyof typeof SYSTEMS | keyof typeof OFFERS;
const ALL_SYSTEMS = Object.keys({ ...SYSTEMS, ...OFFERS }) as SystemName[];
const MIB = 2 ** 20;
/** An Ethernet frame of 1,514 bytes carries 1,448 bytes of the file. */
const FRAME_SHARE = 1448 / 1514;

const HELP = `usage: npm run bench:swarm -- [options]

  --machines N     machines that fetch the file (default 30)
  --mib N          size of the file in MiB (default 60)
  --mbits N        bandwidth of each link, in each direction (default 8)
  --spread SHARE   they start one after another during this share of the bound (default 0: all at the same time)
  --slow N         this many of them have a tenth of the bandwidth (default 0)
  --systems NAMES  comma-separated: ${ALL_SYSTEMS.join(', ')} (default swarmkeeper,libtorrent,aria2)
  --data DIR       where all files are (default bench/build)
  --trace          print progress every five seconds
  --json           one JSON object instead of the table

example: npm run bench:swarm -- --machines 12 --systems swarmkeeper --trace`;

function parse() {
  const { values } = parseArgs({
    options: {
      machines: { type: 'string', default: '30' },
      mib: { type: 'string', default: '60' },
      mbits: { type: 'string', default: '8' },
      spread: { type: 'string', default: '0' },
      slow: { type: 'string', default: '0' },
      systems: { type: 'string', default: 'swarmkeeper,libtorrent,aria2' },
      data: { type: 'string', default: join(import.meta.dirname, 'build') },
      trace: { type: 'boolean', default: false },
      json: { type: 'boolean', default: false },
      help: { type: 'boolean', default: false },
    },
  });
  const machines = count('--machines', values.machines);
  const slow = count('--slow', values.slow);
  if (machines <= slow) throw new UsageError('--machines: there must be more machines than slow ones');
  const systems = names('--systems', values.systems, ALL_SYSTEMS);
  const offer = systems.find(isOffer);
  if (offer && values.spread !== '0') throw new UsageError(`--spread: not with ${offer}`);
  return {
    ...values,
    machines,
    slow,
    bytes: positive('--mib', values.mib) * MIB,
    mbits: positive('--mbits', values.mbits),
    spread: values.spread === '0' ? 0 : positive('--spread', values.spread),
    systems,
    data: resolve(values.data),
  };
}

async function run(options: ReturnType<typeof parse>): Promise<Results> {
  const { machines: fetching, slow, bytes, mbits, spread, systems, data } = options;
  const boundS = (bytes * 8) / (mbits * 1e6) / FRAME_SHARE;
  const fast = fetching - slow;
  const slowMbits = mbits / 10;
  const directory = join(data, `swarm-${process.pid}`);
  mkdirSync(directory, { recursive: true });
  const lan = new ShapedLan();
  const tracker = await BenchTracker.open(ShapedLan.host);
  try {
    const content = await makeFile(join(directory, 'content'), bytes, tracker.url);
    // The seeder comes first, and the slow machines last.
    const machines = Array.from({ length: 1 + fetching }, (_, i) => lan.add(i > fast ? slowMbits : mbits));
    const startS = Array.from({ length: fetching }, (_, i) => (spread * boundS * i) / fetching);
    const others = watchOthers();
    const outcomes: Results['outcomes'][number][] = [];
    for (const name of systems) {
      console.error(`${name}: ${fetching} machines`);
      const trial = { content, machines, startS, boundS, trace: options.trace };
      const { seconds, seederCopies } = await (isOffer(name)
        ? runOfferTrial(directory, { ...options, verb: OFFERS[name], fast, slowMbits, boundS })
        : runTrial(directory, lan, tracker, { ...trial, system: SYSTEMS[name] }));
      const times = seconds.slice(0, fast).map((each) => each / boundS);
      // The bound includes the headers of the frames, and so does a copy.
      outcomes.push({ system: name, times, seederCopies: seederCopies * FRAME_SHARE });
    }
    return {
      machine: describeMachine(),
      fetching,
      slow,
      mib: bytes / MIB,
      mbits,
      spread,
      boundS,
      outcomes,
      others: others(),
    };
  } finally {
    await tracker.close();
    rmSync(directory, { recursive: true, force: true });
  }
}

function isOffer(name: SystemName): name is keyof typeof OFFERS {
  return name in OFFERS;
}

async function main(): Promise<number> {
  const options = parse();
  if (options.help) {
    console.log(HELP);
    return 0;
  }
  await useBuiltProgram();
  const results = await run(options);
  console.log(options.json ? JSON.stringify(results) : asText(results));
  return results.outcomes.every(({ times }) => times.every(Number.isFinite)) ? 0 : 1;
}

await runBenchmark(main);
