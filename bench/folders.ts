/**
 * Measures what it costs to keep copies of a folder up to date. `npm run bench:folders -- --help` explains the options, METHOD.md
 * the figures.
 */
import { mkdirSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { type Machine, ShapedLan } from '../test/network/shaped-lan.ts';
import { watchOthers } from './cpu-use.ts';
import { asText, type Results } from './folders/report.ts';
import { rsync } from './folders/rsync.ts';
import { Stage } from './folders/stage.ts';
import { type Figures, firstShare, type OnStage, STEPS } from './folders/steps.ts';
import { LAUNCHER, swarmkeeper } from './folders/swarmkeeper.ts';
import { syncthing } from './folders/syncthing.ts';
import type { FolderSystem } from './folders/system.ts';
import { describeMachine } from './machine.ts';
import { count, names, positive, positiveCount, runBenchmark, UsageError } from './options.ts';

const SYSTEMS = { swarmkeeper, rsync, syncthing };
const ALL_SYSTEMS = Object.keys(SYSTEMS) as (keyof typeof SYSTEMS)[];
const ALL_STEPS = [...Object.keys(STEPS), 'share'] as (keyof typeof STEPS | 'share')[];

const HELP = `usage: npm run bench:folders -- [options]

  --steps NAMES    comma-separated: ${ALL_STEPS.join(', ')} (default all)
  --systems NAMES  comma-separated: ${ALL_SYSTEMS.join(', ')} (default all)
  --files N        files of the step many, a multiple of 100 (default 100000)
  --beside N       files beside the note in the steps note and idle (default 20000, for which the targets hold)
  --idle SECONDS   length of the step idle (default: see METHOD.md)
  --followers N    machines that follow in the step saving (default 10)
  --crowd N        machines that follow in the step crowd (default 30)
  --versions N     versions in each half of the step memory (default 500)
  --earlier PATH   bin/swarmkeeper of another checkout, to compare with in the step share
  --data DIR       where all files are (default bench/build)
  --json           one JSON object instead of the table

example: npm run bench:folders -- --steps changes,many --files 10000`;

function parse() {
  const { values } = parseArgs({
    options: {
      steps: { type: 'string', default: ALL_STEPS.join(',') },
      systems: { type: 'string', default: ALL_SYSTEMS.join(',') },
      files: { type: 'string', default: '100000' },
      beside: { type: 'string', default: '20000' },
      idle: { type: 'string' },
      followers: { type: 'string', default: '10' },
      crowd: { type: 'string', default: '30' },
      versions: { type: 'string', default: '500' },
      earlier: { type: 'string' },
      data: { type: 'string', default: join(import.meta.dirname, 'build') },
      json: { type: 'boolean', default: false },
      help: { type: 'boolean', default: false },
    },
  });
  const sizes = {
    files: count('--files', values.files),
    beside: positiveCount('--beside', values.beside),
    idle: values.idle === undefined ? undefined : positive('--idle', values.idle),
    followers: count('--followers', values.followers),
    crowd: count('--crowd', values.crowd),
    versions: count('--versions', values.versions),
  };
  if (Object.values(sizes).includes(0))
    throw new UsageError('--files, --followers, --crowd and --versions must be above 0');
  if (sizes.files % 100 !== 0) throw new UsageError('--files: must be a multiple of 100');
  return {
    ...values,
    sizes,
    steps: names('--steps', values.steps, ALL_STEPS),
    systems: names('--systems', values.systems, ALL_SYSTEMS),
    data: resolve(values.data),
  };
}

async function run({ steps, systems, sizes, earlier, data }: ReturnType<typeof parse>): Promise<Results> {
  const directory = join(data, `folders-${process.pid}`);
  mkdirSync(directory, { recursive: true });
  const lan = new ShapedLan();
  const machines: Machine[] = [];
  const stagesOf =
    (system: FolderSystem): OnStage =>
    async (followers, use) => {
      while (machines.length <= followers) machines.push(lan.add(Number.POSITIVE_INFINITY));
      const stage = new Stage(system, lan, machines.slice(0, 1 + followers), join(directory, 'stage'));
      return await use(stage).finally(() => stage.close());
    };
  try {
    const others = watchOthers();
    const figures: Record<string, Figures> = {};
    for (const step of steps.filter((each) => each !== 'share')) {
      for (const name of systems) {
        const measured = await STEPS[step](stagesOf(SYSTEMS[name]), sizes);
        console.error(`${step}, ${name}: ${JSON.stringify(measured)}`);
        figures[name] = { ...figures[name], ...measured };
      }
    }
    const launchers = earlier === undefined ? [LAUNCHER] : [LAUNCHER, resolve(earlier)];
    const shareSeconds = steps.includes('share') ? await firstShare(launchers, directory) : [];
    return { machine: describeMachine(), ...sizes, figures, shareSeconds, others: others() };
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

async function main(): Promise<number> {
  const options = parse();
  if (options.help) console.log(HELP);
  else console.log(options.json ? JSON.stringify(await run(options)) : asText(await run(options)));
  return 0;
}

await runBenchmark(main);
