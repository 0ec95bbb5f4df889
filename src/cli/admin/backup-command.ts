import { stat } from 'node:fs/promises';
import { CommandError } from '../command-error.ts';
import { stopSignal } from '../stop-signal.ts';
import { printError, printJson, printLine } from '../terminal/output.ts';
import { formatBytes } from '../terminal/table.ts';
import { askFile } from '../tracker-client/api-client.ts';
import { AdminAccess, adminCommand } from './admin-access.ts';
import { checkNewFile, writeNewFile } from './new-file.ts';

/** How long an instance may take to copy its tables. */
const COPY_MS = 600_000;

export function backupCommand() {
  return adminCommand('backup')
    .description('Save all data of a running cluster in one file, for `swarmkeeper restore`')
    .argument('<file>', 'New file; an existing one is never replaced')
    .option('--json', 'Print one JSON object')
    .addHelpText(
      'after',
      '\nExample:\n  swarmkeeper backup films.backup\n  swarmkeeper backup films.backup --tracker 192.0.2.1 --admin-token-file admin.token',
    )
    .action(async (file, { json, ...options }) => {
      checkNewFile(file);
      const { readBackupHeader, verifyBackup } = await import('../../tracker/db-manager/backup/read-backup.ts');
      const access = await AdminAccess.open(options);
      const content = await access.ask((adminToken) =>
        askFile(access.tracker, '/api/v1/backup', { adminToken, timeoutMs: COPY_MS }),
      );
      // From now on there is a file to remove.
      const stopped = new AbortController();
      void stopSignal().then(() => stopped.abort());
      const { signal } = stopped;
      try {
        await writeNewFile(file, content, { signal, check: (part) => verifyBackup(part).catch(refuseDamaged) });
      } catch (cause) {
        if (signal.aborted) throw new CommandError('STOPPED', 'stopped before the backup was complete', { cause });
        if ((cause as NodeJS.ErrnoException).code !== 'ECONNRESET') throw cause;
        throw new CommandError('INCOMPLETE', 'the instance stopped during the backup: ask another one', { cause });
      }
      const { header } = await readBackupHeader(file);
      const { size: bytes } = await stat(file);
      if (json) printJson({ event: 'backup', file, bytes, ...header });
      else printLine(`${file} has all data of the cluster ${header.cluster} (${formatBytes(bytes)}).`);
      if (header.complete) return;
      printError(
        'warning: the cluster has no master, so the newest changes may be missing if another instance has them',
      );
    });
}

/** The error of the check names a temporary file. @throws {CommandError} INCOMPLETE */
function refuseDamaged(cause: unknown): never {
  throw new CommandError('INCOMPLETE', 'the instance sent an incomplete or damaged backup: ask another one', { cause });
}
