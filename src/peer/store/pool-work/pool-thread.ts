import { Scope } from '../../../runtime/scope.ts';
import { answerCalls } from '../../../runtime/threads/answer-calls.ts';
import type { PoolCalls } from '../pool/thread-pool.ts';
import { poolCalls } from './pool-calls.ts';

// A thread of the pool (thread-pool.ts).

answerCalls<PoolCalls>(poolCalls(Scope.root()));
