// One sender delivers paths of one name, often with equal bytes, to machines that come, go and change their addresses.
// Each delivery must reach the machines that were named, reach no other, and replace only its own item.

import type { Random } from '../../../../src/runtime/testing/random.ts';
import { eventually } from '../../scenario/checks.ts';
import type { Room } from '../../scenario/room.ts';
import type { User } from '../../scenario/user.ts';
import { Violation } from '../../world/world.ts';
import { APP, type Build } from '../builds.ts';
import type { EntryStory, Steps } from '../steps.ts';
import { Desk, type Receipt } from './desk.ts';
import { Ledger, MODES, type Request, type Source, type Verb } from './ledger.ts';
import { markedBuild } from './marked-builds.ts';
import { Onlooker, WATCHED } from './onlooker.ts';
import { Seats, type Target } from './seats.ts';

/** An open delivery reaches a machine within this time. */
const OFFERED_MS = 4_000;

/**
 * Its checks:
 *
 * - `wrong-recipient`: after each step, no machine has private bytes that were not meant for it, in any file of its
 *   disk.
 * - `lost-file`: after each step, each file of a received version is visible, unless a later `--update` of that item
 *   removed it.
 * - `undelivered`: each named machine gets the files, also after it was off or has moved. After a full disk, one
 *   repeated command is enough.
 * - `refused`: a command or a correction fails only during a restart, or on a full disk. Until the command is repeated,
 *   the pages may then refuse to guess its options.
 * - `twin-unserved`: a shared path is still served after an equal one has changed or was removed.
 * - `foreign-version`, `behind`: a follower gets the versions of its folder, and of no other.
 *
 * The first two checks recognize a file by its bytes. So `wrong-recipient` misses a second copy of bytes that a machine
 * may have.
 */
export class Recipients implements EntryStory {
  /** Most actions give several commands. */
  readonly lengths = [1, 2, 3, 5];
  readonly #room: Room;
  readonly #random: Random;
  readonly #steps: Steps;
  readonly #sender: User;
  readonly #seats: Seats;
  readonly #ledger: Ledger;
  readonly #desk: Desk;
  readonly #onlooker: Onlooker;
  readonly #verbs: readonly Verb[];
  readonly #isFolder: boolean;
  readonly #sources = { send: sourcesOf('send'), share: sourcesOf('share') };
  /** No private build is ever shared, so that each trace of one needs a `send`. */
  readonly #builds: Record<Verb | 'twin', Build[]> = { send: [], share: [], twin: [] };

  constructor(room: Room, steps: Steps) {
    this.#room = room;
    this.#random = room.world.random;
    this.#steps = steps;
    this.#sender = room.addUser('ann');
    this.#seats = new Seats(room, steps, this.#sender);
    this.#ledger = new Ledger(this.#seats.all);
    this.#desk = new Desk(this.#sender, steps, this.#ledger);
    this.#onlooker = new Onlooker(room, steps, this.#sender);
    this.#verbs = this.#random.pick<Verb[]>([['send'], ['send'], ['share'], ['send', 'share']]);
    this.#isFolder = this.#random.chance(0.8);
  }

  readonly actions = {
    'any delivery': () => this.#deliver(),
    'any correction': () => this.#correct(this.#anySource()),
    'remove a path': () => this.#desk.remove(this.#anySource()),
    'switch off': () => this.#seats.switchOff(this.#anyMachine()),
    'switch on': () => this.#switchAllOn(),
    'new address': () => this.#seats.move(this.#anyMachine()),
    'take over an address': () => this.#displace(this.#anyMachine()),
    'list the machines': () => this.#seats.survey(),
    'equal folders': () => this.#sendEqualFolders(),
    'update from another folder': () => this.#updateFromAnotherFolder(),
    'correction after a move': () => this.#correctAfterMove(),
    'absent machine moves': () => this.#deliverToAbsent(),
    'stale tile': () => this.#clickStaleTile(),
    'unused address': () => this.#deliverToUnusedAddress(),
    'rename the sender': () => this.#renameSender(),
    'full disk': () => this.#repeatAfterFullDisk(),
    'shared twin': () => this.#onlooker.fetchTwin(this.#newBuild('twin'), this.#newBuild('twin')),
    'update beside a follower': () => this.#updateBesideFollower(),
  };

