import { join } from 'node:path';
import { type Machine, ShapedLan } from '../test/network/shaped-lan.ts';
import { rsync } from './folders/rsync.ts';
import { Stage } from './folders/stage.ts';
import { type OnStage, STEPS } from './folders/steps.ts';
import { swarmkeeper } from './folders/swarmkeeper.ts';
import { syncthing } from './folders/syncthing.ts';
import type { FolderSystem } from './folders/system.ts';
import { DATA_OPTION, JSON_OPTION, runBenchmark } from './runner/benchmark.ts';
import { scratchFolder } from './runner/folders.ts';
import { namesOf, option, POSITIVE_COUNT, selection, type Values } from './runner/options.ts';
import { isMeasured, type Report } from './runner/report.ts';
import { format } from './table.ts';

const SYSTEMS = { swarmkeeper, rsync, syncthing };

const OPTIONS = {
  steps: selection(namesOf(STEPS), 'what to measure'),
  systems: selection(namesOf(SYSTEMS), 'what to compare'),
  followers: option(POSITIVE_COUNT, 10, 'machines that follow in the step saving'),
  crowd: option(POSITIVE_COUNT, 30, 'machines that follow in the step crowd'),
  data: DATA_OPTION,
  json: JSON_OPTION,
};

await runBenchmark({
  description: 'Measures what it costs to keep copies of a folder up to date. Needs root.',
  options: OPTIONS,
  examples: ['--steps saving --followers 2'],
  run,
});

async function run(options: Values<typeof OPTIONS>, report: Report): Promise<void> {
  const { steps, systems, followers, crowd } = options;
  const directory = scratchFolder(options.data);
  const lan = new ShapedLan();
  const machines: Machine[] = [];
  const stagesOf =
    (system: FolderSystem): OnStage =>
    async (count, use) => {
      while (machines.length <= count) machines.push(lan.add(Number.POSITIVE_INFINITY));
      const stage = new Stage(system, lan, machines.slice(0, 1 + count), join(directory, 'stage'));
      return await use(stage).finally(() => stage.close());
    };
  const figures: Record<string, Record<string, number>> = { saving: {}, crowd: {} };
  for (const step of steps) {
    for (const name of systems) {
      await report.attempt(`${step}, ${name}`, async () => {
        figures[step][name] = await STEPS[step].measure(stagesOf(SYSTEMS[name]), options);
      });
    }
  }
  const cell = (value: number | undefined) => (isMeasured(value) ? format(value, 2) : '');
  const rows = steps.map((step) => [STEPS[step].title, ...systems.map((name) => cell(figures[step][name]))]);
  report.results({ followers, crowd, figures });
  report.lines(`followers: ${followers}; a crowd: ${crowd}`);
  report.table([['', ...systems], ...rows]);
  report.atMost('saving: ours / syncthing', 1.2, figures.saving.swarmkeeper / figures.saving.syncthing);
  report.atMost(STEPS.crowd.title, 1.1, figures.crowd.swarmkeeper);
}
