import type { DatabaseSync } from 'node:sqlite';
import { closeQuietly } from '../../../runtime/files/sqlite-file.ts';
import { answerCalls } from '../../../runtime/threads/answer-calls.ts';
import { moving } from '../../../runtime/threads/thread-messages.ts';
import { lowerThreadPriority } from '../../../runtime/threads/thread-priority.ts';
import { openForContents, selectContents } from '../tables/select-contents.ts';
import { type DumpRow, formatDump } from './dump-formats.ts';
import type { DumpCalls } from './dumps.ts';
import { gzipParts } from './gzip-parts.ts';

// The thread that makes one dump from the tables. It only reads them, and has a low priority.

/** Contents to read in one transaction. A longer one would delay the writer's checkpoints. */
const CONTENTS_AT_ONCE = 2_000;

lowerThreadPriority();

answerCalls<DumpCalls>({
  make(path, format) {
    const db = openForContents(path);
    try {
      const dump = gzipParts(formatDump(format, pagesOf(db)));
      return moving(dump, ...dump.chunks);
    } finally {
      closeQuietly(db);
    }
  },
});

function* pagesOf(db: DatabaseSync): Generator<DumpRow[]> {
  const next = db.prepare(`${selectContents('> ?')} LIMIT ${CONTENTS_AT_ONCE}`);
  for (let after = ''; ;) {
    const rows = next.all(after) as unknown as DumpRow[];
    if (rows.length === 0) return;
    yield rows;
    after = rows[rows.length - 1].sha1;
  }
}
