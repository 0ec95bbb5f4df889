// One sender delivers build after build under one name. It interrupts, undoes and repeats them, and builds in other
// folders. Each receiver must end with the last build in its first folder, beside its own notes, and with no second copy.

import type { Random } from '../../../src/runtime/testing/random.ts';
import { eventually } from '../scenario/checks.ts';
import { pathOf } from '../scenario/entry-check.ts';
import { describe, type Row } from '../scenario/program.ts';
import type { Room } from '../scenario/room.ts';
import type { User } from '../scenario/user.ts';
import { Violation } from '../world/world.ts';
import { APP, type Build, Builds, describePath, holds, moveAway, NOTES, WORKSHEET } from './builds.ts';
import { checkRefusal } from './refusals.ts';
import { isExact, type Mode, Sender, type Shipment } from './sender.ts';
import type { EntryStory, Steps } from './steps.ts';

/** An open delivery reaches a machine within this time. */
const OFFERED_MS = 2_500;

export class Nightly implements EntryStory {
  readonly #random: Random;
  readonly #steps: Steps;
  readonly #sender: Sender;
  readonly #receivers: readonly User[];
  readonly #mode: Mode;
  readonly #builds: Builds;
  readonly #destination: string;
  /** Receivers that have removed or moved their copy, so that an update may be impossible. */
  readonly #excused = new Set<User>();
  readonly #withNotes = new Set<User>();
  #source = `/home/night-1/${APP}`;
  #build: Build;

  constructor(room: Room, steps: Steps) {
    const { random } = room.world;
    this.#random = random;
    this.#steps = steps;
    this.#sender = new Sender(room.addUser('ann'), steps);
    this.#receivers = random.pick([['bob'], ['bob', 'cat']]).map((name) => room.addUser(name));
    this.#mode = random.pick(['update', 'update', 'mirror', 'mirror', 'correct', 'keep-edits', 'send'] as const);
    // A plain `send` updates only folders.
    this.#builds = new Builds('build', this.#mode === 'send' || random.chance(0.75), random);
    this.#build = this.#builds.next();
    this.#destination = this.#sender.destination(this.#mode);
  }

