import { randomUUID } from 'node:crypto';
import { statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Command } from '@commander-js/extra-typings';
import { folderName } from '../../api/warnings/launch-commands.ts';
import { localTime } from '../../runtime/text/local-time.ts';
import { folderOfTracker } from '../instance/instance-folders.ts';
import { dataFolderOf } from '../instance/instance-options.ts';
import { type InstanceSettings, instanceSettings } from '../options/configuration.ts';
import { INSTANCE_FLAGS } from '../options/instance-flags.ts';
import { clusterName } from '../options/option-values.ts';
import { formatCommand } from '../terminal/format-command.ts';
import { printError, printJson, printLine } from '../terminal/output.ts';

const UNCONFIRMED = 'this backup was made without a majority, so it may lack changes that the cluster had acknowledged';

export function restoreCommand() {
  return new Command('restore')
    .description('Make a new cluster from a backup. Creates the data folder of its first instance')
    .argument('<file>', 'Backup made by `swarmkeeper backup`')
    .option(
      '--cluster <name>',
      'Name of the new cluster (default: that of the tracker in --config, or the same as before)',
      clusterName,
    )
    .option(
      '--data <folder>',
      'Data folder to create; it must be missing or empty (default: that of the tracker in --config, or ~/.local/share/swarmkeeper/CLUSTER, or a new folder in there if that is taken)',
    )
    .option('--json', 'Print one JSON object')
    .addHelpText(
      'after',
      '\nExample:\n  swarmkeeper restore films.backup\n  swarmkeeper restore films.backup --data /srv/films',
    )
    .action(async (file, { cluster: name, data, json }, command) => {
      const { readBackupHeader } = await import('../../tracker/db-manager/backup/read-backup.ts');
      const { obstacleIn, restoreBackup } = await import('../../tracker/db-manager/backup/restore-backup.ts');
      const { header } = await readBackupHeader(file);
      const instance = await instanceSettings(command.getOptionValue('config') as string | undefined);
      // An instance accepts only a folder of its own cluster, and has the default name if its table gives none.
      const cluster = name ?? (instance === undefined ? header.cluster : INSTANCE_FLAGS['--cluster <name>'].default);
      const named = dataFolderOf({ ...(data !== undefined && { data }), cluster });
      const usual = data === undefined && instance?.command === 'tracker' ? folderOfTracker(named) : named;
      const isTaken = data === undefined && obstacleIn(usual) !== undefined;
      const folder = isTaken ? join(named, folderName('restored', randomUUID())) : usual;
      const clusterId = await restoreBackup(file, { folder, cluster });
      const { markToStart } = await import('../instance/restored-folders.ts');
      const isMarked = markToStart(folder);
      if (!header.complete) printError(`warning: ${UNCONFIRMED}`);
      if (instance !== undefined) for (const warning of warningsOf(instance, data)) printError(`warning: ${warning}`);
      if (json) {
        printJson({ ...header, event: 'restored', cluster, data: folder });
        return;
      }
      printLine(
        `${folder} has the data of the cluster ${header.cluster} as of ${localTime(Date.parse(header.createdAt))}.`,
      );
      if (isTaken) {
        printLine(`The earlier data in ${usual} stays as it is. Stop the old cluster before you start the new one.`);
      }
      if (isMarked && dirname(folder) === dataFolderOf({ cluster })) {
        printLine(
          'The next plain `up --lan` starts the restored data, unless the old cluster keeps running for an hour. If this was only a trial, delete its folder.',
        );
      }
      if (cluster !== header.cluster) printLine(`The new cluster is called ${cluster}.`);
      const owner = otherOwner(folder);
      if (owner !== undefined) {
        const give = formatCommand(['chown', '-R', `${owner.uid}:${owner.gid}`, folder]);
        printLine(`Only root can use it. To give it to the user who owns ${owner.path}, run \`${give}\`.`);
      }
      const { nextSteps } = await import('./restore-advice.ts');
      for (const line of nextSteps({ folder, cluster, clusterId, configured: instance })) printLine(line);
    });
}

/** Returns the reasons why the instance of the configuration file might not use the restored folder. */
function warningsOf(instance: InstanceSettings, data: string | undefined): string[] {
  const warnings: string[] = [];
  if (instance.get('engine') === 'etcd') {
    warnings.push(`a restored cluster keeps its own log: remove engine and the options of etcd from ${instance.file}`);
  }
  if (data === undefined && process.getuid?.() === 0) {
    warnings.push(
      `${instance.file} names no data folder, so the data is in the default folder of root. A service has another one, such as /var/lib/swarmkeeper/CLUSTER: name it with --data`,
    );
  }
  return warnings;
}

/**
 * Returns the other user who probably runs the instance, if root restores. A service could not open data that belongs to root. The command
 * does not change the owner itself: in a folder of another user, that user could replace the data by a link at the same moment.
 */
function otherOwner(folder: string): { readonly path: string; readonly uid: number; readonly gid: number } | undefined {
  if (process.getuid?.() !== 0) return undefined;
  for (const path of [folder, dirname(folder)]) {
    const { uid, gid } = statSync(path);
    if (uid !== 0) return { path, uid, gid };
  }
  return undefined;
}
