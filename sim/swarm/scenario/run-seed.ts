import { PORT } from '../peer-process.ts';
import { Machine } from '../world/machine.ts';
import { Network } from '../world/network.ts';
import { Violation, World } from '../world/world.ts';
import { type ActionName, Chaos } from './chaos.ts';
import { checkRecovery, checkRest, checkSeeders, PATIENCE_MS, silenceCheck } from './checks.ts';
import { Program } from './program.ts';
import { Story } from './story.ts';
import { type StoryName, storyOf } from './story-names.ts';
import { User } from './user.ts';

const LONGEST_RUN_MS = 8 * PATIENCE_MS;

/** Narrows what a seed may choose, so that a search for one kind of fault is short. */
export interface Focus {
  readonly story: StoryName;
  readonly actions: readonly ActionName[];
}

export interface SeedOutcome {
  readonly story: StoryName;
  /** The first check that failed. */
  readonly violation: { readonly check: string; readonly message: string } | undefined;
  /** See `World.fingerprint`. */
  readonly fingerprint: string;
  readonly events: number;
  readonly simulatedMs: number;
}

/**
 * Runs a few whole peers through the commands and faults of a seed.
 * @param print gets the trace, with the peers' debug logs
 */
export async function runSeed(seed: number, focus?: Focus, print?: (line: string) => void): Promise<SeedOutcome> {
  const world = new World(seed, print);
  const story = focus?.story ?? storyOf(seed);
  let violation: SeedOutcome['violation'];
  try {
    await world.run(() => play(world, story, focus?.actions));
  } catch (error) {
    const isCheck = error instanceof Violation;
    violation = isCheck
      ? { check: error.check, message: error.message }
      : { check: 'crash', message: `${(error as Error).stack}` };
  }
  return { story, violation, fingerprint: world.fingerprint, events: world.events, simulatedMs: world.now };
}

async function play(world: World, name: StoryName, actions: readonly ActionName[] | undefined): Promise<void> {
  const { random } = world;
  const network = new Network<Machine>(world);
  network.jitterMs = random.pick([0, 1, 20]);
  const transport = random.pick(['tcp', 'tcp', 'tcp', 'tcp', 'both', 'utp'] as const);
  const install = (host: string) => {
    const machine = new Machine(network, host, random.pick([100e3, 1e6, 100e6]));
    machine.slowestWorkMs = random.pick([0.5, 10, 100]);
    return new Program(machine, {
      transport,
      port: random.pick([PORT, 0]),
      logging: { level: 'debug', format: 'json' },
    });
  };
  const names = ['ann', 'bob', 'cat', 'dan'].slice(0, random.pick([2, 2, 2, 2, 3, 3, 4]));
  const users = names.map((host) => new User(install(host)));
  const story = new Story(name, users[0], users.slice(1));
  const chaos = new Chaos(world, story, actions);
  watch(world, users).catch((error) => world.fail(error));

  world.log('---', `story ${name} over ${transport}; ann publishes`);
  await startAll(users);
  await chaos.run();
  if (!(await world.until(() => chaos.isOver, PATIENCE_MS))) throw hang(users);
  await startAll(users);
  world.log('---', 'the faults are over');
  await checkRest(world, story);
  await checkSeeders(world, story, install('new'));
  world.log('---', 'everybody asks again');
  await checkRecovery(world, story);
  await Promise.all(users.map(({ program }) => program.stop()));
  for (const user of users) {
    user.program.chunks.check();
    user.checkEdits();
  }
}

async function startAll(users: readonly User[]): Promise<void> {
  await Promise.all(users.map(({ program }) => program.start()));
  const down = users.find(({ program }) => program.state !== 'running');
  if (down) throw new Violation('recovery', `${down.machine.name} cannot start`);
}

/** Runs beside the whole scenario. */
async function watch(world: World, users: readonly User[]): Promise<void> {
  const checks = users.map((user) => silenceCheck(world, user));
  while (world.now < LONGEST_RUN_MS) {
    await world.sleep(1_000);
    for (const check of checks) check();
  }
  throw hang(users);
}

function hang(users: readonly User[]): Violation {
  const states = users.map(({ machine, program, pending }) =>
    [`${machine.name} is ${program.state}`, ...pending.values().map(({ text }) => `"${text}" never ends`)].join(', '),
  );
  return new Violation('hang', states.join('; '));
}
