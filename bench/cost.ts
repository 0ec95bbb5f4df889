import { LAST_RELEASE } from '../test/upgrades/releases.ts';
import { enterClientNetwork } from './clients/network.ts';
import { type Result, reportCosts } from './cost/report.ts';
import { SIZES } from './cost/sizes.ts';
import { measureCost } from './cost/trial.ts';
import { JSON_OPTION, runBenchmark } from './runner/benchmark.ts';
import { scratchFolder } from './runner/folders.ts';
import { installRelease, LAUNCHER } from './runner/install.ts';
import { listOf, namesOf, oneOf, option, optional, PATH, POSITIVE_COUNT, selection } from './runner/options.ts';

await runBenchmark({
  description: `Measures the CPU time, memory and bytes written per day of one instance with default settings. Needs root.
Each peer announces every half hour. The system release is Swarmkeeper ${LAST_RELEASE.version}.`,
  options: {
    sizes: selection(namesOf(SIZES), '2,000, 200,000 and two million peers'),
    systems: option(listOf(oneOf(['swarmkeeper', 'release'])), 'swarmkeeper', 'what to compare'),
    speed: optional(POSITIVE_COUNT, "of the tracker's clock during the half hour (default 18, and 6 for large)"),
    seconds: option(POSITIVE_COUNT, 30, 'of the window in real time, which gives the CPU time'),
    data: option(PATH, '/dev/shm', 'holds the image of the disk; a fast clock needs fast syncs'),
    json: JSON_OPTION,
  },
  operands: 'sizes',
  examples: ['medium --systems swarmkeeper,release'],
  async run({ sizes, systems, speed, seconds, data }, report) {
    enterClientNetwork();
    const results: Result[] = [];
    for (const size of sizes) {
      for (const system of systems) {
        await report.attempt(`${size}, ${system}`, async () => {
          const { peers, speed: defaultSpeed } = SIZES[size];
          const launcher = system === 'release' ? (await installRelease(LAST_RELEASE)).launcher : LAUNCHER;
          const folder = scratchFolder(data);
          const cost = await measureCost({ launcher, folder, peers, speed: speed ?? defaultSpeed, seconds });
          for (const problem of cost.problems) report.wrong(`${size}, ${system}, ${problem}`);
          results.push({ size, system, ...cost });
        });
      }
    }
    report.results({ results });
    reportCosts(report, results);
  },
});
