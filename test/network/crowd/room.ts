import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { makeRandomFile } from '../../harness/random-file.ts';
import { RunningProcess } from '../../harness/running-process.ts';
import { ROOT } from '../../tiers.ts';
import { DESKTOP, setFirewall } from '../firewall.ts';
import { type Machine, ShapedLan } from '../shaped-lan.ts';

/** Arguments of `setpriv`, which a host name and a command follow. All replace themselves, so the pid stays. */
const AS_MACHINE = ['--pdeathsig', 'KILL', 'unshare', '--uts', 'sh', '-c', 'hostname "$0" && cd && exec "$@"'];

export interface RoomOptions {
  readonly receivers: number;
  /** Bandwidth of each link, in each direction. */
  readonly mbits: number;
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
}

/** A file in the sender's home folder. */
export interface RoomFile {
  readonly name: string;
  readonly path: string;
  readonly bytes: number;
}

/** A sender and its receivers on one switch. Disposing of the room ends their programs and deletes their files. */
export class Room implements AsyncDisposable {
  readonly #owned = new AsyncDisposableStack();
  readonly lan = this.#owned.use(new ShapedLan());
  readonly folder: string;
  readonly sender: RoomMachine;
  readonly receivers: readonly RoomMachine[];
  readonly #compileCache: string | undefined;
  #files = 0;

  constructor(options: RoomOptions) {
    const { receivers, parent = tmpdir() } = options;
    const { NODE_COMPILE_CACHE = join(ROOT, 'node_modules/.cache/compiled') } = process.env;
    this.#compileCache = options.isNewlyInstalled ? undefined : NODE_COMPILE_CACHE;
    this.folder = this.#owned.use(mkdtempDisposableSync(resolve(parent, 'swarmkeeper-room-'))).path;
    this.sender = this.#add('sender', options);
    this.receivers = Array.from({ length: receivers }, (_, i) => this.#add(`pc-${i + 1}`, options));
  }

  /** Starts a program in a machine's home folder. The kernel kills it when this process ends for any reason. */
  start(machine: RoomMachine, command: readonly string[]): RunningProcess {
    const { PATH, SWARMKEEPER_BUILT_CHECKOUT } = process.env;
    const env = { PATH, SWARMKEEPER_BUILT_CHECKOUT, NODE_COMPILE_CACHE: this.#compileCache, HOME: machine.home };
    const args = [...AS_MACHINE, machine.name, ...command];
    return this.#owned.use(machine.run(() => new RunningProcess('setpriv', args, { env, stdin: 'pipe' })));
  }

  /** Makes a file with a new name and random data. */
  newFile(bytes: number): RoomFile {
    const name = `file-${++this.#files}.bin`;
    const path = join(this.sender.home, name);
    makeRandomFile(path, bytes);
    return { name, path, bytes };
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#owned.disposeAsync();
  }

  #add(name: string, { mbits, firewalls }: RoomOptions): RoomMachine {
    const home = join(this.folder, name);
    mkdirSync(home);
    const machine = Object.assign(this.lan.add(mbits), { name, home });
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

/** @throws Error if a copy is missing or differs from the file */
export function verifyCopies(file: RoomFile, arrivals: readonly Arrival[]): void {
  for (const { path } of arrivals) execFileSync('cmp', [file.path, path], { stdio: 'pipe' });
}
