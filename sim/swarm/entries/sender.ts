// A user who delivers builds. Whenever the peer counts a machine as done, this compares the claim with that machine's
// disk. Whenever an update fails, it checks that nothing has travelled.

import type { Delivery, MachineStatus } from '../../../src/sharing/base/peer-control.ts';
import type { LocalPeer } from '../../../src/sharing/items/local-peer.ts';
import { DOWNLOADS } from '../peer-process.ts';
import { PATIENCE_MS } from '../scenario/checks.ts';
import { pathOf } from '../scenario/entry-check.ts';
import type { User } from '../scenario/user.ts';
import { Violation } from '../world/world.ts';
import { APP, type Build, describePath, holds, save } from './builds.ts';
import type { Steps } from './steps.ts';

const LIKE_A_COMMAND = { keepOthers: true };

/** `offer`, `update` and `correct` are public, as with `share --to`. The last keeps edits. */
export type Mode = 'offer' | 'update' | 'correct' | 'send' | 'mirror' | 'keep-edits';

export interface Shipment {
  readonly build: Build;
  readonly source: string;
  readonly to: readonly User[];
  readonly mode: Mode;
}

/** Returns whether a mode promises that one certain path becomes equal to the source. */
export function isExact(mode: Mode): boolean {
  return mode === 'update' || mode === 'mirror';
}

function isPublic(mode: Mode): boolean {
  return mode === 'offer' || mode === 'update' || mode === 'correct';
}

export class Sender {
  readonly user: User;
  readonly #steps: Steps;
  /** The builds that it has begun to deliver, with their sha1s once these are known. */
  readonly #shipped = new Map<Build, string | undefined>();

  constructor(user: User, steps: Steps) {
    this.user = user;
    this.#steps = steps;
  }

  /** Returns where its deliveries belong on a receiver. */
  destination(mode: Mode): string {
    return isPublic(mode) ? `${DOWNLOADS}/${APP}` : `${DOWNLOADS}/from-${this.user.machine.name}/${APP}`;
  }

  /** Saves the build at its source, and offers it. @returns undefined if the command fails */
  start(shipment: Shipment, signal?: AbortSignal): Promise<Delivery | undefined> {
    const { build, source, mode, to } = shipment;
    save(this.user, source, build);
    this.#shipped.set(build, undefined);
    return this.user.add(`${mode} ${source} to ${namesOf(to)}`, (peer) => this.#offer(peer, shipment, signal));
  }

  /** Delivers, and waits for the end. @returns the reason of each receiver that does not count @throws {Violation} */
  async deliver(shipment: Shipment): Promise<Map<User, string>> {
    const { build, to, mode } = shipment;
    const isNew = !this.#shipped.has(build);
    const delivery = await this.start(shipment);
    const machines = delivery ? await this.#outcome(delivery, shipment) : [];
    const failures = new Map<User, string>();
    for (const receiver of to) {
      const row = machines.find(({ name }) => name === receiver.machine.name);
      if (row?.state !== 'done') failures.set(receiver, row?.reason ?? row?.state ?? 'the command has failed');
    }
    if (isNew && isExact(mode) && this.#steps.isCalm && failures.size === to.length) this.#checkUnsent(build, failures);
    return failures;
  }

  /** Like `deliver`, where nothing but a restart can excuse a failure. */
  async mustDeliver(shipment: Shipment, excused: ReadonlySet<User> = new Set()): Promise<void> {
    for (const [receiver, reason] of await this.deliver(shipment)) {
      if (!this.#steps.isCalm || excused.has(receiver)) continue;
      throw new Violation('no-update', `${describeShipment(shipment)} fails on ${receiver.machine.name}: ${reason}`);
    }
  }

  /** Begins a delivery, and gives it up at any moment. */
  async interrupt(shipment: Shipment): Promise<void> {
    const { user } = this;
    const { random } = user.machine.world;
    const receiver = random.pick(shipment.to);
    const interruption = new AbortController();
    const started = this.start(shipment, interruption.signal);
    await (random.chance(0.5)
      ? this.#steps.untilDownload(receiver)
      : this.#steps.anyMoment(random.pick([user, receiver])));
    interruption.abort();
    await started;
    const row = user.program.contents.find(({ sha1 }) => sha1 === this.#shipped.get(shipment.build));
    const how = random.pick(['remove', 'withdraw', 'leave']);
    if (row && how === 'remove') await user.order('remove', row, 'id');
    if (row && how === 'withdraw') await user.give('withdraw', (peer) => peer.deliveries.withdraw(row.sha1));
  }

  async #offer(peer: LocalPeer, { build, source, to, mode }: Shipment, signal?: AbortSignal): Promise<Delivery> {
    const options = {
      ...LIKE_A_COMMAND,
      update: isExact(mode),
      keepEdits: mode === 'keep-edits' || mode === 'correct',
    };
    if (isPublic(mode)) {
      const { sha1 } = await peer.share(source, { signal });
      this.#shipped.set(build, sha1);
      return await peer.offer(sha1, namesOf(to), options);
    }
    const sent = await peer.send(source, namesOf(to), { ...options, signal });
    this.#shipped.set(build, sent.sha1);
    return sent;
  }

  async #outcome(delivery: Delivery, shipment: Shipment): Promise<MachineStatus[]> {
    let latest: MachineStatus[] = [];
    const onProgress = (machines: MachineStatus[]) => {
      latest = machines;
      for (const { name, state } of machines) {
        const receiver = shipment.to.find(({ machine }) => machine.name === name);
        if (receiver && state === 'done') this.#checkClaim(receiver, shipment);
      }
    };
    await this.user.give('wait for the machines', () => delivery.completed({ onProgress, timeoutMs: PATIENCE_MS }));
    return latest;
  }

  #checkClaim(receiver: User, shipment: Shipment): void {
    const { build, mode } = shipment;
    const destination = this.destination(mode);
    // The other modes may save it elsewhere, and only a running peer can say where.
    if (!isExact(mode) && receiver.program.state !== 'running') return;
    const paths = isExact(mode) ? [destination] : receiver.program.contents.flatMap((row) => pathOf(row) ?? []);
    if (paths.some((path) => holds(receiver, path, build))) return;
    const message = `${describeShipment(shipment)} counts as done, but ${describePath(receiver, destination)}`;
    receiver.machine.world.fail(new Violation('false-success', message));
  }

  #checkUnsent(build: Build, failures: ReadonlyMap<User, string>): void {
    const row = this.user.program.contents.find(({ sha1 }) => sha1 === this.#shipped.get(build));
    // Only its piece shows whether a small file of the right length is a copy.
    const wasCompared = failures.values().some((reason) => / differs;/.test(reason));
    if (!row?.uploaded || wasCompared) return;
    throw new Violation(
      'late-refusal',
      `${row.uploaded} bytes of ${build.label} have travelled before: ${[...failures.values()]}`,
    );
  }
}

function namesOf(users: readonly User[]): string[] {
  return users.map(({ machine }) => machine.name);
}

function describeShipment({ mode, build, source }: Shipment): string {
  return `"${mode} ${source}" with ${build.label}`;
}
