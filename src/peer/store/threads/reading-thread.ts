import { workerData } from 'node:worker_threads';
import { answerCalls } from '../../../runtime/answer-calls.ts';
import { Logger } from '../../../runtime/logger.ts';
import { DiskFiles } from '../../disk/disk-files.ts';
import { readContent } from '../content-reader.ts';
import { FilesToRead } from './files-to-read.ts';
import { notOpen, type ReadingCalls, type StoreThreadOptions } from './storage-messages.ts';

// The thread that reads data for uploads, so that they never wait for writes.

/** Uploads notice a read that takes longer. */
const SLOW_MS = 1_000;

const { logging } = workerData as StoreThreadOptions;
const logger = new Logger(logging, 'reading');
const open = new Map<string, FilesToRead>();

function filesOf(sha1: string): FilesToRead {
  const files = open.get(sha1);
  if (!files) throw notOpen(sha1);
  return files;
}

answerCalls<ReadingCalls>({
  openFiles(content) {
    const { sha1, folder, follows, copies } = content;
    open.set(sha1, new FilesToRead(content, new DiskFiles({ folder, follows, copies, readOnly: true })));
  },
  read(sha1, packed, offset, into) {
    const { files, sealed } = filesOf(sha1).unpack(packed);
    const beganAt = performance.now();
    readContent(files, sealed, offset, into);
    const ms = Math.round(performance.now() - beganAt);
    if (ms > SLOW_MS) logger.info({ sha1, ms }, `a read for an upload took ${ms} ms: the disk is busy or slow`);
  },
  changed(sha1, packed) {
    const { indexes, sealed } = filesOf(sha1).unpack(packed);
    const changed = sealed.changed(indexes);
    if (changed.size > 0) {
      logger.info({ sha1, files: changed.size }, `${changed.size} shared files have changed and are hashed again`);
    }
    return changed;
  },
  forgetFiles: (sha1) => open.get(sha1)?.close(),
  closeFiles(sha1) {
    filesOf(sha1).close();
    open.delete(sha1);
  },
});