  readonly actions = {
    'next build': () => this.#deliver(this.#builds.next()),
    'earlier build': () => this.#deliver(this.#random.pick(this.#builds.all)),
    repeat: () => this.#deliver(this.#build),
    interrupt: () => this.#sender.interrupt(this.#choose(this.#anyBuild())),
    'interrupt and undo': () => this.#interruptAndUndo(),
    'other source folder': () => this.#changeSource(() => `/home/night-${this.#random.integer(1, 3)}/${APP}`),
    'rename the source': () => this.#changeSource(() => moveAway(this.#sender.user, this.#source)),
    'sender removes': () => this.#sender.user.order('remove', undefined, 'id'),
    'receiver removes': () => this.#excuseAny().order('remove', undefined, 'id'),
    'receiver renames': async () => moveAway(this.#excuseAny(), this.#destination),
    'one more machine': () => this.#addMachine(),
    'hand-out': () => this.#handOut(),
    refusal: () => checkRefusal(this.#sender.user, this.#source, this.#steps),
  };

  async begin(): Promise<void> {
    if (this.#random.chance(0.2)) return;
    await this.#deliver(this.#build);
    for (const receiver of this.#builds.isFolder ? this.#receivers : []) {
      receiver.machine.disk.save(`${this.#destination}/${NOTES}`, Buffer.from('42'));
      this.#withNotes.add(receiver);
    }
  }

  check(): void {
    for (const receiver of this.#receivers) {
      const { machine } = receiver;
      const isExcused = this.#excused.has(receiver);
      const copy = buildsOn(receiver)
        .map(pathOf)
        .find((path) => path && path !== this.#destination);
      if (copy && (isExact(this.#mode) || !isExcused))
        throw new Violation('second-copy', `${machine.name} has ${copy}`);
      if (this.#withNotes.has(receiver) && !isExcused && !machine.disk.find(`${this.#destination}/${NOTES}`)) {
        throw new Violation('lost-edit', `${machine.name} has lost its notes`);
      }
    }
  }

  async end(): Promise<void> {
    // This ends what is still on its way, so that nothing arrives while the receivers clear up.
    if (this.#excused.size > 0) await this.#deliver(this.#builds.next());
    for (const receiver of this.#excused) await this.#clearUp(receiver);
    await this.#deliver(this.#anyBuild());
    if (this.#random.chance(0.3)) await this.#reviveOldOffers();
    const destination = this.#destination;
    const build = this.#build;
    for (const receiver of this.#receivers) {
      await eventually(receiver.machine.world, function* () {
        const contents = buildsOn(receiver);
        if (!holds(receiver, destination, build))
          yield ['files', `after ${build.label}, ${describePath(receiver, destination)}`];
        if (contents.length !== 1)
          yield ['second-row', `${receiver.machine.name} has ${contents.map(describe).join('; ')}`];
      });
    }
  }

  #anyBuild(): Build {
    return this.#random.chance(0.6) ? this.#builds.next() : this.#random.pick(this.#builds.all);
  }

  /** Makes a build the present one. */
  #choose(build: Build): Shipment {
    this.#build = build;
    return { build, source: this.#source, to: this.#receivers, mode: this.#mode };
  }

  #deliver(build: Build): Promise<void> {
    return this.#sender.mustDeliver(this.#choose(build), this.#excused);
  }

  async #interruptAndUndo(): Promise<void> {
    const before = this.#build;
    await this.#sender.interrupt(this.#choose(this.#builds.next()));
    await this.#deliver(before);
  }

  /** Only `update` and `mirror` promise to work from any folder. */
  async #changeSource(nextSource: () => string): Promise<void> {
    if (isExact(this.#mode)) this.#source = nextSource();
    await this.#deliver(this.#anyBuild());
  }

  /** Delivers to a machine that cannot be reached, and then to another one. The first must still get it. */
  async #addMachine(): Promise<void> {
    const [absent, other] = this.#random.shuffled(this.#receivers);
    if (!other || this.#excused.has(absent)) return;
    const { network, world } = absent.machine;
    const shipment = this.#choose(this.#builds.next());
    const destination = this.#destination;
    network.isCut = (...ends) => ends.includes(absent.machine);
    const delivery = await this.#sender.start({ ...shipment, to: [absent] });
    await this.#sender.start({ ...shipment, to: [other] });
    network.isCut = () => false;
    if (!delivery) return;
    await eventually(world, function* () {
      if (holds(absent, destination, shipment.build)) return;
      yield ['cancelled', `${shipment.build.label} went to one more machine, and ${describePath(absent, destination)}`];
    });
  }

  /** A receiver gives a worksheet to everybody, which must change nothing for the builds. */
  async #handOut(): Promise<void> {
    const user = this.#random.pick(this.#receivers);
    const path = `/home/${WORKSHEET}`;
    if (!user.machine.disk.find(path)) user.machine.disk.save(path, Buffer.from('6 x 7?'));
    await user.add('hand out a worksheet', (peer) => peer.send(path, ['all'], { keepEdits: true }));
  }

  /** The stored delivery of an earlier folder must not bring its build back. */
  async #reviveOldOffers(): Promise<void> {
    await this.#steps.restartAny();
    await this.#sender.user.machine.world.sleep(OFFERED_MS);
  }

  #excuseAny(): User {
    const receiver = this.#random.pick(this.#receivers);
    this.#excused.add(receiver);
    return receiver;
  }

  /** Frees the name, in the list and on the disk. After that, a delivery must succeed. */
  async #clearUp(receiver: User): Promise<void> {
    for (const row of receiver.program.contents) await receiver.order('remove', row, 'id');
    moveAway(receiver, this.#destination);
    this.#withNotes.delete(receiver);
    this.#excused.delete(receiver);
  }
}

function buildsOn({ program }: User): Row[] {
  return program.contents.filter(({ name }) => name !== WORKSHEET);
}
