// A file that the user has shared remains the user's, whoever has written it. No removal may delete it.

import { rowsAt } from '../scenario/entry-check.ts';
import type { User } from '../scenario/user.ts';
import { Violation } from '../world/world.ts';
import { type Build, filesOf } from './builds.ts';

/** Removes the rows of a shared path, most of them with their files. @throws {Violation} */
export async function removeShared(user: User, path: string, build: Build): Promise<void> {
  const { world, disk, name } = user.machine;
  const before = filesOf(user, path, build);
  for (const row of rowsAt(user.program, path)) await user.order('remove', row, world.random.pick(['id', 'sha1']));
  const lost = before.find((file) => !disk.find(file));
  if (lost) throw new Violation('lost-original', `a removal has deleted ${lost}, which ${name} had shared`);
}

/** The same for a download, which the user shares first. @throws {Violation} */
export async function shareAndRemove(user: User, path: string, build: Build): Promise<void> {
  if (await user.add(`share ${path}`, (peer) => peer.share(path))) await removeShared(user, path, build);
}
