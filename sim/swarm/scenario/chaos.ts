import type { Random } from '../../../src/runtime/testing/random.ts';
import type { Access } from '../world/disk.ts';
import type { World } from '../world/world.ts';
import type { Program } from './program.ts';
import type { Story } from './story.ts';
import type { User } from './user.ts';

const LONGEST_PAUSE_MS = 3_000;
/** These match lines of the debug log. */
const CHANGE_OF_STATE = / -> |^(path|follow|watch|the offer|manifest) /;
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
  readonly #only: readonly string[] | undefined;
  /** The actions that have not ended. */
  #running = 0;

  /** @param only the names of the actions to use; by default the seed chooses some */
  constructor(world: World, story: Story, only?: readonly string[]) {
    this.#only = only;
    this.#world = world;
    this.#random = world.random;
    this.#story = story;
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
      await this.#anyMoment(user.program);
      user.checkOrders();
      this.#begin(random.pick(actions), user);
    }
  }

  get actions() {
    const story = this.#story;
    const close: Action = ({ program }) => this.#close(program);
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
      kill: ({ program }) => this.#kill(program),
      'disk error': ({ program }) => this.#breakDisk(program),
      'disk error in recheck': (user) => Promise.all([this.#breakDisk(user.program), user.recheck()]),
      network: ({ program }) => this.#disturbNetwork(program),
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
      await this.#anyMoment(user.program);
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
    await this.#atActivity(program, random.pick(STAGES), 1, () => isExact && this.#freeze(program));
    if (!isExact) {
      await program.afterEvents(random.integer(1, STAGE_EVENTS));
      this.#freeze(program);
    }
    await overtake(user);
  }

  async #close(program: Program): Promise<void> {
    await program.stop();
    await this.#restart(program);
  }

  /** Waits for no time, for any time, or until the peer is in the middle of something. */
  async #anyMoment(program: Program): Promise<void> {
    const world = this.#world;
    const kind = this.#random.pick(['now', 'later', 'later', 'state', 'state', 'disk']);
    if (kind === 'now') return await world.sleep(0);
    if (kind === 'later') return await world.sleep(world.anyMs(1, LONGEST_PAUSE_MS));
    const mayFreeze = () => this.#random.chance(0.3) && this.#freeze(program);
    if (kind === 'state') await this.#atActivity(program, CHANGE_OF_STATE, 8, mayFreeze);
    else await this.#atAnyAccess(program, mayFreeze);
    await world.sleep(this.#random.pick([0, world.anyMs(0.05, program.machine.slowestWorkMs)]));
  }

  /** Holds back the pending work of a peer, so that commands and packets overtake it. */
  #freeze({ machine }: Program): void {
    const ms = this.#random.between(0, LONGEST_PAUSE_MS);
    machine.log(`waits ${Math.round(ms)} ms for its disk`);
    machine.frozenUntilMs = Math.max(machine.frozenUntilMs, this.#world.now + ms);
  }

  /** Calls back in the middle of one of the peer's next `among` activities of a kind, or after a while. */
  async #atActivity(program: Program, kind: RegExp, among: number, callback: () => void): Promise<void> {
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
    return this.#atActivity(program, new RegExp(`^${this.#anyAccess()}$`), 3, callback);
  }

  #anyAccess(): Access {
    return this.#random.pick(['read', 'write', 'change', 'sync', 'commit']);
  }

  async #kill(program: Program): Promise<void> {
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

  async #breakDisk(program: Program): Promise<void> {
    const random = this.#random;
    const isFull = random.chance(0.4);
    const failing = isFull ? random.pick([['write'], ['write', 'commit']]) : [this.#anyAccess()];
    const share = isFull ? 1 : random.pick([0.3, 1]);
    const code = isFull ? 'ENOSPC' : 'EIO';
    program.diskFault = (access) => (failing.includes(access) && random.chance(share) ? code : undefined);
    await this.#world.sleep(this.#world.anyMs(20, LONGEST_PAUSE_MS));
    program.diskFault = undefined;
  }

  async #disturbNetwork({ machine }: Program): Promise<void> {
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
