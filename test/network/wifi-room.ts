import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { formatMemberKey, generateMemberKey } from '../../src/cluster/transport/member-key.ts';
import type { RunningProcess } from '../harness/running-process.ts';
import { SWARMKEEPER, temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { DESKTOP, setFirewall } from './firewall.ts';
import { Lan } from './lan.ts';
import type { Path } from './switch.ts';

/** `old` keeps a copy of version 1, and `new` gets one of version 2. Each of the three also runs a peer that shares a file of its name. */
const MACHINES = ['publisher', 'old', 'new'];
const NEWEST = 'version two';

/** Machines with firewalls and two versions of `lesson`. Each question returns whether its answer was right. */
export class WifiRoom implements AsyncDisposable {
  readonly #lan: Lan;
  readonly #folder: Awaited<ReturnType<typeof temporaryFolder>>;
  readonly #running: RunningProcess[] = [];
  #publisher: RunningProcess | undefined;
  #commands = 0;

  /** @param askers names of further machines, which run only the questions */
  static async open(askers: readonly string[]): Promise<WifiRoom> {
    return new WifiRoom(await Lan.open([...MACHINES, ...askers]), await temporaryFolder());
  }

  private constructor(lan: Lan, folder: Awaited<ReturnType<typeof temporaryFolder>>) {
    this.#lan = lan;
    this.#folder = folder;
    for (const name of lan.names) lan.host(name).namespace.within(() => setFirewall(DESKTOP));
  }

  /** Gives the paths from and to these machines the faults of an access point. */
  async connect(wireless: readonly string[], path: Path): Promise<void> {
    await this.#lan.set(wireless, this.#lan.names, path);
    await this.#lan.set(this.#lan.names, wireless, path);
  }

  async start(): Promise<void> {
    const lesson = join(this.#folder.path, 'lesson');
    const publish = async (text: string) => {
      await writeFile(lesson, text);
      this.#publisher = await this.#start('publisher', 'lesson', 'seeding', 'share', lesson);
    };
    await publish('version one');
    await this.#keepCopy('old');
    await this.#stopPublisher();
    await publish(NEWEST);
    await writeFile(this.#keyFile, formatMemberKey(generateMemberKey()), { mode: 0o600 });
    const peers = MACHINES.map(async (name) => {
      const file = join(this.#folder.path, name);
      await writeFile(file, name);
      const options = ['--downloads', this.#path(name, 'in'), '--key-file', this.#keyFile];
      await this.#start(name, 'peer', 'listening', 'peer', ...options);
      await this.#start(name, 'peer', 'seeding', 'share', file);
    });
    await Promise.all(peers);
  }

  /** Leaves version 2 only as a copy. */
  async switchPublisherOff(): Promise<void> {
    await this.#keepCopy('new');
    await this.#stopPublisher();
  }

  async get(asker: string): Promise<boolean> {
    const output = this.#path(asker, `got-${this.#commands}`);
    await this.#ask(asker, 'get', 'lesson', '-o', output, '--no-seed');
    return (await readFile(join(output, 'lesson'), 'utf8')) === NEWEST;
  }

  contents(asker: string): Promise<boolean> {
    return this.#listsAll(asker, 'contents');
  }

  machines(asker: string): Promise<boolean> {
    return this.#listsAll(asker, 'machines');
  }

  async send(asker: string): Promise<boolean> {
    const file = join(this.#folder.path, `handout-${this.#commands++}`);
    await writeFile(file, file);
    const lines = await this.#ask(asker, 'send', file, '--to', 'all', '--key-file', this.#keyFile);
    return MACHINES.every((machine) => lines.some(({ name, state }) => name === machine && state === 'done'));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#running.map((each) => each[Symbol.asyncDispose]()));
    for (const each of [this.#lan, this.#folder]) await each[Symbol.asyncDispose]();
  }

  get #keyFile(): string {
    return join(this.#folder.path, 'key');
  }

  async #listsAll(asker: string, command: string): Promise<boolean> {
    const lines = await this.#ask(asker, command);
    return MACHINES.every((machine) => lines.some(({ name }) => name === machine));
  }

  /** Each question comes from a new user, who remembers nothing. @throws if the command fails */
  async #ask(asker: string, ...args: string[]) {
    const process = this.#run(asker, `user-${this.#commands++}`, args);
    const { code, stdout, stderr } = await process.ended();
    if (code !== 0) throw new Error(`${args[0]} ended with ${code}: ${stdout}${stderr}`);
    return process.jsonLines;
  }

  async #keepCopy(machine: string): Promise<void> {
    await mkdir(this.#path(machine, 'copy'), { recursive: true });
    await this.#start(machine, 'lesson', 'done', 'get', 'lesson', '-o', this.#path(machine, 'copy'));
  }

  async #stopPublisher(): Promise<void> {
    this.#publisher!.kill('SIGTERM');
    await this.#publisher!.ended();
  }

  async #start(machine: string, user: string, event: string, ...args: string[]): Promise<RunningProcess> {
    const process = this.#run(machine, user, args);
    await process.until(`it says ${event}`, () => process.jsonLines.some((line) => line.event === event));
    return process;
  }

  #run(machine: string, user: string, args: readonly string[]): RunningProcess {
    const data = `XDG_DATA_HOME=${this.#path(machine, user)}`;
    const named = ['--uts', 'sh', '-c', 'hostname "$0" && exec env "$@"', machine];
    this.#running.push(this.#lan.run(machine, 'unshare', [...named, data, SWARMKEEPER, ...args, '--json']));
    return this.#running.at(-1)!;
  }

  #path(machine: string, name: string): string {
    return join(this.#folder.path, 'machines', machine, name);
  }
}
