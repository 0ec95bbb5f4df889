import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import type { ZodType } from 'zod';
import { CommandError } from '../command-error.ts';
import { LAUNCHER, ownCommand } from '../own-program.ts';
import { STOP_MESSAGE } from '../stop-signal.ts';

/** How a command ended. */
export interface ChildEnd {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
  /** The error that the command reported, if it failed. */
  readonly error: CommandError | undefined;
}

export interface ChildCommandOptions<Listening> {
  readonly name: string;
  /** The command and its arguments, without its port and `--json`. */
  readonly words: readonly string[];
  /** Variables that it gets beside those of this process. */
  readonly variables?: Readonly<Record<string, string>>;
  /** The option that sets the port on which its clients find it. */
  readonly portOption: string;
  readonly port: number;
  /** Schema of the line that the command prints when it is ready. */
  readonly listeningSchema: ZodType<Listening>;
  /** Returns the port that the command uses, from that line. */
  readonly portOf: (listening: Listening) => number;
  /** Receives each line that the command prints on stderr, except its final error. */
  readonly onLog: (line: string) => void;
}

/** Prefix of errors that `main.ts` prints on stderr. They also arrive as JSON on stdout. */
const ERROR_PREFIX = 'swarmkeeper: ';
/** Time that a command gets to stop before it is killed. */
const STOP_MS = 10_000;

/** Runs a command of this program in a separate process, which stops when this process ends, even if this process was killed. */
export class ChildCommand<Listening> {
  readonly name: string;
  readonly pid: number;
  /**
   * Resolves with the line that the command prints when it is ready.
   * @throws {CommandError} if it ended before
   */
  readonly ready: Promise<Listening>;
  readonly ended: Promise<ChildEnd>;
  listening: Listening | undefined;
  /** Set once the process has ended. */
  end: ChildEnd | undefined;
  readonly #child: ChildProcess;
  readonly #options: ChildCommandOptions<Listening>;
  #error: CommandError | undefined;

  constructor(options: ChildCommandOptions<Listening>) {
    const { name, words, portOption, port, onLog } = options;
    this.name = name;
    this.#options = options;
    // Detached, so that Ctrl-C in the terminal does not reach all processes at the same time: they must stop one after another.
    const [file, args] = ownCommand([...words, portOption, String(port), '--json']);
    const env = { ...process.env, ...options.variables };
    const child = spawn(file, args, { env, stdio: ['ignore', 'pipe', 'pipe', 'ipc'], detached: true });
    if (child.pid === undefined) throw new CommandError('NOT_STARTED', `cannot start ${file}`);
    this.#child = child;
    this.pid = child.pid;
    const ready = Promise.withResolvers<Listening>();
    createInterface({ input: child.stdout! }).on('line', (line) => this.#hear(line, ready.resolve));
    createInterface({ input: child.stderr! }).on('line', (line) => {
      if (!line.startsWith(ERROR_PREFIX)) onLog(line);
    });
    this.ended = once(child, 'close').then(([code, signal]) => {
      this.end = { code, signal, error: this.#error };
      ready.reject(this.#error ?? new CommandError('NOT_STARTED', `${name} ended ${howItEnded(this.end)}`));
      return this.end;
    });
    this.ready = ready.promise;
    // Callers need not await `ready`, so its rejection must not count as unhandled.
    this.ready.catch(() => {});
  }

  /** The command that restarts the process by hand, on the same port. */
  get commandLine(): readonly string[] {
    const { words, portOption, port, portOf } = this.#options;
    const known = this.listening === undefined ? port : portOf(this.listening);
    return [LAUNCHER, ...words, portOption, String(known)];
  }

  /** Stops the process, and kills it if it has not stopped after STOP_MS. */
  async stop(): Promise<void> {
    const force = setTimeout(() => this.#child.kill('SIGKILL'), STOP_MS);
    // Sending fails only if the process is ending already.
    this.#child.send(STOP_MESSAGE, () => {});
    await this.ended;
    clearTimeout(force);
  }

  #hear(line: string, ready: (listening: Listening) => void): void {
    const said = parseLine(line);
    if (said?.event === 'error') this.#error = new CommandError(String(said.code), String(said.message));
    const { data: listening } = this.#options.listeningSchema.safeParse(said);
    if (listening === undefined) return;
    this.listening = listening;
    ready(listening);
  }
}

export function howItEnded({ code, signal }: Pick<ChildEnd, 'code' | 'signal'>): string {
  return signal === null ? `with exit code ${code}` : `by ${signal}`;
}

function parseLine(line: string): Record<string, unknown> | undefined {
  try {
    return JSON.parse(line);
  } catch {
    return undefined;
  }
}