  async install(): Promise<void> {
    if (this.#random.chance(0.25)) await this.#seats.clone();
  }

  begin(): Promise<void> {
    return this.#seats.survey();
  }

  async check(): Promise<void> {
    this.#checkLeaks();
    // A switch hides files for a moment. A machine that is switched off in that moment finishes it at its next start.
    await eventually(this.#room.world, () => this.#seats.on.flatMap((user) => [...this.#ledger.losses(user)]));
  }

  async end(): Promise<void> {
    await this.#switchAllOn();
    if (this.#random.chance(0.2)) await this.#steps.restartAny();
    await this.#room.world.sleep(OFFERED_MS);
  }

  #checkLeaks(): void {
    const others = this.#room.users.filter((user) => user !== this.#sender);
    const [complaint] = [...this.#ledger.leaks(others), ...this.#onlooker.foreignVersions(this.#builds.share)];
    if (complaint) throw new Violation(...complaint);
  }

  /** Each machine must then get what it has missed. */
  async #switchAllOn(): Promise<void> {
    for (const user of this.#random.shuffled(this.#seats.all)) await this.#seats.switchOn(user);
    await eventually(this.#room.world, () => {
      this.#checkLeaks();
      return this.#seats.all.flatMap((user) => [...this.#ledger.debts(user)]);
    });
  }

  async #sendEqualFolders(): Promise<void> {
    const verb = this.#random.pick(this.#verbs);
    const build = this.#newBuild(verb);
    const sources = this.#random.shuffled(this.#sources[verb]).slice(0, 2);
    const users = this.#random.shuffled(this.#seats.all);
    for (const [index, source] of sources.entries()) {
      await this.#deliver({ source, build, target: await this.#targetFor(users[index]) });
    }
    await this.#correct(this.#random.pick(sources));
  }

  async #updateFromAnotherFolder(): Promise<void> {
    const [source, ...others] = this.#random.shuffled(this.#sources[this.#random.pick(this.#verbs)]);
    const users = this.#random.shuffled(this.#seats.all).slice(0, this.#random.pick([1, 1, 2]));
    for (const [index, user] of users.entries()) {
      await this.#deliver({ source: others[index], target: await this.#targetFor(user) });
    }
    await this.#deliver({ source, mode: 'update', target: this.#seats.byName(...users) });
  }

  async #correctAfterMove(): Promise<void> {
    const [user, heir] = this.#random.shuffled(this.#seats.all);
    const source = this.#anySource();
    const { host } = user.machine;
    await this.#deliver({ source, target: await this.#targetFor(user) });
    await this.#seats.move(user);
    if (this.#random.chance(0.3)) await this.#steps.restart(this.#sender);
    const isHeirFirst = this.#random.chance(0.5);
    if (isHeirFirst) await this.#seats.move(heir, host);
    const receipt = await this.#desk.correct(source, this.#newBuild(source.verb));
    if (!isHeirFirst) await this.#seats.move(heir, host);
    await this.#settle(receipt);
  }

