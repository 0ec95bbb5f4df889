// A machine that no delivery names. It fetches and follows what the sender shares with everybody.

import { type Complaint, eventually } from '../../scenario/checks.ts';
import { entryAt } from '../../scenario/entry-check.ts';
import type { Room } from '../../scenario/room.ts';
import type { User } from '../../scenario/user.ts';
import { Violation } from '../../world/world.ts';
import { APP, type Build, describePath, holds, save } from '../builds.ts';
import type { Steps } from '../steps.ts';
import { findTrace } from './marked-builds.ts';

export const WATCHED = `/home/watched/${APP}`;
const FOLLOWED = '/followed';

/** Its methods throw `Violation`. */
export class Onlooker {
  readonly #room: Room;
  readonly #steps: Steps;
  readonly #sender: User;
  /** The versions of the watched folder. */
  readonly #published = new Set<Build>();
  /** Most seeds do without this machine. */
  #user: User | undefined;

  constructor(room: Room, steps: Steps, sender: User) {
    this.#room = room;
    this.#steps = steps;
    this.#sender = sender;
  }

  get isFollowing(): boolean {
    return this.#published.size > 0;
  }

  /** Publishes a version of the watched folder, which must arrive. */
  async follow(build: Build): Promise<void> {
    const user = await this.#start();
    save(this.#sender, WATCHED, build);
    if (!this.isFollowing) {
      const sha1 = await this.#share(WATCHED, true);
      await user.add('get --follow', (peer) => peer.get(sha1, { follow: true, folder: FOLLOWED }));
    }
    this.#published.add(build);
    await requireBuild('behind', user, `${FOLLOWED}/${APP}`, build);
  }

  /** Shares a build at two paths. One then changes or leaves the list, and the other must still be served. */
  async fetchTwin(build: Build, next: Build): Promise<void> {
    const { random } = this.#room.world;
    const user = await this.#start();
    const sender = this.#sender;
    const folder = `/home/${build.label}`;
    const twins = [];
    for (const path of [`${folder}/release/${APP}`, `${folder}/nightly/${APP}`]) {
      save(sender, path, build);
      twins.push({ path, sha1: await this.#share(path) });
    }
    const [kept, { path }] = random.shuffled(twins);
    if (random.chance(0.2)) await this.#steps.restart(sender);
    if (random.chance(0.5)) {
      save(sender, path, next);
      await this.#share(path);
    } else {
      const row = entryAt(sender.program, path);
      if (!row) throw new Violation('lost-entry', `the sender no longer lists ${path}`);
      await sender.order('remove', row, 'id');
    }
    if (random.chance(0.2)) await this.#steps.restart(sender);
    await user.add(`get ${kept.path}`, (peer) => peer.get(kept.sha1, { folder }));
    await requireBuild('twin-unserved', user, `${folder}/${APP}`, build);
  }

  /** A follower never gets a version of another folder. */
  *foreignVersions(delivered: readonly Build[]): Generator<Complaint> {
    for (const build of delivered) {
      const path = this.#user && !this.#published.has(build) && findTrace(this.#user, build);
      if (path) yield ['foreign-version', `the follower of ${WATCHED} has ${build.label} in ${path}`];
    }
  }

  async #start(): Promise<User> {
    await this.#steps.untilRestarted();
    this.#user ??= this.#room.addUser('eve');
    await this.#user.program.start();
    return this.#user;
  }

  async #share(path: string, watch = false): Promise<string> {
    const shared = await this.#sender.add(`share ${path}`, (peer) => peer.share(path, { watch }));
    if (!shared) throw new Violation('refused', `"share ${path}" fails: ${this.#sender.lastError}`);
    return shared.sha1;
  }
}

function requireBuild(check: string, user: User, path: string, build: Build): Promise<void> {
  return eventually(user.machine.world, function* () {
    if (!holds(user, path, build)) yield [check, `${build.label} is shared, but ${describePath(user, path)}`];
  });
}
