/**
 * Measures `share` on one machine and `get` on another, without a tracker and through firewalls, against the same with a tracker and
 * none. `npm run bench:nearby -- --help` explains the options, METHOD.md the figures.
 */
import type { ChildProcess } from 'node:child_process';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { parseArgs } from 'node:util';
import { formatMemberKey, generateMemberKey } from '../src/cluster/transport/member-key.ts';
import { makeRandomFile } from '../test/harness/random-file.ts';
import { DESKTOP, setFirewall } from '../test/network/firewall.ts';
import { type Machine, ShapedLan } from '../test/network/shaped-lan.ts';
import { noiseLines, watchOthers } from './cpu-use.ts';
import { describeMachine, machineLine } from './machine.ts';
import { median } from './median.ts';
import { count, positive, runBenchmark } from './options.ts';
import { type Program, startProgram } from './program.ts';
import { aligned, format } from './table.ts';
import { verdictLines, verdictOf } from './target.ts';

const SWARMKEEPER = join(import.meta.dirname, '../bin/swarmkeeper');
const MIB = 2 ** 20;
/** One block, so that the download is done as soon as its first byte has arrived. */
const SMALL_BYTES = 16 * 1_024;
const MOST_EXTRA_S = 0.5;
const LEAST_OF_TCP = 0.6;

const HELP = `usage: npm run bench:nearby -- [options]

  --rounds N       downloads of the small file in each setting (default 7)
  --large-rounds N downloads of the large file in each setting (default 3)
  --mib N          size of the large file in MiB (default 1024)
  --data DIR       where all files are (default bench/build)`;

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
    return machine.run(() => startProgram([SWARMKEEPER, ...all], (child) => lineOf(child, event)));
  }
}

function lineOf(child: ChildProcess, event: string): Promise<Line> {
  return new Promise((resolve) => {
    createInterface({ input: child.stdout! }).on('line', (text) => {
      const line = JSON.parse(text);
      if (line.event === event) resolve(line);
    });
  });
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

async function main(): Promise<number> {
  const { values } = parseArgs({
    options: {
      rounds: { type: 'string', default: '7' },
      'large-rounds': { type: 'string', default: '3' },
      mib: { type: 'string', default: '1024' },
      data: { type: 'string', default: join(import.meta.dirname, 'build') },
      help: { type: 'boolean', default: false },
    },
  });
  if (values.help) {
    console.log(HELP);
    return 0;
  }
  const [rounds, largeRounds] = [count('--rounds', values.rounds), count('--large-rounds', values['large-rounds'])];
  const mib = positive('--mib', values.mib);
  const directory = join(resolve(values.data), `nearby-${process.pid}`);
  const others = watchOthers();
  const lan = new ShapedLan();
  mkdirSync(directory, { recursive: true });
  try {
    const pairs = new Map(SETTINGS.map((setting) => [setting, new Pair(lan, directory, setting)]));
    const key = join(directory, 'key');
    writeFileSync(key, formatMemberKey(generateMemberKey()), { mode: 0o600 });
    const options = ['--host', ShapedLan.host, '--key-file', key, '--data', join(directory, 'tracker'), '--json'];
    const tracker = await startProgram([SWARMKEEPER, 'tracker', ...options], (child) => lineOf(child, 'listening'));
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
    const table = (title: string, times: typeof small) =>
      aligned(
        [
          [title, 'median', 'best', 'worst'],
          ...[...times].map(([{ text }, all]) => [
            text,
            ...[median(all), Math.min(...all), Math.max(...all)].map((s) => format(s, 2)),
          ]),
        ],
        1,
      );
    const extra = Math.max(...[...small.values()].slice(1).map(median)) - median(small.get(TRACKER)!);
    const ofTcp = median(large.get(OPEN)!) / median(large.get(CLOSED)!);
    const verdicts = verdictLines([
      verdictOf({ text: 'first byte, s more than with --tracker', bound: MOST_EXTRA_S, atLeast: false }, extra),
      verdictOf({ text: 'speed between two firewalls, relative to TCP', bound: LEAST_OF_TCP, atLeast: true }, ofTcp),
    ]);
    const tables = [...table('seconds to the first byte', small), '', ...table(`seconds for ${mib} MiB`, large)];
    console.log([machineLine(describeMachine()), '', ...tables, '', ...verdicts, ...noiseLines(others())].join('\n'));
    return 0;
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

await runBenchmark(main);
