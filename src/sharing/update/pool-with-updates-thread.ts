import type { PoolCalls } from '../../peer/store/pool/thread-pool.ts';
import { Scope } from '../../runtime/scope.ts';
import { answerCalls } from '../../runtime/threads/answer-calls.ts';
import { extendedPoolCalls } from './pool-with-updates-calls.ts';

// A thread of the store's pool in a peer that can update downloads (updates.ts).

answerCalls<PoolCalls>(extendedPoolCalls(Scope.root()));
