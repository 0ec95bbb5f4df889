/**
 * Compares the processor time and memory of this checkout's package with the last release. `npm run bench:release -- --help` explains
 * the options, METHOD.md the figures.
 */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { LAST_RELEASE } from '../test/upgrades/releases.ts';
import { noiseLines, watchOthers } from './cpu-use.ts';
import { describeMachine, machineLine } from './machine.ts';
import { median } from './median.ts';
import { names, positive, runBenchmark } from './options.ts';
import { alternate, type Paired, type Side } from './release/alternate.ts';
import { compare, type Round } from './release/compare.ts';
import { installCheckout, installRelease } from './release/install.ts';
import { commandMs, JOBS, type Sizes } from './release/jobs.ts';
import { enterPrivateNetwork } from './transfer/network.ts';

const ALL = Object.keys(JOBS) as (keyof typeof JOBS)[];
const FULL: Sizes = {
  runs: { commands: 30, small: 10 },
  idleSeconds: 10,
  mib: 1024,
  files: 5_000,
  peers: 100_000,
  loadSeconds: 1,
};
const SHORT: Sizes = {
  runs: { commands: 6, small: 2 },
  idleSeconds: 1,
  mib: 64,
  files: 500,
  peers: 10_000,
  loadSeconds: 0.3,
};
/** No round begins that would end later than this after the start. */
const MAX_MS = 9 * 60_000;
const NODE_RUNS = 9;

const HELP = `usage: npm run bench:release -- [options]

  --only JOBS   comma-separated (default ${ALL.join(',')})
  --rounds N    with each version (default 4, or 1 with --short)
  --short       small jobs, for a first look
  --data DIR    where all files are (default bench/build)`;

await runBenchmark(async () => {
  const { values } = parseArgs({
    options: {
      only: { type: 'string', default: ALL.join(',') },
      rounds: { type: 'string' },
      short: { type: 'boolean', default: false },
      data: { type: 'string', default: join(import.meta.dirname, 'build') },
      help: { type: 'boolean', default: false },
    },
  });
  if (values.help) {
    console.log(HELP);
    return 0;
  }
  const jobs = names('--only', values.only, ALL);
  const wantedRounds = positive('--rounds', values.rounds ?? (values.short ? '1' : '4'));
  enterPrivateNetwork();
  mkdirSync(values.data, { recursive: true });
  const folder = mkdtempSync(resolve(values.data, 'release-'));
  process.on('exit', () => rmSync(folder, { recursive: true, force: true }));
  for (const name of Object.keys(process.env)) if (/^(XDG|SWARMKEEPER)_/.test(name)) delete process.env[name];
  process.env.NODE_COMPILE_CACHE = join(folder, 'cache');

  const launchers = {
    before: await installRelease(LAST_RELEASE, join(folder, 'before')),
    now: await installCheckout(join(folder, 'now')),
  };
  const runRound = async (sizes: Sizes, round: number): Promise<Round> => {
    const figures: Paired = { before: [], now: [], ratios: [] };
    for (const job of jobs) {
      const runOnce = (side: Side) => JOBS[job]({ ...sizes, folder, launcher: launchers[side] });
      const { before, now, ratios } = await alternate(sizes.runs[job] ?? 1, round, runOnce);
      figures.before.push(...before);
      figures.now.push(...now);
      figures.ratios.push(...ratios);
    }
    const nodeTimes = Array.from({ length: NODE_RUNS }, () => commandMs([process.execPath, '-e', '0']));
    return { ...figures, nodeMs: median(nodeTimes) };
  };

  console.error('filling the caches of compiled code');
  await runRound(SHORT, 0);
  const othersShare = watchOthers();
  const rounds: Round[] = [];
  for (let roundMs = 0; rounds.length < wantedRounds && performance.now() + roundMs < MAX_MS; ) {
    console.error(`round ${rounds.length + 1} of ${wantedRounds}`);
    const began = performance.now();
    rounds.push(await runRound(values.short ? SHORT : FULL, rounds.length));
    roundMs = performance.now() - began;
  }
  const { table, grown } = compare(rounds, LAST_RELEASE.version);
  const verdict = grown.length > 0 ? grown : ['Nothing has grown by more than a tenth.'];
  const head = `${machineLine(describeMachine())}; rounds: ${rounds.length}`;
  console.log([head, '', ...table, '', ...verdict, ...noiseLines(othersShare())].join('\n'));
  return grown.length > 0 ? 1 : 0;
});
