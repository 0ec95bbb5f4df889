import { workerData } from 'node:worker_threads';
import { Logger } from '../../../runtime/logger.ts';
import { Scope } from '../../../runtime/scope.ts';
import { answerCalls } from '../../../runtime/threads/answer-calls.ts';
import type { WritingThreadOptions } from '../messages/storage-messages.ts';
import { writingCalls } from './writing-calls.ts';

// The thread that writes pieces and owns the database. Only this thread waits for writes to reach a disk.

const options = workerData as WritingThreadOptions;
const scope = Scope.root({ logger: new Logger(options.logging, 'writing') });
answerCalls(await writingCalls(scope, options));
