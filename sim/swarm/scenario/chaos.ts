import type { Random } from '../../../src/runtime/testing/random.ts';
import type { World } from '../world/world.ts';
import { Faults, LONGEST_PAUSE_MS } from './faults.ts';
import type { Story } from './story.ts';
import type { User } from './user.ts';

/** These match lines of the debug log. */
const STAGES = [/-> (opening|claiming)/, /manifest \w+ has arrived/, /-> finishing/, /: switched: /];
/** A stage has steps that the log does not show. They take about this many events. */
const STAGE_EVENTS = 8;

type Action = (user: User) => unknown;

export type ActionName = keyof Chaos['actions'];

/** Chooses the commands and faults of one run, and their moments. */
export class Chaos {
  readonly #world: World;
  readonly #random: Random;
  readonly #story: Story;
  readonly #faults: Faults;
  readonly #only: readonly string[] | undefined;
  /** The actions that have not ended. */
  #running = 0;

  /** @param only the names of the actions to use; by default the seed chooses some */
  constructor(world: World, story: Story, only?: readonly string[]) {
    this.#only = only;
    this.#world = world;
    this.#random = world.random;
    this.#story = story;
    this.#faults = new Faults(world);
  }

  get isOver(): boolean {
    return this.#running === 0;
  }

  /** Resolves when the last action has begun. Each fault ends by itself. */
  async run(): Promise<void> {
    const random = this.#random;
    const story = this.#story;
    const ask: Action = (user) => story.ask(user);
    // With only some kinds in each run, rare combinations of them become likely.
    const kinds = Object.entries(this.actions).filter(([name]) => this.#only?.includes(name) ?? random.chance(0.45));
    const actions = [ask, ...kinds.map(([, action]) => action)];
    if (random.chance(0.9)) await story.publish();
    for (const user of story.receivers) this.#begin(ask, user);
    let user = random.pick(story.receivers);
    const overtakers = ['version overtakes', 'version overtakes', 'close overtakes', 'removal overtakes'] as const;
    const first = random.pick(overtakers.filter((name) => this.#only?.includes(name) ?? true));
    if (first && (this.#only || random.chance(0.5))) await this.actions[first](user);
    for (let left = random.pick([1, 3, 5, 7, 10, 20]); left > 0; left--) {
      if (random.chance(0.25)) user = random.pick(story.users);
      await this.#faults.anyMoment(user.program);
      user.checkOrders();
      this.#begin(random.pick(actions), user);
    }
  }

  get actions() {
    const story = this.#story;
    const close: Action = ({ program }) => this.#faults.close(program);
    const remove: Action = (user) => user.order('remove');
    const version: Action = () => story.nextVersion();
    return {
      pause: (user) => user.order('pause'),
      resume: (user) => user.order('resume'),
      'pause around recheck': (user) =>
        this.#inSequence(user, [
          ...this.#random.shuffled([() => user.order('pause'), () => user.recheck()]),
          () => user.order('resume'),
        ]),
      remove,
      recheck: (user) => user.recheck(),
      choose: (user) => story.name === 'get' && user !== story.publisher && user.choose(),
      touch: (user) => user.changeFile('touch'),
      edit: (user) => user.changeFile(this.#random.pick(['edit', 'edit', 'delete'])),
      version,
      'version for all': () =>
        story.nextVersion().then(() => Promise.all(story.receivers.map((user) => story.fetch(user)))),
      close,
      'ask and close': (user) => this.#inSequence(user, [() => story.ask(user), close]),
      'version overtakes': (user) => this.#overtakeUpdate(user, version),
      'close overtakes': (user) => this.#overtakeUpdate(user, close),
      'removal overtakes': (user) => this.#overtakeUpdate(user, remove),
      kill: ({ program }) => this.#faults.kill(program),
      'disk error': ({ program }) => this.#faults.breakDisk(program),
      'disk error in recheck': (user) => Promise.all([this.#faults.breakDisk(user.program), user.recheck()]),
      network: ({ program }) => this.#faults.disturbNetwork(program),
    } satisfies Record<string, Action>;
  }

  #begin(action: Action, user: User): void {
    this.#running++;
    Promise.try(action, user).then(
      () => this.#running--,
      (error) => this.#world.fail(error),
    );
  }

  async #inSequence(user: User, actions: readonly Action[]): Promise<void> {
    for (const action of actions) {
      this.#begin(action, user);
      await this.#faults.anyMoment(user.program);
    }
  }

  /** Holds a peer at one stage of getting a new version, and lets another action overtake it. */
  async #overtakeUpdate(user: User, overtake: Action): Promise<void> {
    const { program } = user;
    const story = this.#story;
    const random = this.#random;
    if (story.name === 'get' || user === story.publisher) return;
    await this.#world.until(() => program.contents.some(({ state }) => state === 'seeding'), LONGEST_PAUSE_MS);
    for (let edits = random.pick([0, 1, 3]); edits > 0; edits--) user.changeFile('edit');
    await story.nextVersion();
    if (story.name !== 'follow') this.#begin(() => story.ask(user), user);
    const isExact = random.chance(0.5);
    await this.#faults.atActivity(program, random.pick(STAGES), 1, () => isExact && this.#faults.freeze(program));
    if (!isExact) {
      await program.afterEvents(random.integer(1, STAGE_EVENTS));
      this.#faults.freeze(program);
    }
    await overtake(user);
  }
}
