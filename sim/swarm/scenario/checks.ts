// What must come true once the faults are over. Each function throws a `Violation`.

import { isDeepStrictEqual } from 'node:util';
import type { ContentStatus } from '../../../src/sharing/base/peer-control.ts';
import { Violation, type World } from '../world/world.ts';
import { describe, type Program } from './program.ts';
import { NAME, readTree, SOURCE_PATH } from './source.ts';
import type { Story } from './story.ts';
import type { User } from './user.ts';

/** Longer than the peer's longest pause between two attempts. */
export const PATIENCE_MS = 180_000;
/** Users are promised a reason after ten seconds. A content looks for a stall only at its ticks. */
const STALL_LIMIT_MS = 13_000;

export type Complaint = readonly [check: string, message: string];

/** Without any further command, each download finishes if its bytes are reachable, and otherwise says why. */
export async function checkRest(world: World, story: Story): Promise<void> {
  await eventually(world, function* () {
    for (const user of story.users) {
      const { name } = user.machine;
      user.checkOrders();
      if (user.lostAddition) yield ['last-command', `after "${user.lostAddition}", ${name} has nothing`];
      if (user.entries.lost) yield ['lost-entry', `${name} no longer lists ${user.entries.lost}`];
      if (user.unreportedEdit) yield ['lost-edit', `${name} has renamed ${user.unreportedEdit} in silence`];
      for (const content of user.program.contents) {
        const check = faultAtRest(story, user, content);
        if (check) yield [check, `${name} stays at ${describe(content)}`];
      }
    }
  });
}

/** Returns a function to call about every second. It checks that no transfer stands still for long without a reason. */
export function silenceCheck(world: World, { program }: User): () => void {
  let since = new Map<string, number>();
  return () => {
    const before = since;
    since = new Map();
    for (const content of program.contents) {
      if (!isWorking(content) || content.stall) continue;
      const key = `${program.changes} ${describe(content)} ${content.downloaded}`;
      since.set(key, before.get(key) ?? world.now);
      if (world.now - since.get(key)! <= STALL_LIMIT_MS) continue;
      throw new Violation('silent', `${program.machine.name} gives no reason for ${describe(content)}`);
    }
  };
}

/** A new machine that reaches only one seeder, and knows only the sha1, finds it and gets the content. */
export async function checkSeeders(world: World, story: Story, newcomer: Program): Promise<void> {
  const { network } = newcomer.machine;
  for (const { program, machine } of story.users) {
    const content = world.random.pick(program.contents.filter(isPublicSeed));
    if (!content) continue;
    const { sha1 } = content;
    const has = ({ contents }: Program) => contents.some((each) => each.sha1 === sha1 && isPublicSeed(each));
    network.isCut = (...ends) => ends.includes(newcomer.machine) && !ends.includes(machine);
    await newcomer.start();
    newcomer.machine.log(`user: get ${sha1.slice(0, 8)} from ${machine.name}`);
    await newcomer.call((peer) => peer.get(sha1, { folder: `/from-${machine.name}` }));
    await eventually(world, function* () {
      // The request may reveal to the seeder that its user has changed the files.
      if (has(newcomer) || !has(program)) return;
      yield [
        'seeding',
        `${machine.name} has ${describe(content)}, but a newcomer has ${newcomer.contents.map(describe)}`,
      ];
    });
    await newcomer.call((peer) => peer.remove(sha1));
  }
  network.isCut = () => false;
  await newcomer.stop();
}

