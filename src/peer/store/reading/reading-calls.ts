import type { Scope } from '../../../runtime/scope.ts';
import { DiskFiles } from '../../disk/disk-files.ts';
import { mustCloseAfterReading } from '../../disk/open-files.ts';
import { takeInfo } from '../base/content-info.ts';
import { readContent } from '../base/content-reader.ts';
import { PartNames } from '../base/part-names.ts';
import { SealedFiles, type SealOf } from '../base/sealed-files.ts';
import { type SealRange, sealsIn } from '../base/seals.ts';
import { notOpen, type ReadingCalls } from '../messages/storage-messages.ts';

/** Uploads notice a read that takes longer. */
const SLOW_MS = 1_000;

/** Returns what the reading thread offers. */
export function readingCalls(scope: Scope): ReadingCalls {
  const { clock, logger } = scope;
  const open = new Map<string, SealedFiles>();
  /** Those whose files may not stay open. */
  const closedAfterReading = new WeakSet<SealedFiles>();
  /** Those of the call under way. */
  let sealOf: SealOf = () => null;
  scope.defer(() => {
    for (const files of open.values()) files.close();
  });

  function filesOf(sha1: string, seals?: SealRange): SealedFiles {
    if (seals) sealOf = sealsIn(seals);
    const files = open.get(sha1);
    if (!files) throw notOpen(sha1);
    return files;
  }

  return {
    openFiles(content) {
      const { sha1, folder, follows, copies, parts } = content;
      const { files } = takeInfo(content.info);
      const disk = new DiskFiles({ folder, follows, copies, readOnly: true, now: clock.now });
      const names = new PartNames(files, sha1, parts);
      const sealed = new SealedFiles(files, disk, names, (index) => sealOf(index), clock.now);
      open.set(sha1, sealed);
      if (mustCloseAfterReading(folder, files.top)) closedAfterReading.add(sealed);
    },
    read(sha1, seals, offset, into) {
      const files = filesOf(sha1, seals);
      const beganAt = clock.now();
      try {
        readContent(files.all, files, offset, into);
      } finally {
        if (closedAfterReading.has(files)) files.close();
      }
      const ms = Math.round(clock.now() - beganAt);
      if (ms > SLOW_MS) logger.info({ sha1, ms }, `a read for an upload took ${ms} ms: the disk is busy or slow`);
    },
    changed(sha1, seals, indexes) {
      const changed = filesOf(sha1, seals).changed(indexes);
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
  };
}
