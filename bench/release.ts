import { LAST_RELEASE } from '../test/upgrades/releases.ts';
import { median } from './median.ts';
import { alternate, type Paired, type Side } from './release/alternate.ts';
import { compare, type Round } from './release/compare.ts';
import { commandMs, JOBS, type Sizes } from './release/jobs.ts';
import { DATA_OPTION, runBenchmark } from './runner/benchmark.ts';
import { scratchFolder } from './runner/folders.ts';
import { installCheckout, installRelease, LAUNCHER } from './runner/install.ts';
import { flag, namesOf, optional, POSITIVE_COUNT, selection } from './runner/options.ts';
import { enterPrivateNetwork } from './transfer/network.ts';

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

await runBenchmark({
  description: 'Compares the processor time and memory of this checkout with the last release. Needs root.',
  options: {
    only: selection(namesOf(JOBS), 'the jobs'),
    rounds: optional(POSITIVE_COUNT, 'with each version (default 4, or 1 with --short)'),
    short: flag('small jobs, for a first look'),
    data: DATA_OPTION,
  },
  async subject() {
    const { description } = await installCheckout();
    const release = await installRelease(LAST_RELEASE);
    return { description: `${description}; against ${release.description}` };
  },
  async run({ only: jobs, short, data, rounds: wantedRounds = short ? 1 : 4 }, report) {
    const launchers = { before: (await installRelease(LAST_RELEASE)).launcher, now: LAUNCHER };
    const folder = scratchFolder(data);
    enterPrivateNetwork();
    for (const name of Object.keys(process.env)) if (/^(XDG|SWARMKEEPER)_/.test(name)) delete process.env[name];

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
    const rounds: Round[] = [];
    for (let roundMs = 0; rounds.length < wantedRounds && performance.now() + roundMs < MAX_MS; ) {
      console.error(`round ${rounds.length + 1} of ${wantedRounds}`);
      const began = performance.now();
      rounds.push(await runRound(short ? SHORT : FULL, rounds.length));
      roundMs = performance.now() - began;
    }
    const { rows, grown } = compare(rounds, LAST_RELEASE.version);
    report.lines(`rounds: ${rounds.length}`);
    report.table(rows, 2);
    for (const text of grown) report.wrong(text, 'GROWN');
    if (grown.length === 0) report.paragraph(['Nothing has grown by more than a tenth.']);
  },
});
