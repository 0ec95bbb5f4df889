import type { Scope } from '../../../runtime/scope.ts';
import type { PoolCalls } from '../pool/thread-pool.ts';

const WORK = {
  pieces: async (scope: Scope) => (await import('../hashing/piece-calls.ts')).pieceCalls(scope),
  torrents: async (scope: Scope) => ({
    ...(await import('../create-torrent/scanning-calls.ts')).scanning,
    ...(await import('../create-torrent/hashing-calls.ts')).hashingCalls(scope),
  }),
  earlier: async (scope: Scope) => (await import('../reuse/earlier-calls.ts')).earlierCalls(scope),
};

/** By kind of work: loads its code, and returns its calls. */
type Loaders = Readonly<Record<string, (scope: Scope) => Promise<object>>>;

/**
 * Returns what a thread of the pool offers. It loads the code for a kind of work when it first gets some.
 * @param supplied the work of a higher layer; see `ThreadPool.extend`
 */
export function poolCalls(scope: Scope, supplied: Loaders = {}): PoolCalls {
  const loaders: Loaders = { ...WORK, ...supplied };
  const loaded: Record<string, Promise<object>> = {};

  function load(kind: string): Promise<object> {
    loaded[kind] ??= loaders[kind](scope);
    return loaded[kind];
  }

  return {
    load: async (kind) => void (await load(kind)),
    run: async (kind, name, ...values) => Reflect.get(await load(kind), name)(...values),
  };
}