  async #deliverToAbsent(): Promise<void> {
    const user = this.#anyMachine();
    await this.#seats.switchOff(user);
    await this.#deliver({ target: await this.#targetFor(user) });
    await this.#displace(user);
  }

  /** The page was loaded before another machine took the address. */
  async #clickStaleTile(): Promise<void> {
    const user = this.#anyMachine();
    const target = await this.#seats.byTile(user);
    await this.#displace(user);
    await this.#deliver({ target });
  }

  async #deliverToUnusedAddress(): Promise<void> {
    const host = this.#sender.machine.network.unusedHost();
    const user = this.#anyMachine();
    const receipt = await this.#deliver({ target: this.#seats.byAddress(host) });
    await this.#seats.move(user, host);
    if (!receipt) return;
    this.#ledger.owe(receipt.orders[0], user);
    await this.#desk.requireArrival(receipt, [user]);
    await this.#seats.survey();
  }

  async #renameSender(): Promise<void> {
    const [absent, other] = this.#random.shuffled(this.#seats.all);
    const source = this.#anySource();
    const build = this.#anyBuild(source.verb);
    const name = `desk-${this.#random.integer(1, 3)}`;
    await this.#seats.switchOff(absent);
    await this.#deliver({ source, build, target: await this.#targetFor(absent) });
    await this.#sender.give(`take the name ${name}`, (_, service) => service.settings.change({ name }));
    if (this.#random.chance(0.7)) await this.#deliver({ source, build, target: await this.#targetFor(other) });
  }

  async #repeatAfterFullDisk(): Promise<void> {
    const user = this.#anyMachine();
    await this.#steps.untilRestarted();
    await this.#seats.switchOn(user);
    const request = await this.#complete({ target: await this.#targetFor(user) });
    const { program, machine } = this.#random.chance(0.8) ? user : this.#sender;
    const failing = this.#random.pick([['write'], ['write'], ['write', 'commit']]);
    const fill = () => {
      machine.log('has a full disk');
      machine.disk.isFull = true;
      program.diskFault = (access) => (failing.includes(access) ? 'ENOSPC' : undefined);
    };
    const isFullAtFirst = this.#random.chance(0.6);
    if (isFullAtFirst) fill();
    await this.#desk.command(request);
    if (!isFullAtFirst) await this.#steps.untilDownload(user).then(fill);
    await machine.world.sleep(OFFERED_MS);
    machine.log('has free space again');
    machine.disk.isFull = false;
    program.diskFault = undefined;
    this.#ledger.excuse(user);
    const receipt = await this.#desk.command(request);
    await this.#desk.requireArrival(receipt!, this.#seats.on);
  }

  /** A machine first gets the name from the watched folder, and then from another one. */
  async #updateBesideFollower(): Promise<void> {
    const target = this.#seats.byName(this.#anyMachine());
    const build = this.#newBuild('share');
    if (!this.#onlooker.isFollowing) {
      const source: Source = { path: WATCHED, verb: 'share' };
      await this.#deliver({ source, build, target });
      // The next version of the folder ends this delivery.
      this.#ledger.remove(source, false);
    }
    await this.#onlooker.follow(build);
    await this.#deliver({ source: this.#random.pick(this.#sources.share), mode: 'update', target });
  }

  /** Gives the address of a machine to another. The first stays off, moves to a new one, or gets the other's. */
  async #displace(user: User): Promise<void> {
    const heir = this.#random.pick(this.#seats.all.filter((other) => other !== user));
    const { host, world } = heir.machine;
    await this.#seats.move(heir, user.machine.host);
    await world.sleep(world.anyMs(10, 2 * OFFERED_MS));
    if (this.#random.chance(0.6)) await this.#seats.move(user, this.#random.pick([host, undefined]));
  }

  async #deliver(given: Partial<Request> = {}): Promise<Receipt | undefined> {
    const request = await this.#complete(given);
    const { source, build, target } = request;
    const usesPages = source.verb === 'send' && !given.mode && this.#random.chance(0.3);
    const receipt = await (usesPages ? this.#desk.click(source, build, target) : this.#desk.command(request));
    await this.#settle(receipt);
    return receipt;
  }

  async #correct(source: Source): Promise<void> {
    if (this.#ledger.standing(source).length === 0) await this.#deliver({ source });
    await this.#settle(await this.#desk.correct(source, this.#newBuild(source.verb)));
  }

  /** Usually waits for the machines that are on. Otherwise the next command overlaps the delivery. */
  async #settle(receipt: Receipt | undefined): Promise<void> {
    try {
      if (receipt && this.#random.chance(0.8)) await this.#desk.requireArrival(receipt, this.#seats.on);
    } finally {
      // If the files went to another machine, that is the fault to report.
      this.#checkLeaks();
    }
    await this.check();
  }

  /** Lets the seed choose the rest of a request. */
  async #complete({ source = this.#anySource(), build, mode, target }: Partial<Request>): Promise<Request> {
    return {
      source,
      build: build ?? this.#anyBuild(source.verb),
      mode: mode ?? this.#random.pick(MODES),
      target: target ?? (this.#random.chance(0.3) ? this.#seats.byLabel() : await this.#targetFor(this.#anyMachine())),
    };
  }

  async #targetFor(user: User): Promise<Target> {
    const kind = this.#random.pick(['tile', 'tile', 'address', 'name']);
    if (kind === 'tile') return await this.#seats.byTile(user);
    return kind === 'name' ? this.#seats.byName(user) : this.#seats.byAddress(user.machine.host);
  }

  #anyMachine(): User {
    return this.#random.pick(this.#seats.all);
  }

  #anySource(): Source {
    return this.#random.pick(this.#sources[this.#random.pick(this.#verbs)]);
  }

  #anyBuild(verb: Verb): Build {
    const recent = this.#builds[verb].slice(-2);
    return recent.length > 0 && this.#random.chance(0.35) ? this.#random.pick(recent) : this.#newBuild(verb);
  }

  #newBuild(kind: Verb | 'twin'): Build {
    const build = markedBuild(`${kind}-${this.#builds[kind].length + 1}`, this.#isFolder, this.#random);
    this.#builds[kind].push(build);
    return build;
  }
}

function sourcesOf(verb: Verb): Source[] {
  return ['a', 'b', 'c'].map((folder) => ({ path: `/home/${verb}-${folder}/${APP}`, verb }));
}
