// What a list calls private is offered to nobody. A stranger tries anyway, and even knows the sha1 and the address.

import type { User } from '../scenario/user.ts';
import { Violation } from '../world/world.ts';

/** A public content begins to arrive well within this time. */
const TRY_MS = 2_000;

/** @throws {Violation} if the stranger gets the torrent */
export async function checkPrivacy(holder: User, sha1: string, stranger: User): Promise<void> {
  const { world, host, name } = holder.machine;
  const port = holder.program.peek((peer) => peer.port);
  const find = () => stranger.program.contents.find((row) => row.sha1 === sha1);
  if (port === undefined || stranger.program.state !== 'running' || find()) return;
  await stranger.add(`get ${sha1.slice(0, 8)} from ${name}`, (peer) => peer.get(sha1, { peers: [{ host, port }] }));
  if (await world.until(() => Boolean(find()?.size), TRY_MS)) {
    throw new Violation(
      'not-private',
      `${name} lists its files as private, but a stranger gets them as ${sha1.slice(0, 8)}`,
    );
  }
  const row = find();
  if (row) await stranger.order('remove', row, 'id');
}
