import { workerData } from 'node:worker_threads';
import { answerCalls } from '../../../runtime/answer-calls.ts';
import { Logger } from '../../../runtime/logger.ts';
import { readContent } from '../content-reader.ts';
import { DiskFiles } from '../disk-files.ts';
import { knownInfo } from '../known-info.ts';
import { type Seal, SealedFiles } from '../ownership/sealed-files.ts';
import { PartNames } from '../part-names.ts';
import { notOpen, type PlacedContent, type ReadingCalls, type StoreThreadOptions } from './storage-messages.ts';

// The thread that reads data for uploads, so that they never wait for writes.

/** Uploads notice a read that takes longer. */
const SLOW_MS = 1_000;

const { logging } = workerData as StoreThreadOptions;
const logger = new Logger(logging, 'reading');
const open = new Map<string, () => SealedFiles>();

/** Replies before parsing the torrent. That happens when the thread is idle, or with the first read. */
function openFiles(content: PlacedContent): void {
  const layer = new DiskFiles({ folder: content.folder, follows: content.follows, readOnly: true });
  let files: SealedFiles | undefined;
  const read = () => {
    if (files) return files;
    const all = knownInfo(content).files;
    files = new SealedFiles(all, layer, new PartNames(all, content.sha1, content.parts));
    return files;
  };
  open.set(content.sha1, read);
  setImmediate(read);
}

/** @param seals those that this thread does not know yet */
function filesOf(sha1: string, seals: ReadonlyMap<number, Seal> = new Map()): SealedFiles {
  const files = open.get(sha1)?.();
  if (!files) throw notOpen(sha1);
  files.seal(seals);
  return files;
}

answerCalls<ReadingCalls>({
  openFiles,
  read(sha1, seals, offset, into) {
    const files = filesOf(sha1, seals);
    const beganAt = performance.now();
    readContent(files.all, files, offset, into);
    const ms = Math.round(performance.now() - beganAt);
    if (ms > SLOW_MS) logger.info({ sha1, ms }, `a read for an upload took ${ms} ms: the disk is busy or slow`);
  },
  changed(sha1, seals, places) {
    const changed = filesOf(sha1, seals).changed(places);
    if (changed.size > 0) {
      logger.info({ sha1, files: changed.size }, `${changed.size} shared files have changed and are hashed again`);
    }
    return changed;
  },
  forgetFiles: (sha1) => open.get(sha1)?.().close(),
  closeFiles(sha1) {
    filesOf(sha1).close();
    open.delete(sha1);
  },
});
