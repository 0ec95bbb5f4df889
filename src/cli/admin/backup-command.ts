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
    .option(
      '--without-majority',
      "Save this instance's data even if no majority confirms that it is complete; for a cluster whose majority is lost",
    )
    .option('--json', 'Print one JSON object')
    .addHelpText(
      'after',
      '\nExample:\n  swarmkeeper backup films.backup\n  swarmkeeper backup films.backup --tracker 192.0.2.1 --admin-token-file admin.token',
    )
    .action(async (file, { json, withoutMajority = false, ...options }) => {
      checkNewFile(file);
      const { readBackupHeader, verifyBackup } = await import('../../tracker/db-manager/backup/read-backup.ts');
      const access = await AdminAccess.open(options);
      const path = `/api/v1/backup?withoutMajority=${withoutMajority}`;
      const content = await access
        .ask((adminToken) => askFile(access.tracker, path, { adminToken, timeoutMs: COPY_MS }))
        .catch((error: CommandError) => Promise.reject(error.code === 'NO_MAJORITY' ? noMajority() : error));
      const check = async (part: string) => {
        await verifyBackup(part).catch(refuseDamaged);
        // An instance of feature level 5 sends its data in any case.
        if (!withoutMajority && !(await readBackupHeader(part)).header.complete) throw noMajority();
      };
      // From now on there is a file to remove.
      const stopped = new AbortController();
      void stopSignal().then(() => stopped.abort());
      const { signal } = stopped;
      try {
        await writeNewFile(file, content, { signal, check });
      } catch (cause) {
        if (signal.aborted) throw new CommandError('STOPPED', 'stopped before the backup was complete', { cause });
        if ((cause as NodeJS.ErrnoException).code !== 'ECONNRESET') throw cause;
        throw new CommandError('INCOMPLETE', 'the instance stopped during the backup: ask another one', { cause });
      }
      const { header } = await readBackupHeader(file);
      const { size: bytes } = await stat(file);
      const extent = header.complete ? 'all data' : "one instance's data";
      if (json) printJson({ event: 'backup', file, bytes, ...header });
      else printLine(`${file} has ${extent} of the cluster ${header.cluster} (${formatBytes(bytes)}).`);
      if (!header.complete) printError('warning: no majority has confirmed it, so it may lack acknowledged changes');
    });
}

function noMajority(): CommandError {
  return new CommandError(
    'NO_MAJORITY',
    'no backup was made, because no majority has confirmed that this instance has all changes. `swarmkeeper status` says why. ' +
      'Ask another instance, or add --without-majority if the majority is permanently lost',
  );
}

/** The error of the check names a temporary file. @throws {CommandError} INCOMPLETE */
function refuseDamaged(cause: unknown): never {
  throw new CommandError('INCOMPLETE', 'the instance sent an incomplete or damaged backup: ask another one', { cause });
}
