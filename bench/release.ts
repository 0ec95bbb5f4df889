import { join } from 'node:path';
import { LAST_RELEASE, RELEASES, releaseOf } from '../test/upgrades/releases.ts';
import { median } from './median.ts';
import { alternate, type Compared, type Side } from './release/alternate.ts';
import { compare } from './release/compare.ts';
import { commandMs, JOBS, type Sizes } from './release/jobs.ts';
import { DATA_OPTION, runBenchmark } from './runner/benchmark.ts';
import { scratchFolder } from './runner/folders.ts';
import { installCheckout, installRelease, type Subject } from './runner/install.ts';
import { flag, namesOf, oneOf, option, optional, POSITIVE_COUNT, selection } from './runner/options.ts';
import { enterPrivateNetwork } from './transfer/network.ts';

const FULL: Sizes = { idleSeconds: 10, mib: 1024, files: 5_000, peers: 100_000, loadSeconds: 1 };
const SHORT: Sizes = { idleSeconds: 1, mib: 64, files: 500, peers: 10_000, loadSeconds: 0.3 };
/** Single runs of the short jobs differ by a third. */
const LEAST_PAIRS: Record<keyof typeof JOBS, number> = {
  commands: 30,
  idle: 3,
  small: 10,
  large: 3,
  files: 3,
  announces: 3,
};
const NODE_RUNS = 31;
const VERSION = oneOf(RELEASES.map(({ version }) => version));

async function install(against: string, program: string | undefined): Promise<Record<Side, Required<Subject>>> {
  return {
    before: await installRelease(releaseOf(against)),
    now: program === undefined ? await installCheckout() : await installRelease(releaseOf(program)),
  };
}

function reportRepeat({ name, ratios }: Compared): void {
  console.error(`  ${name}: ratio ${median(ratios).toFixed(2)} after ${ratios.length} pairs; measuring again`);
}

await runBenchmark({
  description: 'Compares the CPU time and memory of this checkout with the last release. Needs root.',
  options: {
    only: selection(namesOf(JOBS), 'the jobs'),
    against: option(VERSION, LAST_RELEASE.version, 'the release to compare with'),
    program: optional(VERSION, 'measure this release instead of the checkout'),
    pairs: optional(POSITIVE_COUNT, 'at least this many pairs of runs for each job'),
    short: flag('small jobs, for a first look'),
    data: DATA_OPTION,
  },
  async subject({ against, program }) {
    const { before, now } = await install(against, program);
    return { description: `${now.description}; against ${before.description}` };
  },
  async run({ only: jobs, against, program, pairs, short, data }, report) {
    const installed = await install(against, program);
    const folder = scratchFolder(data);
    enterPrivateNetwork();
    for (const name of Object.keys(process.env)) if (/^(XDG|SWARMKEEPER)_/.test(name)) delete process.env[name];
    // A cache grows with the code that has run, and takes memory. Other benchmarks have filled only that of the checkout.
    process.env.NODE_COMPILE_CACHE = join(folder, 'compiled');

    const figures: Compared[] = [];
    for (const job of jobs) {
      console.error(job);
      const runOnce = (sizes: Sizes, side: Side) => JOBS[job]({ ...sizes, folder, launcher: installed[side].launcher });
      // These fill the caches of compiled code.
      await runOnce(SHORT, 'before');
      await runOnce(SHORT, 'now');
      const measure = (side: Side) => runOnce(short ? SHORT : FULL, side);
      figures.push(...(await alternate(pairs ?? LEAST_PAIRS[job], measure, reportRepeat)));
    }
    const nodeMs = median(Array.from({ length: NODE_RUNS }, () => commandMs([process.execPath, '-e', '0'])));
    const { rows, grown } = compare(figures, against, nodeMs);
    report.table(rows, 2);
    for (const text of grown) report.wrong(text, 'GROWN');
    if (grown.length === 0) report.paragraph(['Nothing has grown by more than a tenth.']);
  },
});
