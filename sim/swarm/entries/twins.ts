// Things that look alike. One sender keeps a path of the receiver up to date. The same bytes also arrive in a folder for
// trials, and a rival delivers under the same name. Neither may count as that path, change it, or take it over.

import type { Random } from '../../../src/runtime/testing/random.ts';
import { pathOf } from '../scenario/entry-check.ts';
import type { Room } from '../scenario/room.ts';
import type { User } from '../scenario/user.ts';
import { Violation } from '../world/world.ts';
import { APP, type Build, Builds, describePath, holds, labelAt, save } from './builds.ts';
import { checkPrivacy } from './privacy.ts';
import { type Mode, Sender, type Shipment } from './sender.ts';
import type { EntryStory, Steps } from './steps.ts';

const STABLE = `/home/stable/${APP}`;
const TEST = `/home/test/${APP}`;
const TRIALS = '/trials';
/** How often the receiver's user looks for offers. */
const LOOK_MS = 300;
const GET_LIMIT_MS = 10_000;
/** What the reason of an impossible update must mention. */
const CAUSES = {
  sameBytes: /has the same files in another/,
  otherSender: /taken .* another sender/,
};

export class Twins implements EntryStory {
  readonly #random: Random;
  readonly #steps: Steps;
  readonly #owner: Sender;
  readonly #rival: Sender;
  readonly #receiver: User;
  readonly #exactMode: Mode;
  readonly #plainMode: Mode;
  readonly #builds: Builds;
  readonly #rivalBuilds: Builds;
  readonly #destination: string;
  /** The owner's builds that the receiver may have at another path too. */
  readonly #doubled = new Set<Build>();

  constructor(room: Room, steps: Steps) {
    const { random } = room.world;
    // Without a key, the receiver's user chooses the folder of each offer.
    const settings = random.chance(0.6) ? { key: null } : {};
    const isPrivate = random.chance(0.6);
    const isFolder = random.chance(0.75);
    this.#random = random;
    this.#steps = steps;
    this.#exactMode = isPrivate ? 'mirror' : 'update';
    this.#plainMode = isPrivate ? 'send' : 'offer';
    this.#owner = new Sender(room.addUser('ann', settings), steps);
    this.#receiver = room.addUser('bob', settings);
    // Private deliveries meet in one folder only if their senders claim the same name.
    this.#rival = new Sender(room.addUser(isPrivate && random.chance(0.7) ? 'ann' : 'eve', settings), steps);
    this.#builds = new Builds('build', isFolder, random);
    this.#rivalBuilds = new Builds('rival', isFolder, random);
    this.#destination = this.#owner.destination(this.#exactMode);
  }

  readonly actions = {
    'next build': () => this.#release(this.#builds.next()),
    'earlier build': () => this.#release(this.#random.pick(this.#builds.all)),
    interrupt: () => this.#owner.interrupt(this.#shipment(this.#builds.next())),
    trial: () => this.#try(this.#builds.next()),
    'trial and release': () => this.#tryAndRelease(),
    'trial and get': () => this.#tryAndGet(),
    'remove the copies': () => this.#removeCopies(),
    'rival updates': () => this.#rivalUpdates(),
    'rival delivers': () => this.#rival.deliver(this.#shipment(this.#rivalBuilds.next(), this.#plainMode)),
    'rival imitates': () => this.#rivalImitates(),
    'rival asks': () => this.#rivalAsks(),
  };

  async begin(): Promise<void> {
    const { world } = this.#receiver.machine;
    this.#keepAccepting().catch((error) => world.fail(error));
    await this.#release(this.#builds.next());
  }

