// A command that is refused changes nothing. This gives commands that cannot work, and compares the list and the
// user's files before and after each.

import { hash } from 'node:crypto';
import { posix } from 'node:path';
import type { LocalPeer } from '../../../src/sharing/items/local-peer.ts';
import { DATA } from '../peer-process.ts';
import { isWorking } from '../scenario/checks.ts';
import { pathOf, rowsAt } from '../scenario/entry-check.ts';
import type { Row } from '../scenario/program.ts';
import type { User } from '../scenario/user.ts';
import { Violation } from '../world/world.ts';
import { WORKSHEET } from './builds.ts';
import type { Steps } from './steps.ts';

type Command = (peer: LocalPeer, row: Row, path: string) => Promise<unknown>;

/** The peer must refuse each of these for any complete row that is neither watched nor updated. */
const IMPOSSIBLE: Readonly<Record<string, Command>> = {
  'send to nobody': (peer, _, path) => peer.send(path, []),
  'send in two modes': (peer, _, path) => peer.send(path, ['dan'], { update: true, keepEdits: true }),
  'send a missing file': (peer, _, path) => peer.send(`${path}/missing`, ['dan']),
  'watch in private': (peer, _, path) => peer.share(path, { watch: true, isPrivate: true }),
  'offer in two modes': (peer, { id }) => peer.offer(id, ['dan'], { update: true, keepEdits: true }),
  'offer to follow': (peer, { id }) => peer.offer(id, ['dan'], { follow: true }),
  'choose from an atomic download': (peer, { sha1 }) => peer.get(sha1, { atomic: true, files: ['main'] }),
  'get the previous version': (peer, { folder }, path) => peer.get(posix.basename(path), { folder, previous: true }),
};
/** A change may come after the refusal. */
const AFTERMATH_MS = 300;

/** Does nothing unless the peer is at rest, and lists the path. @throws {Violation} */
export async function checkRefusal(
  user: User,
  path: string,
  steps: Steps,
  more: typeof IMPOSSIBLE = {},
): Promise<void> {
  const { program, machine } = user;
  const [row, ...others] = rowsAt(program, path);
  if (row?.state !== 'seeding' || others.length > 0 || program.contents.some(isWorking) || !steps.isCalm) return;
  const commands = machine.world.random.shuffled(Object.entries({ ...IMPOSSIBLE, ...more }));
  for (const [text, command] of commands.slice(0, 3)) {
    const before = snapshot(user);
    const isDone = await user.give(text, (peer) => command(peer, row, path).then(() => true));
    if (isDone) throw new Violation('refusal', `${machine.name} accepts "${text}"`);
    await machine.world.sleep(AFTERMATH_MS);
    const changes = [...snapshot(user).symmetricDifference(before)];
    if (changes.length > 0)
      throw new Violation('refusal', `"${text}" is refused, but changes ${changes.join(' and ')}`);
  }
}

function snapshot({ program, machine }: User): Set<string> {
  const lines = new Set<string>();
  for (const row of program.contents) {
    const { id, sha1, isPrivate, isShared, version, following, delivery, state, reason } = row;
    const isPausedByUser = state === 'paused' && reason === null;
    const orders = [isPausedByUser, following?.role, delivery?.to, delivery?.mode, delivery?.until];
    lines.add(JSON.stringify([pathOf(row), id, sha1, isPrivate, isShared, version, ...orders]));
  }
  for (const [path, { kind, bytes }] of machine.disk.root.walk('/')) {
    if (kind === 'file' && !path.startsWith(DATA)) lines.add(`${path} ${hash('sha1', bytes)}`);
  }
  return new Set(lines.values().filter((line) => !line.includes(WORKSHEET)));
}
