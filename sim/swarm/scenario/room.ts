// The machines of one seed and their users. The seed chooses the transport, and how fast each network card and disk is.

import { type PeerSettings, PORT } from '../peer-process.ts';
import { Machine } from '../world/machine.ts';
import { Network } from '../world/network.ts';
import { Violation, type World } from '../world/world.ts';
import { PATIENCE_MS, silenceCheck } from './checks.ts';
import { Program } from './program.ts';
import { User } from './user.ts';

const LONGEST_RUN_MS = 8 * PATIENCE_MS;

export class Room {
  readonly world: World;
  readonly transport: 'tcp' | 'both' | 'utp';
  readonly users: User[] = [];
  /** No restart and no `startAll` starts their peers. */
  readonly switchedOff = new Set<User>();
  readonly #network: Network<Machine>;
  readonly #silenceChecks: (() => void)[] = [];

  constructor(world: World) {
    this.world = world;
    this.#network = new Network<Machine>(world);
    this.#network.jitterMs = world.random.pick([0, 1, 20]);
    this.transport = world.random.pick(['tcp', 'tcp', 'tcp', 'tcp', 'both', 'utp'] as const);
  }

  get switchedOn(): User[] {
    return this.users.filter((user) => !this.switchedOff.has(user));
  }

  /** Adds a machine that is switched off. The caller starts and stops it. */
  install(name: string, settings: PeerSettings = {}): Program {
    const { random } = this.world;
    const machine = new Machine(this.#network, name, random.pick([100e3, 1e6, 100e6]));
    machine.slowestWorkMs = random.pick([0.5, 10, 100]);
    return new Program(machine, {
      transport: this.transport,
      port: random.pick([PORT, 0]),
      logging: { level: 'debug', format: 'json' },
      ...settings,
    });
  }

  addUser(name: string, settings?: PeerSettings): User {
    const user = new User(this.install(name, settings));
    this.users.push(user);
    this.#silenceChecks.push(silenceCheck(this.world, user));
    return user;
  }

  /** @throws {Violation} */
  async startAll(): Promise<void> {
    await Promise.all(this.switchedOn.map(({ program }) => program.start()));
    const down = this.switchedOn.find(({ program }) => program.state !== 'running');
    if (down) throw new Violation('recovery', `${down.machine.name} cannot start`);
  }

  /** Closes all peers, and checks their disks. @throws {Violation} */
  async close(): Promise<void> {
    await Promise.all(this.users.map(({ program }) => program.stop()));
    for (const user of this.users) {
      user.program.chunks.check();
      user.checkEdits();
    }
  }

  /** Runs beside the whole story. @throws {Violation} */
  async watch(): Promise<never> {
    while (this.world.now < LONGEST_RUN_MS) {
      await this.world.sleep(1_000);
      for (const check of this.#silenceChecks) check();
    }
    throw this.hang();
  }

  hang(): Violation {
    const states = this.users.map(({ machine, program, pending }) =>
      [`${machine.name} is ${program.state}`, ...pending.values().map(({ text }) => `"${text}" never ends`)].join(', '),
    );
    return new Violation('hang', states.join('; '));
  }
}
