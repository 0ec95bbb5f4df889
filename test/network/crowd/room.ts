import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempDisposableSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join, resolve } from 'node:path';
import { makeRandomFile } from '../../harness/random-file.ts';
import { copyRegularFiles } from '../../harness/regular-files.ts';
import { RunningProcess } from '../../harness/running-process.ts';
import { ROOT } from '../../tiers.ts';
import { DESKTOP, setFirewall } from '../firewall.ts';
import type { Machine, ShapedLan } from '../shaped-lan.ts';
import { type NetworkOptions, RoomNetwork, receiverNames, SENDER_NAME } from './room-network.ts';
import { withWiredCard, withWirelessCard } from './visible-card.ts';

/** Arguments of `setpriv`, which a host name and a command follow. All replace themselves, so the pid stays. */
const AS_MACHINE = ['--pdeathsig', 'KILL', 'unshare', '--uts', 'sh', '-c', 'hostname "$0" && cd && exec "$@"'];

export interface RoomOptions extends NetworkOptions {
  /** Gives every machine the default firewall of a desktop. */
  readonly firewalls?: boolean;
  /** Every machine compiles the program itself, as after an installation. By default, they share compiled code. */
  readonly isNewlyInstalled?: boolean;
  /** Where the room makes its temporary folder. */
  readonly parent?: string;
}

export interface RoomMachine extends Machine {
  /** Its host name. */
  readonly name: string;
  readonly home: string;
  readonly isLaptop: boolean;
}

/** A file or folder in the sender's home folder. */
export interface RoomFile {
  readonly name: string;
  readonly path: string;
  /** For a folder, the sum of its files. */
  readonly bytes: number;
}

/** A sender and its receivers on one network. Disposing of the room ends their programs and deletes their files. */
export class Room implements AsyncDisposable {
  readonly #owned = new AsyncDisposableStack();
  readonly #network: RoomNetwork;
  readonly lan: ShapedLan;
  readonly folder: string;
  readonly sender: RoomMachine;
  readonly receivers: readonly RoomMachine[];
  readonly #compileCache: string | undefined;
  /** The words before a command that let it see its machine's card. Only rooms with Wi-Fi need them. */
  readonly #cardLaunchers = new Map<RoomMachine, readonly string[]>();
  #files = 0;

  constructor(options: RoomOptions) {
    const { receivers, parent = tmpdir() } = options;
    const { NODE_COMPILE_CACHE = join(ROOT, 'node_modules/.cache/compiled') } = process.env;
    this.#compileCache = options.isNewlyInstalled ? undefined : NODE_COMPILE_CACHE;
    this.#network = this.#owned.use(new RoomNetwork(options));
    this.lan = this.#network.lan;
    this.folder = this.#owned.use(mkdtempDisposableSync(resolve(parent, 'swarmkeeper-room-'))).path;
    this.sender = this.#add(SENDER_NAME, options);
    this.receivers = receiverNames(receivers).map((name) => this.#add(name, options));
  }

  /** Starts a program in a machine's home folder. The kernel kills it when this process ends for any reason. */
  start(machine: RoomMachine, command: readonly string[]): RunningProcess {
    const { PATH, SWARMKEEPER_BUILT_CHECKOUT } = process.env;
    const env = { PATH, SWARMKEEPER_BUILT_CHECKOUT, NODE_COMPILE_CACHE: this.#compileCache, HOME: machine.home };
    const cardLauncher = this.#cardLaunchers.get(machine) ?? [];
    const args = [...AS_MACHINE, machine.name, ...cardLauncher, ...command];
    return this.#owned.use(machine.run(() => new RunningProcess('setpriv', args, { env, stdin: 'pipe' })));
  }

  /** Makes a file with a new name and random data. */
  newFile(bytes: number): RoomFile {
    const name = `file-${++this.#files}.bin`;
    const path = join(this.sender.home, name);
    makeRandomFile(path, bytes);
    return { name, path, bytes };
  }

  /** Copies a real file or folder to the sender, under a new name. Links and empty folders are left out. */
  newCopy(original: string): RoomFile {
    const name = `copy-${++this.#files}-${basename(original)}`;
    const path = join(this.sender.home, name);
    const bytes = copyRegularFiles(original, path);
    // Otherwise the copy would be written during a measurement.
    execFileSync('sync', ['--file-system', path]);
    return { name, path, bytes };
  }

  /** Returns the bytes that have crossed the air so far, with all headers. NaN in a room without Wi-Fi. */
  airBytes(): number {
    return this.#network.accessPoint?.carriedBytes() ?? Number.NaN;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#owned.disposeAsync();
  }

  #add(name: string, { wifi, firewalls }: RoomOptions): RoomMachine {
    const home = join(this.folder, name);
    mkdirSync(home);
    const isLaptop = this.#network.isLaptop(name);
    const machine = Object.assign(this.#network.add(name), { name, home, isLaptop });
    if (wifi) this.#cardLaunchers.set(machine, isLaptop ? withWirelessCard(this.folder) : withWiredCard());
    if (firewalls) machine.run(() => setFirewall(DESKTOP));
    return machine;
  }
}

/** A machine's report that it has a whole file. */
export interface Arrival {
  readonly path: string;
  /** By `performance.now`. */
  readonly atMs: number;
}

/** @throws Error if a copy is missing or differs from the file or folder */
export function verifyCopies(file: RoomFile, arrivals: readonly Arrival[]): void {
  const [program, ...options] = statSync(file.path).isDirectory() ? ['diff', '--recursive', '--brief'] : ['cmp'];
  for (const { path } of arrivals) execFileSync(program, [...options, file.path, path], { stdio: 'pipe' });
}
