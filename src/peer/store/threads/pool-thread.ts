import { answerCalls } from '../../../runtime/answer-calls.ts';

// A thread of the pool. It loads the code for a kind of work when it first gets some.

const WORK = {
  pieces: async () => (await import('./piece-calls.ts')).pieceCalls,
  torrents: async () => ({
    ...(await import('../create-torrent/scanning-calls.ts')).scanning,
    ...(await import('../create-torrent/hashing-calls.ts')).hashing,
  }),
  earlier: async () => (await import('../reuse/earlier-calls.ts')).earlierCalls,
  stage: async () => (await import('../stage/stage-calls.ts')).stageCalls,
};

export type WorkKind = keyof typeof WORK;
export type CallsOf<Kind extends WorkKind> = Awaited<ReturnType<(typeof WORK)[Kind]>>;

export interface PoolCalls {
  load(kind: WorkKind): void;
  run(kind: WorkKind, name: string, ...values: unknown[]): unknown;
}

const loaded: Partial<Record<WorkKind, Promise<object>>> = {};

function load(kind: WorkKind): Promise<object> {
  loaded[kind] ??= WORK[kind]();
  return loaded[kind];
}

answerCalls<PoolCalls>({
  load: async (kind) => void (await load(kind)),
  run: async (kind, name, ...values) => Reflect.get(await load(kind), name)(...values),
});