/** Whatever has happened, everybody gets the publisher's files by resuming and asking again. */
export async function checkRecovery(world: World, story: Story): Promise<void> {
  const { publisher, receivers } = story;
  for (const user of story.users) await resumeAll(user);
  const listedBefore = new Map(receivers.map((user) => [user, user.program.contents.map(({ sha1 }) => sha1)]));
  const sha1 = await story.publish();
  if (!sha1) throw new Violation('recovery', 'the source cannot be published again');
  for (const user of receivers) {
    const { contents } = user.program;
    // Versions that differ only in a link have the same sha1.
    const needsName = story.name === 'update' && contents.some((content) => content.sha1 === sha1);
    if (!contents.some(({ following }) => following?.key)) await story.fetch(user, needsName ? NAME : sha1);
    // After a restart, a paused delivery is listed only when it is offered again, and is still paused then.
    if (story.name === 'send' && user.paused.has(sha1) && !listedBefore.get(user)!.includes(sha1)) {
      await world.until(() => user.program.contents.some((content) => content.sha1 === sha1), PATIENCE_MS);
      await resumeAll(user);
    }
    if (story.name === 'get') await user.give('want all files', (peer) => peer.choose(sha1, [''], true));
  }
  const wanted = readTree(publisher.machine.disk, SOURCE_PATH);
  await eventually(world, function* () {
    for (const { program, machine, hasOwnFiles } of receivers) {
      const { contents } = program;
      const content = contents.find((each) => each.sha1 === sha1 && each.state === 'seeding');
      if (hasOwnFiles && (content || contents.some(hasProblem))) continue;
      const found = content && readTree(machine.disk, `${content.folder}/${content.savedAs}`);
      if (!found) yield ['recovery', `${machine.name} lacks ${sha1.slice(0, 8)}: ${contents.map(describe).join('; ')}`];
      else if (!isDeepStrictEqual(found, wanted)) {
        yield ['files', `${machine.name} has ${listed(found)}, but the publisher has ${listed(wanted)}`];
      }
    }
  });
}

/** Returns the name of the check that a content fails if it stays as it is. */
function faultAtRest(story: Story, user: User, content: ContentStatus): string | undefined {
  const { state, following, reason, sha1 } = content;
  const isReplaced = user.program.contents.some(({ update }) => update?.from === sha1 && update.state === 'updating');
  const hasExcuse = user.hasOwnFiles || user.program.hadDiskError || isReplaced;
  const seeds = story.users.flatMap(({ program }) => program.contents).filter(isPublicSeed);
  const sources = seeds.filter((seed) => seed.sha1 === sha1);
  const lacksManifest = content.reasonCode === 'NO_MANIFEST' && sources.every((seed) => seed.isManifestMissing);
  if (state === 'paused') return reason === null || hasExcuse || lacksManifest ? undefined : 'false-reason';
  if (state === 'checking' || (isWorking(content) && sources.length > 0)) return 'unfinished';
  if (isWorking(content) && !content.stall) return 'silent';
  if (following?.role !== 'follow' || (following.problem && user.hasOwnFiles)) return undefined;
  const published = seeds.find((seed) => seed.following?.role === 'watch')?.following;
  const isBehind = published?.state === 'current' && published.version !== following.version;
  return isBehind && following.key === published.key ? 'behind' : undefined;
}

async function resumeAll(user: User): Promise<void> {
  for (const content of user.program.contents) if (content.state === 'paused') await user.order('resume', content);
}

/** Waits until there is no complaint. @throws {Violation} with the first that stays */
export async function eventually(world: World, complaints: () => Iterable<Complaint>): Promise<void> {
  if (await world.until(() => [...complaints()].length === 0, PATIENCE_MS)) return;
  for (const complaint of complaints()) throw new Violation(...complaint);
}

export function isWorking({ state }: ContentStatus): boolean {
  return state !== 'seeding' && state !== 'paused';
}

function isPublicSeed({ state, bytesDone, size, isPrivate, taken }: ContentStatus): boolean {
  return state === 'seeding' && bytesDone === size && !isPrivate && !taken;
}

function hasProblem({ reason, following }: ContentStatus): boolean {
  return Boolean(reason ?? following?.problem);
}

export function listed(tree: ReadonlyMap<string, Buffer>): string {
  return Array.from(tree, ([path, { length }]) => `${path} (${length})`)
    .sort()
    .join(', ');
}
