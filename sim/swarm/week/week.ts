// Machines come and go for seven days, while a path is delivered each night and the sender restarts.

import type { Program } from '../scenario/program.ts';
import { Violation, World } from '../world/world.ts';
import { Farm } from './farm.ts';
import type { WeekOptions, WeekOutcome } from './week-options.ts';

const NIGHTS = 7;
const CHECK_MS = 200;
/** A machine that is on gets a delivery within this time. */
const PATIENCE_MS = 120_000;
/** The sender notices a new machine several times over. */
const NOTICED_MS = 20_000;
const EXPIRY_MS = 8 * 24 * 3_600_000;

/**
 * Delivers a changing path on seven nights. Each day, the sender and most machines stop or lose power, and some stay
 * off for days. A day is short; only the eight days until an expiry pass in full, with all machines off. It checks:
 *
 * - `false-claim`: a machine that the sender counts has exactly the delivered files, at the same path.
 * - `lost-machine`: the sender always counts every machine, and each one once.
 * - `unfinished`, `behind`: once all machines have returned, the delivery ends, and all have the last version.
 * - `after-the-end`: an expired delivery reaches nobody, and a complete private one reaches no new machine of the
 *   label.
 */
export async function simulateWeek(options: WeekOptions, print?: (line: string) => void): Promise<WeekOutcome> {
  const world = new World(options.seed, print);
  const farm = new Farm(world, options);
  const play = async () => {
    await playWeek(world, farm, options.dayMs);
    await playAftermath(world, farm, options.mode === 'update');
    return undefined;
  };
  const describe = (error: Error) => (error instanceof Violation ? `${error.check}: ${error.message}` : error.stack);
  const violation = await world.run(play).catch(describe);
  const machineStarts = farm.nodes.reduce((sum, { starts }) => sum + starts, 0);
  return { violation, claims: farm.claims, senderStarts: farm.sender.starts, machineStarts };
}

async function playWeek(world: World, farm: Farm, dayMs: number): Promise<void> {
  const { random } = world;
  const { sender, nodes } = farm;
  const startAll = () => Promise.all([sender, ...nodes].map((each) => each.start()));
  await startAll();
  await sender.call((peer) => peer.machines());
  await world.sleep(NOTICED_MS);
  // Short times are as likely as long ones, so many faults come during a transfer.
  const aWhile = () => world.sleep(world.anyMs(100, dayMs / 3));
  const cycle = async (program: Program, returns: boolean) => {
    await aWhile();
    await switchOff(program);
    await aWhile();
    if (returns) await program.start();
  };
  for (let night = 1; night <= NIGHTS; night++) {
    world.log('---', `night ${night}`);
    await farm.deliver();
    const cycles = nodes.filter(() => random.chance(0.6)).map((node) => cycle(node, random.chance(0.6)));
    await Promise.all([...cycles, cycle(sender, true), watch(world, farm, dayMs)]);
  }
  world.log('---', 'all machines return');
  await startAll();
  await reach(world, farm, () => farm.delivery?.state === 'complete');
  const behind = nodes.find((node) => farm.differences(node).length > 0);
  if (behind) throw new Violation('behind', `${behind.machine.name} lacks the last version`);
}

/** A complete delivery reaches a new machine of the label only if it is public. An expired one reaches nobody. */
async function playAftermath(world: World, farm: Farm, isPublic: boolean): Promise<void> {
  const { sender, nodes } = farm;
  const getsNothing = async (program: Program) => {
    await Promise.all([sender.start(), program.start()]);
    await watch(world, farm, NOTICED_MS);
    if (program.contents.some(({ version }) => version?.number === sender.contents[0].version?.number)) {
      throw new Violation('after-the-end', `${program.machine.name} got a delivery that had ended`);
    }
    await program.stop();
  };
  const [late] = nodes;
  await Promise.all([switchOff(sender), late.stop()]);
  const newcomer = farm.install('new');
  if (isPublic) {
    nodes.push(newcomer);
    await Promise.all([sender.start(), newcomer.start()]);
    await world.until(() => farm.differences(newcomer).length === 0, PATIENCE_MS);
    await reach(world, farm, () => farm.delivery?.state === 'complete');
  } else await getsNothing(newcomer);
  await farm.deliver();
  await reach(world, farm, () => farm.delivery?.missing.length === 1);
  await Promise.all([sender, ...nodes].map((each) => each.stop()));
  await world.sleep(EXPIRY_MS);
  await getsNothing(late);
  await reach(world, farm, () => farm.delivery?.state === 'expired' && farm.delivery.missing.length === 1);
}

async function switchOff(program: Program): Promise<void> {
  const { disk, world } = program.machine;
  if (world.random.chance(0.5)) return await program.stop();
  program.kill('loses power');
  disk.root.cutPower(world.random);
}

async function watch(world: World, farm: Farm, ms: number, isOver = () => false): Promise<void> {
  const endMs = world.now + ms;
  do {
    await world.sleep(CHECK_MS);
    farm.check();
  } while (world.now < endMs && !isOver());
}

async function reach(world: World, farm: Farm, goal: () => boolean): Promise<void> {
  await watch(world, farm, PATIENCE_MS, goal);
  if (!goal()) throw new Violation('unfinished', `the sender says ${JSON.stringify(farm.delivery)}`);
}
