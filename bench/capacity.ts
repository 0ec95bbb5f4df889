import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { PORT, startInstance } from './capacity/instance.ts';
import type { Setting } from './capacity/setting.ts';
import { type Earlier, fill, GOAL_PEERS, judgeFillBytes, load, reportPeak, restart } from './capacity/steps.ts';
import { Clients, populationOf, SATURATING_IN_FLIGHT } from './clients/clients.ts';
import { enterClientNetwork } from './clients/network.ts';
import { mountCountedDisk } from './counted-disk.ts';
import { paceOf } from './public/pace.ts';
import { runBenchmark } from './runner/benchmark.ts';
import { BUILD, scratchFolder } from './runner/folders.ts';
import { flag, option, optional, PATH, POSITIVE_COUNT, selection, UsageError, type Values } from './runner/options.ts';
import type { Report } from './runner/report.ts';
import { format } from './table.ts';

const STEPS = ['fill', 'load', 'restart'] as const;
/**
 * With the default interval, peers are old enough for up to four times this many announces per second, and young enough if the fill
 * reaches two thirds of it.
 */
const PEERS_PER_INTERVAL_SECOND = 25_000;
const SHORTEST_INTERVAL_SECONDS = 30;
/** Without a load, no peer may expire during a run. */
const IDLE_INTERVAL_SECONDS = 7_200;

const OPTIONS = {
  peers: option(POSITIVE_COUNT, GOAL_PEERS, 'peers that arrive'),
  contents: optional(POSITIVE_COUNT, 'their contents (default one per 2.5 peers)'),
  named: flag('each content has a name and a seeder, as with `share`'),
  users: optional(POSITIVE_COUNT, 'the tracker is private, and the peers are clients of this many users'),
  inFlight: option(POSITIVE_COUNT, SATURATING_IN_FLIGHT, 'announces in flight, up to 16,384'),
  steps: selection(STEPS, 'what to measure'),
  seconds: option(POSITIVE_COUNT, 60, 'of the load'),
  rate: optional(POSITIVE_COUNT, 'requests per second of the load (default as many as are answered)'),
  interval: optional(
    POSITIVE_COUNT,
    "the tracker's; the fill may take 1.5 times as long (default 40 s per million peers)",
  ),
  data: optional(PATH, 'keep the image of the disk here; `--steps restart` can use it again'),
};
type Options = Values<typeof OPTIONS>;

await runBenchmark({
  description: 'Measures what a large tracker costs while it is filled, loaded and restarted. Needs root.',
  options: OPTIONS,
  examples: ['--peers 25000000 --contents 10000000 --seconds 600'],
  check,
  async run(options, report) {
    const { peers, contents = populationOf(peers).contents, named, users = 0 } = options;
    const population = { peers, contents, named, users };
    report.lines(`${format(peers, 0)} peers in ${format(contents, 0)} contents`);
    await measureInstance(population, options, report);
  },
});

function check(options: Options): void {
  const { peers, contents = 1, users, named, steps, data } = options;
  if (peers < contents) throw new UsageError('--peers: each content needs a peer');
  if (users !== undefined && named) throw new UsageError('--named: the clients of users send no names');
  if (renews(options) && users !== undefined)
    throw new UsageError('--users: the load is that of an open tracker; use --steps fill,restart');
  if (renews(options) && !steps.includes('fill'))
    throw new UsageError('--steps: the load needs the peers of fill; add that step');
  if (steps.includes('fill') && data !== undefined && existsSync(data) && readdirSync(data).length > 0) {
    throw new UsageError(`--data: ${data} is not empty; choose another folder, or use --steps restart`);
  }
}

async function measureInstance(population: Setting['population'], options: Options, report: Report): Promise<void> {
  const { steps, inFlight, data = scratchFolder(BUILD), interval = defaultInterval(options) } = options;
  enterClientNetwork();
  report.lines(`the interval is ${format(interval, 0)} s`);
  using disk = mountCountedDisk(join(data, 'disk'));
  report.disk(disk.folder);
  using clients = new Clients(PORT, population);
  const folder = join(disk.folder, 'data');
  const setting: Setting = { population, inFlight, clients, disk, report, folder, intervalSeconds: interval };
  const earlier = steps.includes('fill') ? await fillAndLoad(setting, options) : undefined;
  if (earlier && !renews(options)) judgeFillBytes(earlier, setting);
  if (steps.includes('restart')) await restart(setting, earlier);
}

async function fillAndLoad(setting: Setting, options: Options): Promise<Earlier> {
  const { steps, seconds, rate } = options;
  await using instance = await startInstance(setting);
  const filled = await fill(instance, setting);
  if (steps.includes('load')) await load(instance, setting, { seconds, ...(rate && paceOf(rate)) });
  reportPeak(instance, setting);
  return renews(options) ? { ...filled, stateHash: undefined } : filled;
}

function defaultInterval(options: Options): number {
  if (!renews(options)) return IDLE_INTERVAL_SECONDS;
  // A slow load takes longer to reach every peer.
  const { peers, rate = Infinity } = options;
  const perSecond = Math.min(PEERS_PER_INTERVAL_SECOND, rate / 2);
  return Math.max(SHORTEST_INTERVAL_SECONDS, Math.round(peers / perSecond));
}

function renews({ steps }: Options): boolean {
  return steps.includes('load');
}
