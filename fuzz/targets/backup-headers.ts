import assert from 'node:assert/strict';
import {
  BACKUP_VERSION,
  BackupError,
  formatBackupHeader,
  parseBackupHeader,
} from '../../src/tracker/db-manager/backup/backup-header.ts';
import { anyNumber, anyText } from '../odd-values.ts';
import type { Target } from '../target.ts';

/** The beginning of a file that somebody wants to restore. */
export const backupHeaders: Target = {
  name: 'backup-headers',
  covers: ['tracker/db-manager/backup/backup-header.ts'],
  refusals: [BackupError],
  tokens: ['\n', '"version":', '../'],
  sample: (random) =>
    Buffer.concat([
      formatBackupHeader({
        format: 'swarmkeeper-backup',
        version: BACKUP_VERSION,
        cluster: random.pick(['films', 'a.b', '../a', anyText(random)]),
        createdAt: new Date(random.integer(0, 2 ** 41)).toISOString(),
        program: anyText(random),
        appliedIndex: anyNumber(random),
        complete: random.pick([true, false]),
      }),
      Buffer.from('packed tables'),
    ]),
  check(input) {
    const { header, bytes } = parseBackupHeader(input);
    assert.equal(input[bytes - 1], 0x0a);
    // Compare the bytes, because -0 is written as 0.
    const written = formatBackupHeader(header);
    assert.deepEqual(formatBackupHeader(parseBackupHeader(written).header), written);
  },
};
