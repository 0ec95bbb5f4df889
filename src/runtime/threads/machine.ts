import { availableParallelism } from 'node:os';
import type { Transferable, WorkerOptions } from 'node:worker_threads';
import { type Clock, SYSTEM_CLOCK } from '../clock.ts';
import { boundByAddressSpace } from './address-space.ts';
import { startMarked } from './native-threads.ts';
import { startThread } from './start-thread.ts';

/** What `ThreadCalls` needs of a `Worker`. */
export interface StartedThread {
  /** Copies the message as `structuredClone` does. Messages arrive in order, in both directions. */
  postMessage(message: unknown, transfer?: readonly Transferable[]): void;
  /** `exit` comes once, after all messages. */
  on<Value>(event: 'message' | 'error' | 'exit', listener: (value: Value) => void): unknown;
  ref(): void;
  unref(): void;
  terminate(): unknown;
}

/** Where threads run and files live. Tests and simulations pass one that needs no real threads. */
export interface Machine {
  /**
   * The clock of its threads and of its file systems. Compare the times of files only with this one: real files get
   * real times, even if a test has stopped the clock of its scope.
   */
  readonly clock: Clock;
  /** How many it may keep busy. */
  readonly processors: number;
  startThread(module: URL, options: WorkerOptions): StartedThread;
}

export const THIS_MACHINE: Machine = {
  clock: SYSTEM_CLOCK,
  processors: boundByAddressSpace(availableParallelism()),
  startThread: (module, options) => startMarked(() => startThread(module, options)),
};

export function machineOf(scope: { readonly environment: { readonly machine?: Machine | undefined } }): Machine {
  return scope.environment.machine ?? THIS_MACHINE;
}
