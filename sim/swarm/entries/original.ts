// A user shares a file or folder, damages it, and gets it back from a neighbour in any way that the peer offers. It
// remains the user's, so no removal may delete any of it. The user also shares a copy, and shares and sends the same path.

import type { Random } from '../../../src/runtime/testing/random.ts';
import type { LocalPeer } from '../../../src/sharing/items/local-peer.ts';
import { DOWNLOADS } from '../peer-process.ts';
import { eventually, isWorking } from '../scenario/checks.ts';
import { pathOf, rowsAt } from '../scenario/entry-check.ts';
import { describe, type Row } from '../scenario/program.ts';
import type { Room } from '../scenario/room.ts';
import type { User } from '../scenario/user.ts';
import { Violation } from '../world/world.ts';
import { APP, type Build, Builds, describePath, filesOf, holds, moveAway, save } from './builds.ts';
import { checkRefusal } from './refusals.ts';
import { removeShared, shareAndRemove } from './shared-files.ts';
import type { EntryStory, Steps } from './steps.ts';

const HOME = '/home';
const ORIGINAL = `${HOME}/${APP}`;
const COPY = `${HOME}/copy/${APP}`;
/** The user waits this long for the files to come back. */
const RESTORE_MS = 5_000;

const RESTORERS: Readonly<Record<string, (peer: LocalPeer, row: Row) => Promise<unknown>>> = {
  resume: (peer, { id }) => peer.resume(id),
  'resume --overwrite': (peer, { id }) => peer.resume(id, { overwrite: true }),
  'get --overwrite': (peer, { sha1 }) => peer.get(sha1, { folder: HOME, overwrite: true }),
  'get --update': (peer, { sha1 }) => peer.get(sha1, { folder: HOME, update: true }),
};

export class Original implements EntryStory {
  readonly #random: Random;
  readonly #steps: Steps;
  readonly #author: User;
  readonly #neighbour: User;
  readonly #build: Build;

  constructor(room: Room, steps: Steps) {
    const { random } = room.world;
    this.#random = random;
    this.#steps = steps;
    this.#author = room.addUser('ann');
    this.#neighbour = room.addUser('bob');
    this.#build = new Builds('thesis', random.chance(0.4), random).next();
  }

  readonly actions = {
    'save over it': () => this.#damageAndRestore((path) => this.#saveOver(path)),
    'delete a file': () => this.#damageAndRestore((path) => this.#author.machine.disk.remove(path)),
    'rename it': () => this.#damageAndRestore(() => moveAway(this.#author, ORIGINAL)),
    repeat: () => this.#share(ORIGINAL),
    'share a copy': () => this.#share(COPY),
    'send it too': () => this.#author.add('send', (peer) => peer.send(ORIGINAL, ['bob'])),
    'remove and share': () => this.#removeAll().then(() => this.#share(ORIGINAL)),
    refusal: () =>
      checkRefusal(this.#author, ORIGINAL, this.#steps, {
        'follow it': (peer, { sha1 }) => peer.get(sha1, { follow: true }),
      }),
  };

  async begin(): Promise<void> {
    const neighbour = this.#neighbour;
    const build = this.#build;
    const path = `${DOWNLOADS}/${APP}`;
    await this.#share(ORIGINAL);
    const [{ sha1 }] = this.#author.program.contents;
    await neighbour.add('get', (peer) => peer.get(sha1));
    await eventually(neighbour.machine.world, function* () {
      if (!holds(neighbour, path, build)) yield ['unfinished', describePath(neighbour, path)];
    });
  }

  check(): void {
    const rows = this.#publicRows;
    if (rows.length > 1) throw new Violation('second-row', `ann has ${rows.map(describe).join('; ')}`);
  }

  async end(): Promise<void> {
    await this.#removeAll();
    await shareAndRemove(this.#neighbour, `${DOWNLOADS}/${APP}`, this.#build);
  }

  get #publicRows(): Row[] {
    return rowsAt(this.#author.program, ORIGINAL).filter(({ isPrivate }) => !isPrivate);
  }

  async #share(path: string): Promise<void> {
    save(this.#author, path, this.#build);
    const shared = await this.#author.add(`share ${path}`, (peer) => peer.share(path));
    const { program } = this.#author;
    const asCopy = program.contents.filter(({ copies }) =>
      copies?.some((copy) => copy.path === path && !copy.hasChanged),
    );
    const isServed = [...rowsAt(program, path), ...asCopy].some(
      ({ sha1, state }) => sha1 === shared?.sha1 && state === 'seeding',
    );
    if (isServed || !this.#steps.isCalm) return;
    const rows = this.#author.program.contents.map((row) => `${pathOf(row)}: ${describe(row)}`);
    throw new Violation(shared ? 'false-success' : 'recovery', `after "share ${path}", ann has ${rows.join('; ')}`);
  }

  #saveOver(path: string): void {
    const { disk } = this.#author.machine;
    const length = this.#random.pick([disk.find(path)!.bytes.length, 5]);
    disk.save(path, Buffer.alloc(length, 'x'));
  }

  /** @param damage gets the path of one of the files */
  async #damageAndRestore(damage: (path: string) => void): Promise<void> {
    const author = this.#author;
    const { program, machine } = author;
    const [row] = this.#publicRows;
    const path = this.#random.pick(filesOf(author, ORIGINAL, this.#build));
    if (!row) return;
    if (path) damage(path);
    await author.give('recheck', (peer) => peer.content(row.sha1).recheck());
    for (const [text, restore] of this.#random.shuffled(Object.entries(RESTORERS))) {
      await machine.world.until(() => program.state === 'running' && !program.contents.some(isWorking), RESTORE_MS);
      if (holds(author, ORIGINAL, this.#build)) return;
      await author.give(text, (peer) => restore(peer, row));
      await this.#steps.anyMoment(author);
    }
  }

  async #removeAll(): Promise<void> {
    for (const path of [ORIGINAL, COPY]) await removeShared(this.#author, path, this.#build);
  }
}
