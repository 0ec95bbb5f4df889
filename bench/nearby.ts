import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { formatMemberKey, generateMemberKey } from '../src/cluster/transport/member-key.ts';
import { makeRandomFile } from '../test/harness/random-file.ts';
import { DESKTOP, setFirewall } from '../test/network/firewall.ts';
import { type Machine, ShapedLan } from '../test/network/shaped-lan.ts';
import { median } from './median.ts';
import { MIB } from './memory-use.ts';
import { type Program, startProgram } from './program.ts';
import { DATA_OPTION, runBenchmark } from './runner/benchmark.ts';
import { scratchFolder } from './runner/folders.ts';
import { LAUNCHER } from './runner/install.ts';
import { COUNT, option, POSITIVE } from './runner/options.ts';
import { format } from './table.ts';
import { announced } from './transfer/events.ts';

/** One block, so that the download is done as soon as its first byte has arrived. */
const SMALL_BYTES = 16 * 1_024;
const MOST_EXTRA_S = 0.5;
const LEAST_OF_TCP = 0.6;

interface Setting {
  readonly text: string;
  readonly hasTracker?: true;
  readonly hasFirewalls?: true;
  readonly bySha1?: true;
}

const TRACKER: Setting = { text: 'get NAME --tracker, no firewall', hasTracker: true };
const OPEN: Setting = { text: 'get NAME, no firewall' };
const CLOSED: Setting = { text: 'get NAME, two firewalls', hasFirewalls: true };
const SETTINGS: readonly Setting[] = [
  TRACKER,
  OPEN,
  CLOSED,
  { text: 'get SHA1, no firewall', bySha1: true },
  { text: 'get SHA1, two firewalls', bySha1: true, hasFirewalls: true },
];

type Line = Record<string, unknown>;

/** Two machines, of which the first shares. */
class Pair {
  readonly #sharer: Machine;
  readonly #getter: Machine;
  readonly #directory: string;
  readonly #setting: Setting;

  constructor(lan: ShapedLan, directory: string, setting: Setting) {
    [this.#sharer, this.#getter] = [lan.add(Number.POSITIVE_INFINITY), lan.add(Number.POSITIVE_INFINITY)];
    this.#directory = directory;
    this.#setting = setting;
    if (setting.hasFirewalls)
      for (const machine of [this.#sharer, this.#getter]) machine.run(() => setFirewall(DESKTOP));
  }

  share(file: string): Promise<Program<Line>> {
    return this.#start(this.#sharer, ['share', file], 'seeding');
  }

  /** Returns the seconds from the start of the command until it says `done`. */
  async get(shared: Line): Promise<number> {
    const [output, data] = [join(this.#directory, 'got'), join(this.#directory, this.#getter.host)];
    const what = String(this.#setting.bySha1 ? shared.sha1 : shared.name);
    const startedMs = performance.now();
    const get = await this.#start(this.#getter, ['get', what, '-o', output, '--no-seed'], 'done');
    const seconds = (performance.now() - startedMs) / 1_000;
    await get.ended;
    for (const folder of [output, data]) rmSync(folder, { recursive: true, force: true });
    return seconds;
  }

  #start(machine: Machine, args: readonly string[], event: string): Promise<Program<Line>> {
    // The pairs share a switch, and a group of their own keeps them apart.
    const place = this.#setting.hasTracker
      ? ['--tracker', ShapedLan.host, '--no-local-discovery']
      : ['--group', `239.255.97.${this.#sharer.host.split('.')[3]}:7000`];
    const all = [...args, ...place, '--data', join(this.#directory, machine.host), '--json'];
    return machine.run(() => startProgram([LAUNCHER, ...all], (child) => announced(child, event)));
  }
}

/** Lets the settings take turns, after one download each that does not count if `warmsUp`. Returns their seconds. */
async function measure(
  pairs: ReadonlyMap<Setting, Pair>,
  file: (i: number) => string,
  rounds: number,
  warmsUp: boolean,
) {
  const trials = [];
  for (const [setting, pair] of pairs) {
    trials.push({ setting, pair, share: await pair.share(file(trials.length)), seconds: [] as number[] });
  }
  for (let round = warmsUp ? 0 : 1; round <= rounds; round++) {
    for (const { pair, share, seconds } of trials) {
      const time = await pair.get(share.ready);
      if (round > 0) seconds.push(time);
    }
  }
  for (const { share } of trials) await share.stop();
  return new Map(trials.map(({ setting, seconds }) => [setting, seconds]));
}

await runBenchmark({
  description: `Measures \`share\` on one machine and \`get\` on another, without a tracker and through firewalls.
Needs root and nftables.`,
  options: {
    rounds: option(COUNT, 7, 'downloads of the small file in each setting'),
    largeRounds: option(COUNT, 3, 'downloads of the large file in each setting'),
    mib: option(POSITIVE, 1_024, 'size of the large file'),
    data: DATA_OPTION,
  },
  async run({ rounds, largeRounds, mib, data }, report) {
    const directory = scratchFolder(data);
    const lan = new ShapedLan();
    const pairs = new Map(SETTINGS.map((setting) => [setting, new Pair(lan, directory, setting)]));
    const key = join(directory, 'key');
    writeFileSync(key, formatMemberKey(generateMemberKey()), { mode: 0o600 });
    const options = ['--host', ShapedLan.host, '--key-file', key, '--data', join(directory, 'tracker'), '--json'];
    const tracker = await startProgram([LAUNCHER, 'tracker', ...options], (child) => announced(child, 'listening'));
    const fileOf = (bytes: number) => (i: number) => {
      // Each pair has another content, or the pairs would find each other by BEP 14.
      const file = join(directory, `${bytes}-${i}.iso`);
      makeRandomFile(file, bytes);
      return file;
    };
    const small = await measure(pairs, fileOf(SMALL_BYTES), rounds, true);
    await tracker.stop();
    const large = await measure(
      new Map([OPEN, CLOSED].map((each) => [each, pairs.get(each)!])),
      fileOf(mib * MIB),
      largeRounds,
      false,
    );
    report.table(rowsOf('seconds to the first byte', small));
    report.table(rowsOf(`seconds for ${mib} MiB`, large));
    const extra = Math.max(...[...small.values()].slice(1).map(median)) - median(small.get(TRACKER)!);
    const ofTcp = median(large.get(OPEN)!) / median(large.get(CLOSED)!);
    report.atMost('first byte, s more than with --tracker', MOST_EXTRA_S, extra);
    report.atLeast('speed between two firewalls, relative to TCP', LEAST_OF_TCP, ofTcp);
  },
});

function rowsOf(title: string, times: ReadonlyMap<Setting, readonly number[]>): string[][] {
  const rows = [...times].map(([{ text }, all]) => [
    text,
    ...[median(all), Math.min(...all), Math.max(...all)].map((seconds) => format(seconds, 2)),
  ]);
  return [[title, 'median', 'best', 'worst'], ...rows];
}
