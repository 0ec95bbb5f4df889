import { execFileSync } from 'node:child_process';
import { cpus } from 'node:os';
import { UsageError } from './runner/options.ts';

/** The server under test has one core to itself, the load the other. */
export const SERVER_CPU = 0;
export const LOAD_CPU = 1;
/** For measurements in which server and load may use both cores. */
export const BOTH_CPUS = [SERVER_CPU, LOAD_CPU];

/** Pins all threads of a process to these processors. */
export function confine(pid: number, allowed: readonly number[]): void {
  execFileSync('taskset', ['--all-tasks', '--pid', '--cpu-list', allowed.join(), `${pid}`], { stdio: 'ignore' });
}

/** Keeps the benchmark's own process off the server's core. @throws UsageError if there is only one */
export function moveToLoadCpu(): void {
  if (cpus().length < 2) throw new UsageError('needs two cores: one for the server, one for the load');
  confine(process.pid, [LOAD_CPU]);
}
