// The receiving machines: which are on, where they are, and which of them a target means.

import { roomOf } from '../../../../src/sharing/classroom/room.ts';
import { DATA } from '../../peer-process.ts';
import type { Room } from '../../scenario/room.ts';
import type { User } from '../../scenario/user.ts';
import { cloneFolder } from '../../world/clone-folder.ts';
import type { Steps } from '../steps.ts';

const LABEL = 'room';
/** A running peer answers at its new address within this time. */
const MOVED_MS = 6_000;
/** An answer of this age, with its way to the sender, counts as an answer to the command. */
const FRESH_MS = 200;

export interface Target {
  /** As the command gets them. */
  readonly to: readonly string[];
  readonly description: string;
  /** It grows while an address waits for the first machine that comes. */
  readonly may: ReadonlySet<User>;
  readonly must: readonly User[];
  /** True for an address at which nobody may answer. The sender needs a few seconds to decide whom it means. */
  readonly isSilent?: boolean;
}

export class Seats {
  readonly all: readonly User[];
  readonly #room: Room;
  readonly #steps: Steps;
  readonly #sender: User;
  /** By address, the `may` of each target that waits for a machine there. */
  readonly #waiting = new Map<string, Set<User>[]>();
  /** When each machine last changed its address while its peer ran. */
  readonly #movedMs = new Map<User, number>();
  readonly #switchedOffMs = new Map<User, number>();

  constructor(room: Room, steps: Steps, sender: User) {
    this.#room = room;
    this.#steps = steps;
    this.#sender = sender;
    this.all = ['bob', 'cat', 'dan'].slice(0, room.world.random.pick([2, 2, 3])).map((name) => room.addUser(name));
    for (const [index, user] of this.all.entries()) {
      user.program.labels = index < 2 ? [seatOf(user), LABEL] : [seatOf(user)];
    }
  }

  get on(): User[] {
    return this.all.filter((user) => !this.#room.switchedOff.has(user));
  }

  /** Gives the last machine the host name and the data folder of the first. It must never have run. */
  async clone(): Promise<void> {
    const [original] = this.all;
    const { machine } = this.all.at(-1)!;
    await original.program.start();
    await original.program.stop();
    machine.log(`is a clone of ${original.machine.name}`);
    machine.hostName = original.machine.hostName;
    cloneFolder(original.machine, machine, DATA);
  }

  /** The sender lists the machines, and so sees all that are on. */
  async survey(): Promise<void> {
    await this.#steps.untilRestarted();
    const answering = this.on.filter((user) => this.#answers(user));
    await this.#sender.give('machines', (peer) => peer.machines());
    for (const user of answering) {
      if (this.#waiting.delete(user.machine.host)) await this.#room.world.sleep(MOVED_MS);
    }
  }

  async switchOff(user: User): Promise<void> {
    await this.#steps.untilRestarted();
    this.#room.switchedOff.add(user);
    if (this.#room.world.random.chance(0.5)) await user.program.stop();
    else user.program.kill('is switched off');
    user.machine.hasPower = false;
    this.#switchedOffMs.set(user, this.#room.world.now);
  }

  async switchOn(user: User): Promise<void> {
    if (this.on.includes(user)) return;
    await this.#steps.untilRestarted();
    this.#room.switchedOff.delete(user);
    user.machine.hasPower = true;
    this.#arrive(user);
    await user.program.start();
  }

  /** See `Machine.moveTo`. Its peer may keep running. A machine that has the address is switched off first. */
  async move(user: User, host?: string): Promise<void> {
    const { world } = this.#room;
    await this.#steps.untilRestarted();
    const holder = this.on.find(({ machine }) => machine.host === host);
    if (holder) await this.switchOff(holder);
    if (world.random.chance(0.7)) await this.switchOff(user);
    user.machine.moveTo(host);
    if (!this.on.includes(user)) return await this.switchOn(user);
    this.#movedMs.set(user, world.now);
    this.#arrive(user);
  }

  byLabel(): Target {
    const must = this.all.filter(({ program }) => program.labels.includes(LABEL));
    return { to: [LABEL], description: LABEL, may: new Set(must), must };
  }

  byName(...users: User[]): Target {
    const to = [...new Set(users.map(({ machine }) => machine.hostName))];
    const named = this.all.filter(({ machine }) => to.includes(machine.hostName));
    // One machine that answers is enough for a name.
    const must = named.filter(
      (user) => !named.some((other) => other !== user && other.machine.hostName === user.machine.hostName),
    );
    return { to, description: to.join(), may: new Set(named), must };
  }

  /** Use it immediately, because an address means the machine that answers there first. */
  byAddress(host: string): Target {
    const holder = this.on.find(({ machine }) => machine.host === host);
    const answers = holder !== undefined && this.#answers(holder) && !this.#steps.isRestarting;
    const hasJustLeft = (user: User) => this.#room.world.now - (this.#switchedOffMs.get(user) ?? 0) < FRESH_MS;
    const may = new Set(
      this.all.filter((user) => user === holder || (user.machine.host === host && hasJustLeft(user))),
    );
    if (!answers) this.#waiting.set(host, [...(this.#waiting.get(host) ?? []), may]);
    const description = `${host} (${Array.from(may, ({ machine }) => machine.name).join(' or ') || 'nobody yet'})`;
    return { to: [host], description, may, must: answers ? [...may] : [], isSilent: !answers };
  }

  /** The user finds a machine's tile by the label of its seat. If the page has none to click, she types the name. */
  async byTile(user: User): Promise<Target> {
    const machines = (await this.#sender.give('look at the room', (peer) => peer.deliveries.knownMachines())) ?? [];
    const facts = { machines, contents: [], followers: [], delivery: undefined, collections: [] };
    const tile = roomOf(facts).find(({ labels, target }) => target && labels.includes(seatOf(user)));
    if (!tile?.target) return this.byName(user);
    return { to: [tile.target], description: `the tile of ${user.machine.name}`, may: new Set([user]), must: [user] };
  }

  #answers(user: User): boolean {
    const movedMs = this.#movedMs.get(user);
    return movedMs === undefined || this.#room.world.now - movedMs > MOVED_MS;
  }

  #arrive(user: User): void {
    for (const may of this.#waiting.get(user.machine.host) ?? []) may.add(user);
  }
}

/** A label that only this machine has, even among clones. No command uses it. */
function seatOf({ machine }: User): string {
  return `seat-${machine.name}`;
}
