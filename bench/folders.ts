import { join } from 'node:path';
import { type Machine, ShapedLan } from '../test/network/shaped-lan.ts';
import { reportFigures } from './folders/report.ts';
import { rsync } from './folders/rsync.ts';
import { Stage } from './folders/stage.ts';
import { type Figures, firstShare, type OnStage, STEPS } from './folders/steps.ts';
import { swarmkeeper } from './folders/swarmkeeper.ts';
import { syncthing } from './folders/syncthing.ts';
import type { FolderSystem } from './folders/system.ts';
import { DATA_OPTION, JSON_OPTION, runBenchmark } from './runner/benchmark.ts';
import { scratchFolder } from './runner/folders.ts';
import { LAUNCHER } from './runner/install.ts';
import {
  namesOf,
  option,
  optional,
  PATH,
  POSITIVE,
  POSITIVE_COUNT,
  selection,
  UsageError,
  type Values,
} from './runner/options.ts';
import type { Report } from './runner/report.ts';

const SYSTEMS = { swarmkeeper, rsync, syncthing };

const OPTIONS = {
  steps: selection([...namesOf(STEPS), 'share'], 'what to measure'),
  systems: selection(namesOf(SYSTEMS), 'what to compare'),
  files: option(POSITIVE_COUNT, 100_000, 'files of the step many, a multiple of 100'),
  beside: option(
    POSITIVE_COUNT,
    20_000,
    'files beside the note in the steps note and idle; met and MISSED assume the default',
  ),
  idle: optional(POSITIVE, 'seconds of the step idle (default: the time between two full scans)'),
  followers: option(POSITIVE_COUNT, 10, 'machines that follow in the step saving'),
  crowd: option(POSITIVE_COUNT, 30, 'machines that follow in the step crowd'),
  versions: option(POSITIVE_COUNT, 500, 'versions in each half of the step memory'),
  earlier: optional(PATH, 'another bin/swarmkeeper, to compare with in the step share'),
  data: DATA_OPTION,
  json: JSON_OPTION,
};

await runBenchmark({
  description: 'Measures what it costs to keep copies of a folder up to date. Needs root.',
  options: OPTIONS,
  examples: ['--steps changes,many --files 10000'],
  check({ files }) {
    if (files % 100 !== 0) throw new UsageError('--files: must be a multiple of 100');
  },
  run,
});

async function run(options: Values<typeof OPTIONS>, report: Report): Promise<void> {
  const { steps, systems, earlier, data, json: _, ...sizes } = options;
  const directory = scratchFolder(data);
  const lan = new ShapedLan();
  const machines: Machine[] = [];
  const stagesOf =
    (system: FolderSystem): OnStage =>
    async (followers, use) => {
      while (machines.length <= followers) machines.push(lan.add(Number.POSITIVE_INFINITY));
      const stage = new Stage(system, lan, machines.slice(0, 1 + followers), join(directory, 'stage'));
      return await use(stage).finally(() => stage.close());
    };
  const figures: Record<string, Figures> = {};
  for (const step of steps.filter((each) => each !== 'share')) {
    for (const name of systems) {
      await report.attempt(`${step}, ${name}`, async () => {
        const measured = await STEPS[step](stagesOf(SYSTEMS[name]), sizes);
        console.error(`  ${JSON.stringify(measured)}`);
        figures[name] = { ...figures[name], ...measured };
      });
    }
  }
  const launchers = earlier === undefined ? [LAUNCHER] : [LAUNCHER, earlier];
  const shareSeconds = steps.includes('share') ? await firstShare(launchers, directory) : [];
  reportFigures(report, { ...sizes, figures, shareSeconds });
}
