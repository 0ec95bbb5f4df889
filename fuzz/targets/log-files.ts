import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { LogFailedError } from '../../src/cluster/replicated-log.ts';
import { LOG_FILE, LogStore } from '../../src/cluster/storage/log-store.ts';
import { StorageError } from '../../src/runtime/files/sqlite-file.ts';
import { anyBytes } from '../odd-values.ts';
import type { Target } from '../target.ts';

/** A log file that was damaged on the disk. */
export const logFiles: Target = {
  name: 'log-files',
  covers: ['cluster/storage/log-store.ts', 'cluster/storage/packed-entries.ts', 'runtime/files/sqlite-file.ts'],
  refusals: [StorageError, LogFailedError],
  quickInputs: 10,
  sample: (random) =>
    inFolder((folder) => {
      const log = LogStore.open(folder, 'films');
      const entries = Array.from({ length: 20 }, (_, i) => ({
        index: i + 1,
        term: 1,
        kind: 0,
        batch: anyBytes(random, 200),
      }));
      log.write({ hardState: null, truncateFrom: null, reset: null, entries });
      log.close();
      return readFileSync(join(folder, LOG_FILE));
    }),
  check: (input) =>
    inFolder((folder) => {
      writeFileSync(join(folder, LOG_FILE), input);
      const log = LogStore.open(folder, 'films');
      try {
        for (const _ of log.readPacked(1 << 20));
      } finally {
        log.close();
      }
    }),
};

function inFolder<T>(use: (folder: string) => T): T {
  const folder = mkdtempSync(join(tmpdir(), 'swarmkeeper-fuzz-'));
  try {
    return use(folder);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