  check(): void {
    if (!labelAt(this.#receiver, this.#destination)?.startsWith('rival')) return;
    throw new Violation('foreign-update', describePath(this.#receiver, this.#destination));
  }

  end(): Promise<void> {
    return this.#release(this.#builds.next());
  }

  #shipment(build: Build, mode = this.#exactMode): Shipment {
    return { build, source: STABLE, to: [this.#receiver], mode };
  }

  /** A peer has each sha1 only once, so a copy at another path may make the update impossible. */
  async #release(build: Build): Promise<void> {
    if (!this.#doubled.has(build)) return await this.#owner.mustDeliver(this.#shipment(build));
    this.#checkCause(await this.#owner.deliver(this.#shipment(build)), CAUSES.sameBytes);
  }

  async #try(build: Build): Promise<void> {
    this.#doubled.add(build);
    await this.#owner.deliver({ ...this.#shipment(build, this.#plainMode), source: TEST });
    // While the sender lists the trial, the same bytes get another sha1. A command in a terminal lists nothing.
    const { user } = this.#owner;
    const trial = user.program.contents.find((row) => pathOf(row) === TEST);
    if (trial && this.#random.chance(0.7)) await user.order('remove', trial, 'id');
  }

  async #tryAndRelease(): Promise<void> {
    const build = this.#builds.next();
    await this.#try(build);
    await this.#release(build);
  }

  /** The receiver asks for the update itself. */
  async #tryAndGet(): Promise<void> {
    if (this.#exactMode !== 'update') return;
    const owner = this.#owner.user;
    const receiver = this.#receiver;
    const build = this.#builds.next();
    await this.#try(build);
    save(owner, STABLE, build);
    const shared = await owner.add(`share ${STABLE}`, (peer) => peer.share(STABLE));
    if (!shared) return;
    const what = this.#random.pick([APP, shared.sha1]);
    const complete = await receiver.add(`get ${what} --update`, async (peer) => {
      // A sha1 alone would name the entry of the trial.
      const handle = await peer.get(what, { update: true, saveAs: APP });
      return await handle.completed({ timeoutMs: GET_LIMIT_MS });
    });
    if (complete?.sha1 !== shared.sha1 || holds(receiver, this.#destination, build)) return;
    throw new Violation(
      'false-success',
      `get --update has ${build.label}, but ${describePath(receiver, this.#destination)}`,
    );
  }

  async #removeCopies(): Promise<void> {
    const copies = this.#receiver.program.contents.filter((row) => pathOf(row) && pathOf(row) !== this.#destination);
    for (const row of copies) await this.#receiver.order('remove', row, 'id');
  }

  async #rivalUpdates(): Promise<void> {
    const shipment = this.#shipment(this.#rivalBuilds.next());
    this.#checkCause(await this.#rival.deliver(shipment), CAUSES.otherSender);
  }

  /** Delivering the owner's bytes must not make the rival their owner. */
  async #rivalImitates(): Promise<void> {
    const build = this.#builds.all.at(-1)!;
    this.#doubled.add(build);
    await this.#rival.deliver(this.#shipment(build, this.#random.pick([this.#exactMode, this.#plainMode])));
    await this.#rivalUpdates();
  }

  async #rivalAsks(): Promise<void> {
    const holder = this.#random.pick([this.#owner.user, this.#receiver]);
    const row = holder.program.contents.find(({ isPrivate }) => isPrivate);
    if (row) await checkPrivacy(holder, row.sha1, this.#rival.user);
  }

  #checkCause(failures: ReadonlyMap<User, string>, cause: RegExp): void {
    const reason = failures.get(this.#receiver);
    if (reason === undefined || cause.test(reason) || !this.#steps.isCalm) return;
    throw new Violation('wrong-cause', `an update fails with "${reason}", which does not match ${cause}`);
  }

  /** Accepts the owner's plain deliveries into the folder for trials, and all others into the default folder. */
  async #keepAccepting(): Promise<never> {
    const { program, machine } = this.#receiver;
    for (;;) {
      await machine.world.sleep(LOOK_MS);
      for (const { sha1, id, host, isMirror, isUpdate } of program.peek((_, service) => service.offers) ?? []) {
        const isTrial = host === this.#owner.user.machine.host && !isMirror && !isUpdate;
        const folder = isTrial ? TRIALS : undefined;
        const text = `accept ${sha1.slice(0, 8)}${isTrial ? ' as a trial' : ''}`;
        await this.#receiver.give(text, (_, service) => service.acceptOffer(sha1, folder, id));
      }
    }
  }
}
