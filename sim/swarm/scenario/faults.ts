// What can happen to a machine, and when. Races are near a change of state or an access to the disk, so most faults
// wait for such a moment. Each fault ends by itself.

import type { Random } from '../../../src/runtime/testing/random.ts';
import type { Access } from '../world/disk.ts';
import type { World } from '../world/world.ts';
import type { Program } from './program.ts';

export const LONGEST_PAUSE_MS = 3_000;
/** Matches lines of the debug log. */
const CHANGE_OF_STATE = / -> |^(path|follow|watch|the offer|manifest) /;

export class Faults {
  readonly #world: World;
  readonly #random: Random;

  constructor(world: World) {
    this.#world = world;
    this.#random = world.random;
  }

  async close(program: Program): Promise<void> {
    await program.stop();
    await this.#restart(program);
  }

  /** Waits for no time, for any time, or until the peer is in the middle of something. */
  async anyMoment(program: Program): Promise<void> {
    const world = this.#world;
    const kind = this.#random.pick(['now', 'later', 'later', 'state', 'state', 'disk']);
    if (kind === 'now') return await world.sleep(0);
    if (kind === 'later') return await world.sleep(world.anyMs(1, LONGEST_PAUSE_MS));
    const mayFreeze = () => this.#random.chance(0.3) && this.freeze(program);
    if (kind === 'state') await this.atActivity(program, CHANGE_OF_STATE, 8, mayFreeze);
    else await this.#atAnyAccess(program, mayFreeze);
    await world.sleep(this.#random.pick([0, world.anyMs(0.05, program.machine.slowestWorkMs)]));
  }

  /** Holds back the pending work of a peer, so that commands and packets overtake it. */
  freeze({ machine }: Program): void {
    const ms = this.#random.between(0, LONGEST_PAUSE_MS);
    machine.log(`waits ${Math.round(ms)} ms for its disk`);
    machine.frozenUntilMs = Math.max(machine.frozenUntilMs, this.#world.now + ms);
  }

  /** Calls back in the middle of one of the peer's next `among` activities of a kind, or after a while. */
  async atActivity(program: Program, kind: RegExp, among: number, callback: () => void): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    let left = this.#random.integer(1, among);
    const strike = () => {
      left = 0;
      callback();
      resolve();
    };
    const remove = program.activity.on((activity) => kind.test(activity) && --left === 0 && strike());
    void this.#world.sleep(LONGEST_PAUSE_MS).then(() => left > 0 && strike());
    await promise.finally(remove);
  }

  #atAnyAccess(program: Program, callback: () => void): Promise<void> {
    return this.atActivity(program, new RegExp(`^${this.#anyAccess()}$`), 3, callback);
  }

  #anyAccess(): Access {
    return this.#random.pick(['read', 'write', 'change', 'sync', 'commit']);
  }

  async kill(program: Program): Promise<void> {
    const isPowerCut = this.#random.chance(0.5);
    const kill = () => {
      program.kill(isPowerCut ? 'loses power' : 'is killed');
      if (isPowerCut) program.machine.disk.root.cutPower(this.#random);
    };
    if (this.#random.chance(0.3)) kill();
    else await this.#atAnyAccess(program, kill);
    await this.#restart(program);
  }

  async #restart(program: Program): Promise<void> {
    await this.#world.sleep(this.#world.anyMs(1, LONGEST_PAUSE_MS));
    await program.start();
  }

  async breakDisk(program: Program): Promise<void> {
    const random = this.#random;
    const isFull = random.chance(0.4);
    const failing = isFull ? random.pick([['write'], ['write', 'commit']]) : [this.#anyAccess()];
    const share = isFull ? 1 : random.pick([0.3, 1]);
    const code = isFull ? 'ENOSPC' : 'EIO';
    program.diskFault = (access) => (failing.includes(access) && random.chance(share) ? code : undefined);
    await this.#world.sleep(this.#world.anyMs(20, LONGEST_PAUSE_MS));
    program.diskFault = undefined;
  }

  async disturbNetwork({ machine }: Program): Promise<void> {
    const { network } = machine;
    const kind = this.#random.pick(['loses packets', 'is cut off', 'hears nothing']);
    machine.log(kind);
    if (kind === 'loses packets') network.loss = this.#random.between(0.05, 0.5);
    else network.isCut = (from, to) => to === machine || (from === machine && kind === 'is cut off');
    await this.#world.sleep(this.#world.anyMs(100, 20_000));
    machine.log('has a sound network again');
    network.loss = 0;
    network.isCut = () => false;
  }
}
