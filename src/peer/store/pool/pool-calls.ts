import type { Scope } from '../../../runtime/scope.ts';

const WORK = {
  pieces: async (scope: Scope) => (await import('./piece-calls.ts')).pieceCalls(scope),
  torrents: async (scope: Scope) => ({
    ...(await import('../create-torrent/scanning-calls.ts')).scanning,
    ...(await import('../create-torrent/hashing-calls.ts')).hashingCalls(scope),
  }),
  earlier: async (scope: Scope) => (await import('../reuse/earlier-calls.ts')).earlierCalls(scope),
  stage: async (scope: Scope) => (await import('../../../sharing/update/stage/stage-calls.ts')).stageCalls(scope),
};

export type WorkKind = keyof typeof WORK;
export type CallsOf<Kind extends WorkKind> = Awaited<ReturnType<(typeof WORK)[Kind]>>;

export interface PoolCalls {
  load(kind: WorkKind): void;
  run(kind: WorkKind, name: string, ...values: unknown[]): unknown;
}

/** Returns what a thread of the pool offers. It loads the code for a kind of work when it first gets some. */
export function poolCalls(scope: Scope): PoolCalls {
  const loaded: Partial<Record<WorkKind, Promise<object>>> = {};

  function load(kind: WorkKind): Promise<object> {
    loaded[kind] ??= WORK[kind](scope);
    return loaded[kind];
  }

  return {
    load: async (kind) => void (await load(kind)),
    run: async (kind, name, ...values) => Reflect.get(await load(kind), name)(...values),
  };
}
