import { flushCompileCache } from 'node:module';

/**
 * Saves this thread's compiled code for the next start, if a cache is configured (NODE_COMPILE_CACHE). Node itself saves it only
 * at an orderly exit, but a quick start matters most after a crash. Call this once in each long-lived thread. It serves a
 * checkout; the loader of the bundles saves their code itself.
 */
export function keepCompiledCode(): void {
  setTimeout(() => flushCompileCache(), STARTED_MS).unref();
}

/** By this time a thread has loaded the code it needs. */
const STARTED_MS = 500;
