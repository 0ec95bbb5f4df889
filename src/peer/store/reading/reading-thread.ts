import { workerData } from 'node:worker_threads';
import { Logger } from '../../../runtime/logger.ts';
import { Scope } from '../../../runtime/scope.ts';
import { answerCalls } from '../../../runtime/threads/answer-calls.ts';
import type { ReadingCalls, StoreThreadOptions } from '../messages/storage-messages.ts';
import { readingCalls } from './reading-calls.ts';

// The thread that reads data for uploads, so that they never wait for writes.

const { logging } = workerData as StoreThreadOptions;
const scope = Scope.root({ logger: new Logger(logging, 'reading') });
answerCalls<ReadingCalls>(readingCalls(scope));
