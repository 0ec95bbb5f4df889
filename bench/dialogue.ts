/** Runs a load generator on its core. It stays between the phases of a benchmark, and answers each command with a line of JSON. */
import { spawn } from 'node:child_process';
import { basename } from 'node:path';
import { createInterface } from 'node:readline';
import { LOAD_CPU } from './cpus.ts';

export interface Dialogue<Answer> {
  /** Waits for its next line. */
  next(): Promise<Answer>;
  ask(command: string): Promise<Answer>;
  stop(): void;
}

export function startDialogue<Answer>(program: string, args: readonly (string | number)[]): Dialogue<Answer> {
  // The generator ends with its input, and so with this process.
  const child = spawn('taskset', ['-c', LOAD_CPU, program, ...args].map(String), {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  // `next` reports its end.
  child.stdin.on('error', () => {});
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  const next = async () => {
    const { done, value } = await lines.next();
    if (done) throw new Error(`the load generator ${basename(program)} has ended`);
    return JSON.parse(value);
  };
  return {
    next,
    ask(command) {
      child.stdin.write(`${command}\n`);
      return next();
    },
    stop: () => void child.stdin.end(),
  };
}
