import { workerData } from 'node:worker_threads';
import { keepCompiledCode } from '../../runtime/compiled-code.ts';
import { freeBuffer } from '../../runtime/free-buffer.ts';
import { latencyBucket } from '../../runtime/latency.ts';
import { Logger } from '../../runtime/logger.ts';
import { answerCalls, notify, reportFailure } from '../../runtime/threads/answer-calls.ts';
import { KIND_BATCH } from '../engine/log-messages.ts';
import { takePrecedence } from '../engine/precedence.ts';
import { LogFailedError } from '../replicated-log.ts';
import { type LogChange, LogStore } from '../storage/log-store.ts';
import { buffersOf, type PackedEntries } from '../storage/packed-entries.ts';
import type { DiskCalls, DiskThreadOptions } from './disk-messages.ts';

// The thread that owns log.db. It waits for the disk, so that votes, keepalives and the lease need not.

/** The size of a piece. The log thread frees a piece as a whole, once the last of its entries has been trimmed. */
const PIECE_BYTES = 1 << 20;

/** A write that takes longer delays elections and replies noticeably. */
const SLOW_MS = 50;

const { folder, cluster, level, latencies, logging } = workerData as DiskThreadOptions;
keepCompiledCode();
const logger = new Logger(logging, 'disk');
const store = LogStore.open(folder, cluster, level);
const { identity, hardState, base, genesis, lastIndex } = store;
const stored = lastIndex > base.index ? `log entries ${base.index + 1} to ${lastIndex}` : 'no log entries';
logger.info(`${folder} has ${stored}; this is run ${identity.bootCount} of the instance`);

sendLog();

answerCalls<DiskCalls>(
  {
    content: () => ({ identity, hardState, base, genesis, lastIndex }),
    write,
    append: (index, term, batch) => write({ entries: [{ index, term, kind: KIND_BATCH, batch }] }),
    saveGenesis: (record, founded) => void perform(() => store.saveGenesis(record, founded)),
    renewIdentity: () => void perform(() => store.renewIdentity()),
    trim: (index, membership) => void perform(() => store.trimTo(index, membership)),
    takePrecedence,
  },
  () => store.close(),
);

/** Sends the log in pieces, so that the log thread unpacks one while the next is read. @throws {StorageError} */
function sendLog(): void {
  try {
    for (const entries of store.readPacked(PIECE_BYTES)) notify<PackedEntries>(entries, buffersOf(entries));
  } catch (error) {
    // Damage gets the same code, whether the store finds it when it opens the file or when it reads an entry.
    throw error instanceof LogFailedError ? error.cause : error;
  }
}

function write(change: LogChange): void {
  const ms = perform(() => {
    store.write(change);
    for (const { batch } of change.entries ?? []) freeBuffer(batch);
  });
  latencies[latencyBucket(ms)]++;
}

/** @returns how long it took, in milliseconds */
function perform(change: () => void): number {
  const beganAt = performance.now();
  change();
  const ms = performance.now() - beganAt;
  if (ms > SLOW_MS) logger.debug({ ms: Math.round(ms) }, `a write took ${Math.round(ms)} ms`);
  // Do this after the answer, because nothing should wait for it.
  if (store.wantsCheckpoint) setImmediate(checkpoint);
  return ms;
}

function checkpoint(): void {
  try {
    if (store.wantsCheckpoint) store.checkpoint();
  } catch (error) {
    reportFailure(error);
  }
}
