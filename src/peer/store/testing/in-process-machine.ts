import { posix } from 'node:path';
import type { WorkerOptions } from 'node:worker_threads';
import { type Clock, SYSTEM_CLOCK } from '../../../runtime/clock.ts';
import { Logger, SILENT } from '../../../runtime/logger.ts';
import { Scope } from '../../../runtime/scope.ts';
import { type Deliver, InProcessThread } from '../../../runtime/testing/in-process-thread.ts';
import type { Machine } from '../../../runtime/threads/machine.ts';
import type { WritingThreadOptions } from '../messages/storage-messages.ts';

/** What the entry file of each thread passes to `answerCalls`. */
const THREADS: Record<string, (scope: Scope, options: WritingThreadOptions) => Promise<object>> = {
  writing: async (scope, options) => (await import('../writing/writing-calls.ts')).writingCalls(scope, options),
  reading: async (scope) => (await import('../reading/reading-calls.ts')).readingCalls(scope),
  pool: async (scope) => (await import('../pool-work/pool-calls.ts')).poolCalls(scope),
};

/** A higher layer keeps `NAME-calls.ts` beside the entry file that it gives to `ThreadPool.extend`. */
async function extendedPoolCalls(entry: URL, scope: Scope): Promise<object> {
  return (await import(entry.href.replace(/-thread\.ts$/, '-calls.ts'))).extendedPoolCalls(scope);
}

export interface InProcessOptions {
  /** Default: the system's, which real files have too. */
  readonly clock?: Clock;
  /** Default: as soon as possible. */
  readonly deliver?: Deliver;
  /** Default: as for a real thread. */
  readonly logger?: Logger;
  readonly processors?: number;
}

/**
 * Runs the real code of the store's threads on the calling thread. That saves starting them, and lets a simulation
 * decide when each message arrives. Each machine has a pool of its own.
 *
 * @example
 *   const storage = new Storage(dataFolder, Scope.root({ machine: new InProcessMachine() }));
 */
export class InProcessMachine implements Machine {
  readonly clock: Clock;
  readonly processors: number;
  /** Those that have started and not ended. */
  readonly threads = new Set<InProcessThread>();
  readonly #scope: Scope;
  readonly #deliver: Deliver;
  readonly #logger: Logger | undefined;
  #started = 0;

  constructor({ clock = SYSTEM_CLOCK, deliver, logger, processors = 2 }: InProcessOptions = {}) {
    this.clock = clock;
    this.processors = processors;
    this.#scope = Scope.root({ clock });
    this.#deliver = deliver ?? ((_, run) => clock.soon(run));
    this.#logger = logger;
  }

  startThread(module: URL, { workerData }: WorkerOptions): InProcessThread {
    const kind = posix.basename(module.pathname, '-thread.ts');
    const logger = this.#logger ?? new Logger(workerData?.logging ?? SILENT, kind);
    const scope = this.#scope.child({ logger });
    const start = () => THREADS[kind]?.(scope, workerData) ?? extendedPoolCalls(module, scope);
    const thread = new InProcessThread(`${kind} ${++this.#started}`, scope, this.#deliver, start);
    this.threads.add(thread);
    scope.defer(() => this.threads.delete(thread));
    return thread;
  }

  /** Ends all threads as a crash would: files and locks are released, and nothing is saved. All later calls fail. */
  kill(): Promise<void> {
    return this.#scope.close();
  }
}

/** Returns a scope on a new `InProcessMachine`. Both have the same clock. */
export function inProcessScope(options?: InProcessOptions): Scope {
  const machine = new InProcessMachine(options);
  return Scope.root({ machine, clock: machine.clock });
}

/** Returns a scope whose clock is a minute ahead, so that no file counts as recently changed. */
export function scopeWithSettledFiles(): Scope {
  return inProcessScope({ clock: { ...SYSTEM_CLOCK, unixMs: () => SYSTEM_CLOCK.unixMs() + 60_000 } });
}
