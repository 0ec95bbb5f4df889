import type { PoolCalls } from '../../peer/store/pool/thread-pool.ts';
import { poolCalls } from '../../peer/store/pool-work/pool-calls.ts';
import type { Scope } from '../../runtime/scope.ts';

/** Returns the calls of the client's pool, and those for updates. */
export function extendedPoolCalls(scope: Scope): PoolCalls {
  return poolCalls(scope, {
    stage: async () => (await import('./stage/stage-calls.ts')).stageCalls(scope),
    removal: async () => (await import('./switch/removal-calls.ts')).REMOVAL_CALLS,
  });
}
