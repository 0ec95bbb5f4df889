import { spawnSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { RunningProcess } from '../harness/running-process.ts';
import { ROOT } from '../tiers.ts';

const SOURCE = join(import.meta.dirname, 'switch.c');
const FLAGS = ['-O2', '-D_GNU_SOURCE', '-Wall', '-Wextra', '-Werror'];
const CACHE = join(ROOT, 'node_modules/.cache/switch');

/** The faults on the path from one port to another. */
export interface Path {
  /** `groups` blocks multicast but not broadcast, which hosts need to find each other. By default nothing is blocked. */
  readonly block?: 'nothing' | 'groups' | 'everything';
  /** Share of lost frames, from 0 to 1 in steps of 0.001. */
  readonly loss?: number;
  /** Share of frames that arrive twice, from 0 to 1 in steps of 0.001. */
  readonly duplicates?: number;
  readonly delayMs?: number;
  /** Maximum additional delay. It is random for each frame, so frames can overtake each other. */
  readonly jitterMs?: number;
  /** Speed of a slow link on the path. Frames wait up to `queueMs` for it, 100 by default. */
  readonly mbits?: number;
  readonly queueMs?: number;
  /** If true, the faults concern only multicast and broadcast. */
  readonly onlyFlooded?: boolean;
}

/** An access point holds multicast and broadcast for stations that sleep, and nobody acknowledges them (RFC 9119, section 3.1). */
export const ACCESS_POINT: Path = { onlyFlooded: true, delayMs: 300, loss: 0.1 };

export interface PathCounts {
  readonly from: string;
  readonly to: string;
  readonly forwarded: number;
  readonly blocked: number;
  readonly lost: number;
  readonly duplicated: number;
  /** Frames that overtook an earlier one. */
  readonly overtaken: number;
  /** Frames dropped because too many were delayed. */
  readonly overflowed: number;
}

/** A veth pair. At first, both ends are in the namespace of the switch. */
export interface Port {
  readonly name: string;
  readonly device: string;
  readonly farEnd: string;
}

/** The Ethernet switch between the hosts of a test. Compiles `switch.c` and runs it as a process. */
export class Switch implements AsyncDisposable {
  readonly #process: RunningProcess;
  #told = 0;

  /** Starts the switch in the current network namespace of this thread. Resolves when it forwards frames. */
  static async start(ports: readonly Port[], seed: number): Promise<Switch> {
    const named = ports.map(({ name, device, farEnd }) => `${name}=${device},${farEnd}`);
    // A real switch does not share its processors with the hosts.
    const command = ['-n', '-20', compiledSwitch(), String(seed), ...named];
    const process = new RunningProcess('nice', command, { stdin: 'pipe' });
    await process.until('the switch is ready', () => process.jsonLines.some(({ event }) => event === 'ready'));
    return new Switch(process);
  }

  private constructor(process: RunningProcess) {
    this.#process = process;
  }

  /** Sets several paths in one step. Once this resolves, they apply to every frame. */
  async setPaths(paths: readonly { readonly from: string; readonly to: string; readonly path: Path }[]): Promise<void> {
    const lines = paths.map(({ from, to, path }) => {
      const { block = 'nothing', loss = 0, duplicates = 0, delayMs = 0, jitterMs = 0, mbits = 0, queueMs = 100 } = path;
      const numbers = [loss, duplicates, delayMs, jitterMs, mbits, queueMs].map((each) => Math.round(each * 1_000));
      return ['path', from, to, block, ...numbers, Number(path.onlyFlooded ?? false)].join(' ');
    });
    await this.#tell(lines);
  }

  async counts(): Promise<PathCounts[]> {
    const printed = this.#process.jsonLines.length;
    await this.#tell(['counts']);
    const lines = this.#process.jsonLines.slice(printed).filter((line) => 'from' in line);
    return lines as unknown as PathCounts[];
  }

  async #tell(lines: readonly string[]): Promise<void> {
    if (lines.length === 0) return;
    this.#told += lines.length;
    const goal = this.#told;
    this.#process.tell(lines.join('\n'));
    await this.#process.until('the switch answers the commands', () =>
      this.#process.jsonLines.some(({ done }) => done === goal),
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#process[Symbol.asyncDispose]();
  }
}

/** Returns the path of the program. Each version of its source is compiled once. */
function compiledSwitch(): string {
  const program = join(CACHE, hash('sha1', `${FLAGS}\n${readFileSync(SOURCE, 'utf8')}`));
  if (existsSync(program)) return program;
  mkdirSync(CACHE, { recursive: true });
  // Another test may compile or start it at the same time.
  const unfinished = `${program}.${process.pid}`;
  const { status, stderr } = spawnSync('cc', [...FLAGS, '-o', unfinished, SOURCE], { encoding: 'utf8' });
  if (status !== 0) throw new Error(`switch.c cannot be compiled: ${stderr}`);
  renameSync(unfinished, program);
  return program;
}
