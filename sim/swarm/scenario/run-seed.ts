// One seed: it chooses a story, plays it with a few whole peers, and reports the first check that fails.

import { type EntryActionName, playEntryStory } from '../entries/play.ts';
import { Violation, World } from '../world/world.ts';
import { type ActionName, Chaos } from './chaos.ts';
import { checkRecovery, checkRest, checkSeeders, PATIENCE_MS } from './checks.ts';
import { Room } from './room.ts';
import { Story } from './story.ts';
import { isEntryStory, type StoryName, storyOf, type TransferStoryName } from './story-names.ts';

/** Narrows what a seed may choose, so that a search for one kind of fault is short. */
export interface Focus {
  readonly story: StoryName;
  readonly actions?: readonly (ActionName | EntryActionName)[];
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

async function play(world: World, name: StoryName, actions: Focus['actions']): Promise<void> {
  const room = new Room(world);
  world.log('---', `story ${name} over ${room.transport}`);
  room.watch().catch((error) => world.fail(error));
  await (isEntryStory(name) ? playEntryStory(room, name, actions) : playTransfer(room, name, actions));
  await room.close();
}

async function playTransfer(room: Room, name: TransferStoryName, actions: Focus['actions']): Promise<void> {
  const { world } = room;
  const names = ['ann', 'bob', 'cat', 'dan'].slice(0, world.random.pick([2, 2, 2, 2, 3, 3, 4]));
  const [publisher, ...receivers] = names.map((host) => room.addUser(host));
  const story = new Story(name, publisher, receivers);
  const chaos = new Chaos(world, story, actions);
  await room.startAll();
  await chaos.run();
  if (!(await world.until(() => chaos.isOver, PATIENCE_MS))) throw room.hang();
  await room.startAll();
  world.log('---', 'the faults are over');
  await checkRest(world, story);
  await checkSeeders(world, story, room.install('new'));
  world.log('---', 'everybody asks again');
  await checkRecovery(world, story);
}
