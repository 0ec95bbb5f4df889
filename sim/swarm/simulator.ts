import { on } from 'node:events';
import { Worker } from 'node:worker_threads';
import type { SwarmOptions, SwarmOutcome } from './crowd/swarm-options.ts';
import type { FaultName } from './planted-faults.ts';
import type { Focus, SeedOutcome } from './scenario/run-seed.ts';
import type { UrlOptions, UrlOutcome } from './urls/run-story.ts';
import type { WeekOptions, WeekOutcome } from './week/week-options.ts';

/** With hundreds of peers, short-lived objects outlive a young generation of the usual size. */
const HEAP = { maxYoungGenerationSizeMb: 192, maxOldGenerationSizeMb: 8192 };

export interface SimulatorOptions {
  /** Plants this fault in the peer. */
  readonly fault?: FaultName | undefined;
  /** Leaves out the payload (`world/payload.ts`). Only for `runSwarm` with at least 1 MiB, and not for updates. */
  readonly isHollow?: boolean;
  /** Prints what happens. */
  readonly isTraced?: boolean;
}

export type Job =
  | { readonly seed: number; readonly focus: Focus | undefined }
  | { readonly swarm: SwarmOptions }
  | { readonly url: UrlOptions }
  | { readonly week: WeekOptions };

/**
 * Runs one simulation at a time. It loads the peer in a thread of its own, because module hooks apply to a whole
 * thread.
 */
export class Simulator implements AsyncDisposable {
  readonly #worker: Worker;

  constructor(options: SimulatorOptions = {}) {
    this.#worker = new Worker(new URL('./simulator-thread.ts', import.meta.url), {
      workerData: options,
      resourceLimits: HEAP,
    });
  }

  runSeed(seed: number, focus?: Focus): Promise<SeedOutcome> {
    return this.#run({ seed, focus });
  }

  runSwarm(swarm: SwarmOptions): Promise<SwarmOutcome> {
    return this.#run({ swarm });
  }

  runUrl(url: UrlOptions): Promise<UrlOutcome> {
    return this.#run({ url });
  }

  runWeek(week: WeekOptions): Promise<WeekOutcome> {
    return this.#run({ week });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#worker.terminate();
  }

  async #run<Outcome>(job: Job): Promise<Outcome> {
    this.#worker.postMessage(job);
    try {
      for await (const [message] of on(this.#worker, 'message', { close: ['exit'] })) {
        if (message instanceof Error) throw message;
        if (typeof message !== 'string') return message;
        console.log(message);
      }
      throw new Error('its thread has ended');
    } catch (cause) {
      throw new Error(`the simulation of ${JSON.stringify(job)} has crashed`, { cause });
    }
  }
}
