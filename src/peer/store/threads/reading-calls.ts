import type { Scope } from '../../../runtime/scope.ts';
import { DiskFiles } from '../../disk/disk-files.ts';
import { readContent } from '../content-reader.ts';
import { FilesToRead } from './files-to-read.ts';
import { notOpen, type ReadingCalls } from './storage-messages.ts';

/** Uploads notice a read that takes longer. */
const SLOW_MS = 1_000;

/** Returns what the reading thread offers. */
export function readingCalls(scope: Scope): ReadingCalls {
  const { clock, logger } = scope;
  const open = new Map<string, FilesToRead>();
  scope.defer(() => {
    for (const files of open.values()) files.close();
  });

  function filesOf(sha1: string): FilesToRead {
    const files = open.get(sha1);
    if (!files) throw notOpen(sha1);
    return files;
  }

  return {
    openFiles(content) {
      const { sha1, folder, follows, copies } = content;
      const disk = new DiskFiles({ folder, follows, copies, readOnly: true, now: clock.now });
      open.set(sha1, new FilesToRead(content, disk, clock.now));
    },
    read(sha1, packed, offset, into) {
      const { files, sealed } = filesOf(sha1).unpack(packed);
      const beganAt = clock.now();
      readContent(files, sealed, offset, into);
      const ms = Math.round(clock.now() - beganAt);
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
  };
}
