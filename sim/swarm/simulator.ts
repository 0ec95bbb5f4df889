import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import type { FaultName } from './planted-faults.ts';
import type { SeedOutcome } from './scenario/run-seed.ts';
import type { SwarmOptions, SwarmOutcome } from './swarm.ts';

export interface SimulatorOptions {
  /** Plants this fault in the peer. */
  readonly fault?: FaultName | undefined;
  /** Prints what happens. */
  readonly isTraced?: boolean;
}

export type Job = { readonly seed: number } | { readonly swarm: SwarmOptions };

/**
 * Runs one simulation at a time. It loads the peer in a thread of its own, because module hooks apply to a whole
 * thread.
 */
export class Simulator implements AsyncDisposable {
  readonly #worker: Worker;

  constructor(options: SimulatorOptions = {}) {
    this.#worker = new Worker(new URL('./simulator-thread.ts', import.meta.url), {
      workerData: options,
      // Native calls would bypass the simulated system.
      env: { ...process.env, SWARMKEEPER_PORTABLE: '1' },
    });
  }

  runSeed(seed: number): Promise<SeedOutcome> {
    return this.#run({ seed });
  }

  runSwarm(swarm: SwarmOptions): Promise<SwarmOutcome> {
    return this.#run({ swarm });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#worker.terminate();
  }

  async #run<Outcome>(job: Job): Promise<Outcome> {
    this.#worker.postMessage(job);
    const [{ outcome, trace }] = await once(this.#worker, 'message').catch((cause) => {
      throw new Error(`the simulation of ${JSON.stringify(job)} has crashed`, { cause });
    });
    if (trace.length > 0) console.log(trace.join('\n'));
    return outcome;
  }
}
