import { Scope } from '../../../runtime/scope.ts';
import { answerCalls } from '../../../runtime/threads/answer-calls.ts';
import { poolCalls } from './pool-calls.ts';
import type { PoolCalls } from './thread-pool.ts';

// A thread of the pool (thread-pool.ts).

answerCalls<PoolCalls>(poolCalls(Scope.root()));
