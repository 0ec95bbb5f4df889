import { type ChildProcess, spawn } from 'node:child_process';
import { join } from 'node:path';
import { createInterface } from 'node:readline';

const LAUNCHER = join(import.meta.dirname, '../bin/swarmkeeper');
const KEPT_LOG_LINES = 10;

/** A running `swarmkeeper ... --json`. */
export class Command {
  readonly name: string;
  /** The last lines of its stderr. */
  readonly log: string[] = [];
  /** Whether it has ended although the demo did not kill it. */
  hasFailed = false;
  readonly #child: ChildProcess;
  readonly #ended: Promise<unknown>;
  readonly #events = new Map<string, unknown>();

  constructor(name: string, args: readonly string[], env: NodeJS.ProcessEnv) {
    this.name = name;
    // Detached, so that Ctrl-C reaches only the demo. The IPC channel stops the command if the demo is killed.
    const child = spawn(LAUNCHER, [...args, '--json'], {
      env,
      detached: true,
      stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
    });
    this.#child = child;
    this.#ended = new Promise((resolve) => child.on('close', resolve));
    child.on('error', ({ message }) => this.#addToLog(message));
    child.on('close', () => {
      this.hasFailed = !child.killed;
    });
    createInterface({ input: child.stderr! }).on('line', (line) => this.#addToLog(line));
    createInterface({ input: child.stdout! }).on('line', (line) => {
      const printed = JSON.parse(line);
      this.#events.set(printed.event, printed);
    });
  }

  get isRunning(): boolean {
    return !this.#child.killed && !this.hasFailed;
  }

  /** Returns the latest event of this kind (docs/reference/events.md), if the command has printed one. */
  latest<Fields>(event: string): Fields | undefined {
    return this.#events.get(event) as Fields | undefined;
  }

  /** Like `kill -9`. May be called twice. */
  async kill(): Promise<void> {
    this.#child.kill('SIGKILL');
    await this.#ended;
  }

  #addToLog(line: string): void {
    this.log.push(line);
    if (this.log.length > KEPT_LOG_LINES) this.log.shift();
  }
}
