import { workerData } from 'node:worker_threads';
import { LogClient } from '../../../cluster/engine/log-client.ts';
import type { Subscription } from '../../../cluster/engine/subscription.ts';
import { keepCompiledCode } from '../../../runtime/compiled-code.ts';
import { Logger } from '../../../runtime/logger.ts';
import { answerCalls, reportFailure } from '../../../runtime/threads/answer-calls.ts';
import { lowerThreadPriority } from '../../../runtime/threads/thread-priority.ts';
import { removeSecret } from './backup-copy.ts';
import { TrackerDatabase } from './database.ts';
import { DatabaseFollower, FOLLOWER_WINDOW } from './database-follower.ts';
import { type DatabaseCalls, type DatabaseThreadOptions, TablesProgress } from './database-messages.ts';
import { LockWatch } from './lock-watch.ts';
import { TablesAnswers } from './tables-answers.ts';

// The thread that writes the tables: follows the log, and gives way to the threads that serve.
//
// The DB Fault Tolerance System comes together here: the DB Manager (`TrackerDatabase`) subscribes to the log, which
// the Master or Slave Consensus System replicates (src/cluster/consensus/). The code is the same in both roles.

lowerThreadPriority();
keepCompiledCode();
const { path, log, progress, logging, storing } = workerData as DatabaseThreadOptions;
const logger = new Logger(logging, 'tables');
const shared = new TablesProgress(progress);
const locks = new LockWatch(path, shared, logger);
const db = await locks.wait(() => TrackerDatabase.open(path));
const client = await LogClient.connect(log);
let subscription: Subscription | undefined;
const follower = new DatabaseFollower(
  db,
  shared,
  {
    featureLevel: () => client.status.featureLevel,
    regroup: (inGroups) => client.regroup(inGroups),
    hurry: (index) => client.hurry(index),
    acknowledge: (index) => subscription?.acknowledge(index),
    trimmable: (index) => client.trimmable(index),
  },
  locks,
  fail,
  storing,
);
const answers = new TablesAnswers(db, follower, shared);
client.failed.then(fail);

answerCalls<DatabaseCalls>(
  {
    opened() {},
    follow() {
      const beganAt = performance.now();
      db.check();
      const ms = Math.round(performance.now() - beganAt);
      logger.info({ ms }, `${path} is intact and has all changes up to log entry ${db.appliedIndex}`);
      subscription = client.subscribe(db.appliedIndex, follower, {
        window: FOLLOWER_WINDOW,
        acknowledge: 'manual',
        onDisk: true,
      });
    },
    flush,
    async backup(index, copy) {
      await delivered(index);
      const last = await follower.snapshot(copy, 'backup');
      removeSecret(copy);
      return last;
    },
    ask: (...question) => answers.ask(...question),
    askPrivate: (...question) => answers.askPrivate(...question),
  },
  async () => {
    await follower.close(client.status.commitIndex);
    await client.close();
    close();
  },
);

function delivered(index: bigint): Promise<void> {
  return new Promise((resolve) => follower.whenDelivered(index, resolve));
}

function flush(index: bigint): Promise<bigint> {
  return new Promise((resolve) => follower.flush(index, resolve));
}

function fail(error: unknown): void {
  follower.abandon();
  close();
  reportFailure(error);
  process.exit();
}

function close(): void {
  answers.close();
  db.close();
}
