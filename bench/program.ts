/** Starts programs for a benchmark and sends them signals. No program outlives the benchmark. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { setTimeout as delay } from 'node:timers/promises';

/** Time limits for a program to become ready, and to end after SIGTERM before it is killed. */
const START_DEADLINE_MS = 60_000;
const STOP_DEADLINE_MS = 10_000;

/** The end of a program's stderr is kept, to say why it failed. */
const STDERR_CHARACTERS = 4_000;

export interface Program<Ready> {
  readonly pid: number;
  /** The result of `ready`. */
  readonly ready: Ready;
  /** Resolves when it has ended and its output has been read. */
  readonly ended: Promise<unknown>;
  kill(signal: NodeJS.Signals): void;
  /** Sends the signal (SIGTERM by default) and waits for the end. Kills the program if it takes too long. */
  stop(signal?: NodeJS.Signals): Promise<void>;
}

export interface ProgramOptions {
  cwd?: string;
  /** The processors that it may use; all by default. */
  cpus?: readonly number[];
  /** How long it may take to become ready; START_DEADLINE_MS by default. */
  deadlineMs?: number;
}

export class ProgramFailedError extends Error {
  readonly code = 'BENCH_PROGRAM_FAILED';
}

const running = new Set<ChildProcess>();
process.on('exit', () => {
  for (const child of running) child.kill('SIGKILL');
});
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => process.exit(1));

/** The process IDs of all running programs, including those that helpers of the tests have started. */
export function runningPids(): number[] {
  const children = readFileSync(`/proc/self/task/${process.pid}/children`, 'utf8');
  return children.split(' ').filter(Boolean).map(Number);
}

/**
 * Starts a program. `ready` resolves once it can be used.
 *
 * @throws ProgramFailedError if it ends or its deadline passes before `ready` resolves
 */
export async function startProgram<Ready>(
  command: readonly [string, ...string[]],
  ready: (child: ChildProcess) => Promise<Ready>,
  { cwd, cpus, deadlineMs = START_DEADLINE_MS }: ProgramOptions = {},
): Promise<Program<Ready>> {
  // taskset replaces itself with the program, so the process ID is that of the program.
  const [program, ...args] = cpus === undefined ? command : ['taskset', '-c', cpus.join(','), ...command];
  const child = spawn(program!, args, { cwd, stdio: ['ignore', 'pipe', 'pipe'] });
  await once(child, 'spawn').catch((error) => {
    throw new ProgramFailedError(`cannot start ${program} (${error.code}); is it installed?`);
  });
  running.add(child);
  let stderr = '';
  child.stderr.on('data', (chunk) => {
    stderr = (stderr + chunk).slice(-STDERR_CHARACTERS);
  });
  const ended = once(child, 'close').finally(() => running.delete(child));
  const kill = (signal: NodeJS.Signals) => {
    child.kill(signal);
  };
  const stop = async (signal: NodeJS.Signals = 'SIGTERM') => {
    kill(signal);
    const patience = setTimeout(() => kill('SIGKILL'), STOP_DEADLINE_MS);
    await ended;
    clearTimeout(patience);
  };
  const outcome = await Promise.race([
    ready(child).then((value) => ({ value })),
    ended.then(() => ({ problem: `ended with ${child.exitCode ?? child.signalCode}` })),
    delay(deadlineMs, { problem: `was not ready within ${deadlineMs} ms` }, { ref: false }),
  ]);
  if ('problem' in outcome) {
    await stop('SIGKILL');
    throw new ProgramFailedError(`${command[0]} ${outcome.problem}: ${reasonIn(stderr)}`);
  }
  child.stdout.resume();
  return { pid: child.pid!, ready: outcome.value, ended, kill, stop };
}

/** Waits for work that needs a program. @throws ProgramFailedError if the program ends first */
export function whileRunning<Result>({ ended }: { ended: Promise<unknown> }, work: Promise<Result>): Promise<Result> {
  const failure = ended.then((status) => {
    throw new ProgramFailedError(`the server ended unexpectedly (${[status].flat().join('')})`);
  });
  return Promise.race([work, failure]);
}

/** The line that names the error, or the last one. */
function reasonIn(stderr: string): string {
  const lines = stderr.trim().split('\n');
  return lines.find((line) => /error:/i.test(line)) ?? (lines.at(-1) || '(nothing on stderr)');
}

/** Waits for the line `{"event":"listening","clientPort":N,...}`. */
export function announcedPort(child: ChildProcess): Promise<number> {
  return new Promise((resolve) => {
    createInterface({ input: child.stdout! }).on('line', (line) => {
      if (!line.startsWith('{')) return;
      const event = JSON.parse(line);
      if (event.event === 'listening') resolve(event.clientPort);
    });
  });
}
