import { openPeerIn, type PeerSettings, PORT } from '../peer-process.ts';
import { Program } from '../scenario/program.ts';
import { noise } from '../scenario/source.ts';
import { Machine } from '../world/machine.ts';
import { Network } from '../world/network.ts';
import { World } from '../world/world.ts';

const GIGABIT = 125e6;
/** Only a test that fails waits this long. */
const PATIENCE_MS = 120_000;

export interface MachineOptions extends PeerSettings {
  readonly labels?: readonly string[];
  readonly bytesPerSecond?: number;
}

/** Machines in one simulated network. Unless a test says otherwise, all have the same key. */
export class Lab {
  readonly world: World;
  readonly network: Network<Machine>;
  /** The machines that are added run this until `upgrade`. */
  release = openPeerIn;
  readonly #programs: Program[] = [];

  constructor(seed: number, print?: (line: string) => void) {
    this.world = new World(seed, print);
    this.network = new Network<Machine>(this.world);
  }

  /** Closes all peers afterwards, and so checks that they leave nothing running. */
  run(story: (lab: Lab) => Promise<void>): Promise<void> {
    return this.world.run(async () => {
      await story(this);
      await this.stop(...this.#programs);
    });
  }

  /** Adds a machine that is switched off. */
  install(name: string, { labels, bytesPerSecond = GIGABIT, ...settings }: MachineOptions = {}): Program {
    const machine = new Machine(this.network, name, bytesPerSecond);
    const program = new Program(machine, { logging: { level: 'debug', format: 'json' }, ...settings }, labels);
    program.open = this.release;
    this.#programs.push(program);
    return program;
  }

  /** Adds a second user to a machine. Her peer does not run yet. */
  addLogin({ machine, settings, labels }: Program, user: string): Program {
    const own = { data: `/${user}/data`, downloads: `/${user}/downloads`, port: PORT + 1 };
    const program = new Program(machine, { ...settings, ...own }, labels);
    this.#programs.push(program);
    return program;
  }

  /** Adds a machine, and starts its peer. */
  async add(name: string, options?: MachineOptions): Promise<Program> {
    const program = this.install(name, options);
    await program.start();
    return program;
  }

  async start(...programs: Program[]): Promise<void> {
    await Promise.all(programs.map((program) => program.start()));
  }

  async stop(...programs: Program[]): Promise<void> {
    await Promise.all(programs.map((program) => program.stop()));
  }

  /** Gives every machine today's release, and restarts the peers that run an older one. */
  async upgrade(): Promise<void> {
    const outdated = this.#programs.filter(({ open, state }) => open !== openPeerIn && state === 'running');
    await this.stop(...outdated);
    this.release = openPeerIn;
    for (const program of this.#programs) program.open = openPeerIn;
    await this.start(...outdated);
  }

  /** Saves a file as its user would. @param data a text, or a number of random bytes */
  write({ machine, chunks }: Program, path: string, data: string | number): void {
    chunks.userModified.add(path);
    machine.disk.save(path, typeof data === 'string' ? Buffer.from(data) : noise(this.world.random, data));
  }

  /** Returns undefined if there is no such file. */
  read({ machine }: Program, path: string): Buffer | undefined {
    return machine.disk.find(path)?.bytes;
  }

  sleep(ms: number): Promise<void> {
    return this.world.sleep(ms);
  }

  /** Returns the first truthy value of the condition. @throws if it has none within two simulated minutes */
  async until<Value>(what: string, condition: () => Value): Promise<NonNullable<Value>> {
    if (await this.world.until(() => Boolean(condition()), PATIENCE_MS)) return condition()!;
    const contents = this.#programs.map(({ machine, contents }) => `${machine.name}: ${JSON.stringify(contents)}`);
    throw new Error([`gave up waiting for ${what}`, ...contents].join('\n'));
  }
}
