// What the stories about entries have in common: their shape, and the ways in which a step is disturbed.

import { Faults } from '../scenario/faults.ts';
import type { Room } from '../scenario/room.ts';
import type { User } from '../scenario/user.ts';

/** Each member throws a `Violation` if it sees a fault. */
export interface EntryStory {
  /** The steps among which a seed chooses. When one begins, the peers of all machines that are on run. */
  readonly actions: Readonly<Record<string, () => Promise<unknown>>>;
  /** The numbers of steps among which a seed chooses, if not the usual ones. */
  readonly lengths?: readonly number[];
  /** Prepares the machines before their peers start. */
  install?(): Promise<void>;
  begin(): Promise<void>;
  /** Checks what must hold after every step. */
  check(): void | Promise<void>;
  /** Checks that the users can still reach their aim. */
  end(): Promise<void>;
}

export class Steps {
  /** False during a step with a restart. Its commands may fail, but must not claim anything false. */
  isCalm = true;
  readonly #room: Room;
  readonly #faults: Faults;
  /** Defined until the peer that this step restarts runs again. */
  #restart: Promise<void> | undefined;

  constructor(room: Room) {
    this.#room = room;
    this.#faults = new Faults(room.world);
  }

  /** Closes or kills a peer at any moment of a step, and starts it again. */
  async withRestart(step: () => Promise<unknown>): Promise<void> {
    this.isCalm = false;
    this.#restart = this.restartAny().finally(() => {
      this.#restart = undefined;
    });
    await Promise.all([step(), this.#restart]);
    await this.#room.startAll();
    this.isCalm = true;
  }

  get isRestarting(): boolean {
    return this.#restart !== undefined;
  }

  /** Nothing disturbs the rest of the step after this. */
  async untilRestarted(): Promise<void> {
    await this.#restart;
  }

  /** Waits for no time, for any time, or until the user's peer is in the middle of something. */
  anyMoment({ program }: User): Promise<void> {
    return this.#faults.anyMoment(program);
  }

  /** Waits until the user's peer begins a download, if it does so soon. */
  untilDownload({ program }: User): Promise<void> {
    return this.#faults.atActivity(program, /-> downloading/, 1, () => {});
  }

  restartAny(): Promise<void> {
    return this.restart(this.#room.world.random.pick(this.#room.switchedOn));
  }

  async restart(user: User): Promise<void> {
    const { random } = this.#room.world;
    await this.anyMoment(user);
    await (random.chance(0.3) ? this.#faults.close(user.program) : this.#faults.kill(user.program));
  }
}
