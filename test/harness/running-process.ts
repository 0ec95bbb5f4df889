import { AssertionError } from 'node:assert';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { DEADLINE_MS, waitFor } from '../../src/runtime/testing/wait-for.ts';

const MAX_CONFIRMED = 1_000;

export interface Ended {
  /** Exit code, or null after a signal. */
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
  readonly stdout: string;
  readonly stderr: string;
}

export interface ProcessOptions {
  readonly env?: NodeJS.ProcessEnv;
  /** With `yes`, it confirms every code. */
  readonly stdin?: 'ignore' | 'pipe' | 'yes';
}

/** A child process. Keeps its output. Disposing of it kills the process and waits for its end. */
export class RunningProcess {
  readonly pid: number;
  stdout = '';
  stderr = '';
  readonly #child: ChildProcess;
  readonly #ended: Promise<Ended>;

  /** @param options.stdin `pipe` to use `tell` */
  constructor(program: string, args: readonly string[], options: ProcessOptions = {}) {
    const { env = process.env, stdin = 'ignore' } = options;
    const child = spawn(program, args, { env, stdio: [stdin === 'ignore' ? 'ignore' : 'pipe', 'pipe', 'pipe'] });
    if (child.pid === undefined) throw new Error(`${program} cannot be started`);
    this.pid = child.pid;
    this.#child = child;
    // Writing fails once the process has ended. Its exit code tells why it ended.
    child.stdin?.on('error', () => {});
    if (stdin === 'yes') child.stdin!.end('y\n'.repeat(MAX_CONFIRMED));
    child.stdout!.setEncoding('utf8').on('data', (text: string) => {
      this.stdout += text;
    });
    child.stderr!.setEncoding('utf8').on('data', (text: string) => {
      this.stderr += text;
    });
    this.#ended = once(child, 'close').then(([code, signal]) => ({
      code,
      signal,
      stdout: this.stdout,
      stderr: this.stderr,
    }));
  }

  get running(): boolean {
    return this.#child.exitCode === null && this.#child.signalCode === null;
  }

  /** The complete lines of stdout that are JSON objects, parsed. */
  get jsonLines(): Record<string, unknown>[] {
    return this.stdout
      .split('\n')
      .slice(0, -1)
      .filter((line) => line.startsWith('{'))
      .map((line) => JSON.parse(line));
  }

  /** Writes a line to its stdin. */
  tell(line: string): void {
    this.#child.stdin!.write(`${line}\n`);
  }

  /** Sends a signal to this process, but not to its children. */
  kill(signal: NodeJS.Signals): void {
    this.#child.kill(signal);
  }

  /** Waits for a condition and returns its value. Fails immediately, with the process's output, if the process ends first. */
  async until<T>(what: string, condition: () => T | Promise<T>, deadlineMs = DEADLINE_MS): Promise<NonNullable<T>> {
    let ended = false;
    const found = await waitFor(
      what,
      async () => {
        // Read this first, so that anything the process did just before its end still counts.
        ended = !this.running;
        return ended ? (await lastTry(condition)) || true : await condition();
      },
      deadlineMs,
    );
    if (found !== true || !ended) return found as NonNullable<T>;
    const { code, signal, stdout, stderr } = await this.ended();
    const last = await lastTry(condition);
    if (last) return last;
    throw new Error(`the process ended with ${signal ?? code} before ${what}:\n${stdout}${stderr}`);
  }

  /** Waits for one of `jsonLines`. Unlike `until`, it does not poll, so it suits measurements and many processes. */
  async printed(
    what: string,
    matches: (line: Record<string, unknown>) => boolean,
    deadlineMs = DEADLINE_MS,
  ): Promise<Record<string, unknown>> {
    const { promise, resolve, reject } = Promise.withResolvers<Record<string, unknown>>();
    const look = () => {
      const line = this.jsonLines.find(matches);
      if (line) resolve(line);
    };
    const fail = (why: string) => reject(new Error(`${why} before ${what}:\n${this.stdout}${this.stderr}`));
    using _deadline = setTimeout(() => fail(`${deadlineMs} ms passed`), deadlineMs);
    void this.#ended.then(({ code, signal }) => fail(`the process ended with ${signal ?? code}`));
    this.#child.stdout!.on('data', look);
    look();
    return await promise.finally(() => this.#child.stdout!.off('data', look));
  }

  /** Waits for the end of the process, and kills it at the deadline. */
  async ended(deadlineMs = DEADLINE_MS): Promise<Ended> {
    void waitFor('the end of the process', () => !this.running, deadlineMs).catch(() => this.kill('SIGKILL'));
    return await this.#ended;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.running) this.kill('SIGKILL');
    await this.#ended;
  }
}

/** As in `waitFor`, an error other than a failed assertion means that the condition does not hold. */
async function lastTry<T>(condition: () => T | Promise<T>): Promise<T | undefined> {
  try {
    return await condition();
  } catch (error) {
    if (error instanceof AssertionError) throw error;
    return undefined;
  }
}
