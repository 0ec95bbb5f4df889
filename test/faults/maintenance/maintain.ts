import type { TestContext } from 'node:test';
import { Random } from '../../../src/runtime/testing/random.ts';
import { startArtemis } from '../../harness/brokers/artemis.ts';
import { temporaryFolder } from '../../harness/start-swarmkeeper.ts';
import { Lan } from '../../network/lan.ts';
import { type Scene, scenesUnderLoad } from '../stage.ts';
import { Operator } from './operator.ts';
import { MACHINES, Site } from './site.ts';

/** Chooses the order of the tasks and of the instances, and which are killed. `npm run test:soak` tries other seeds. */
export const SEED = Number(process.env.SEED ?? 1);
/** The limit for a test that hangs. Here, six subtests with 23 starts of instances share it. */
export const TIMEOUT_MS = 450_000;

/** `grow` includes shrinking again. */
export const TASKS = ['replaceDisks', 'grow', 'changeAddresses', 'delayNames', 'changeKey'] as const;
export type Task = (typeof TASKS)[number];

/** Does each of these tasks once, under load. The checks of the stage follow each task. */
export async function maintain(t: TestContext, transport: 'udp' | 'jms', chosen: readonly Task[]): Promise<void> {
  await using folder = await temporaryFolder();
  await using lan = await Lan.open(MACHINES);
  await lan.separate({ block: 'groups' });
  // This process is now a host of the isolated network, and so is the broker.
  await using broker = transport === 'jms' ? await startArtemis({ host: '0.0.0.0' }) : undefined;
  const site = new Site(folder.path, lan, broker);
  const random = new Random(SEED);
  const tasks = random.shuffled<Task | 'shrink'>([...chosen]);
  // The other tasks are harder with three voters than with five, and much cheaper.
  tasks.splice(tasks.indexOf('grow') + 1, 0, 'shrink');

  const scenes: Record<string, Scene> = {};
  for (const task of tasks) {
    scenes[task] = async (stage) => {
      const operator = new Operator(stage, site, random);
      await operator[task]();
      await operator.followAdvice();
      await stage.voters(stage.alive.length);
    };
  }
  await scenesUnderLoad(t, site.stageOptions(), scenes);
}
