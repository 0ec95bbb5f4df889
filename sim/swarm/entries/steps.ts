// What the stories about entries have in common: their shape, and the ways in which a step is disturbed.

import { Faults } from '../scenario/faults.ts';
import type { Room } from '../scenario/room.ts';
import type { User } from '../scenario/user.ts';

/** Each member throws a `Violation` if it sees a fault. */
export interface EntryStory {
  /** The steps among which a seed chooses. All peers run when one begins. */
  readonly actions: Readonly<Record<string, () => Promise<unknown>>>;
  begin(): Promise<void>;
  /** Checks what must hold after every step. */
  check(): void;
  /** Checks that the users can still reach their aim. */
  end(): Promise<void>;
}

export class Steps {
  /** False during a step with a restart. Its commands may fail, but must not claim anything false. */
  isCalm = true;
  readonly #room: Room;
  readonly #faults: Faults;

  constructor(room: Room) {
    this.#room = room;
    this.#faults = new Faults(room.world);
  }

  /** Closes or kills a peer at any moment of a step, and starts it again. */
  async withRestart(step: () => Promise<unknown>): Promise<void> {
    this.isCalm = false;
    await Promise.all([step(), this.restartAny()]);
    await this.#room.startAll();
    this.isCalm = true;
  }

  /** Waits for no time, for any time, or until the user's peer is in the middle of something. */
  anyMoment({ program }: User): Promise<void> {
    return this.#faults.anyMoment(program);
  }

  /** Waits until the user's peer begins a download, if it does so soon. */
  untilDownload({ program }: User): Promise<void> {
    return this.#faults.atActivity(program, /-> downloading/, 1, () => {});
  }

  async restartAny(): Promise<void> {
    const { random } = this.#room.world;
    const user = random.pick(this.#room.users);
    await this.anyMoment(user);
    await (random.chance(0.3) ? this.#faults.close(user.program) : this.#faults.kill(user.program));
  }
}
