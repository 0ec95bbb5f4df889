import { existsSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import type { Launch } from '../../api/launch-schemas.ts';
import { commandInFolder, managerCommand } from '../../api/warnings/launch-commands.ts';
import { plainText } from '../../api/warnings/phrase.ts';
import { dataFolderOf } from '../instance/instance-options.ts';
import { programName } from '../instance/launch/own-launch.ts';
import { pastLaunches, withChildren } from '../instance/launch/past-launches.ts';
import type { InstanceSettings } from '../options/configuration.ts';
import { formatCommand } from '../terminal/format-command.ts';

/** A data folder that `restore` has created. */
export interface Restored {
  readonly folder: string;
  readonly cluster: string;
  /** The instance that the configuration file describes. */
  readonly configured: InstanceSettings | undefined;
}

/** The service of the Debian package has the folder of each cluster here. */
const SERVICE_DATA = '/var/lib/swarmkeeper';
const OTHERS = 'Then start the other instances with empty data folders. They join it and copy the data.';
const NEW_KEY =
  'A backup has no key. Give the old one with --key-file, or `up --lan` makes a new one that all machines need.';
const OTHERS_OF_UP =
  'It prints the command for the other machines. A machine that still has old data then says what to do.';

/** Returns the lines that say how to start the new cluster, in the way that this machine ran the old one. */
export function nextSteps(restored: Restored): string[] {
  const { folder, cluster, configured } = restored;
  const last = lastLaunch(restored);
  const service = last?.manager && last.data === folder ? managerCommand(last.manager, 'start') : undefined;
  if (service) return [`Next: start it with ${plainText(service)}.`, OTHERS];
  if (dirname(folder) === SERVICE_DATA) {
    return [
      `Next: make sure that the service is configured for this cluster, and run \`systemctl start swarmkeeper\`.`,
      OTHERS,
    ];
  }
  const commandOf = (...words: string[]) =>
    formatCommand([programName(), ...words, '--cluster', cluster, '--data', folder]);
  if (configured !== undefined) {
    return [
      `Next: start it with \`${commandOf(configured.command, '--config', configured.file)}\` and your other options.`,
      OTHERS,
    ];
  }
  if (last?.manager) {
    return [
      `Next: give it to the instance that ${last.manager.kind} runs, in place of ${last.data}, and start that.`,
      OTHERS,
    ];
  }
  if (last !== undefined) {
    const start = plainText(commandInFolder(forRestoredData(last), folder));
    return [`Next: start it with ${start}.`, last.up?.isLan ? OTHERS_OF_UP : OTHERS];
  }
  return [
    `Next: start it with \`${commandOf('up', '--lan')}\`, or with \`${commandOf('tracker')}\` and your other options.`,
    NEW_KEY,
    OTHERS,
  ];
}

/** The old data folder is usually beside the new one, or in the default folder. */
function lastLaunch({ folder, cluster }: Restored): Launch | undefined {
  const folders = [...withChildren(dirname(folder)), ...withChildren(dataFolderOf({ cluster }))];
  // Root may restore for the user of a service, who owns the parent folder.
  const launches = pastLaunches(folders, statSync(dirname(folder)).uid).map(({ launch }) => launch);
  const ofCluster = launches.filter((launch) => launch.cluster === cluster);
  return ofCluster.find(({ data }) => data === folder) ?? ofCluster.at(0);
}

function forRestoredData(launch: Launch): Launch {
  // A restored cluster keeps its own log.
  const options = launch.options.filter(([flag]) => flag !== '--engine' && !flag.startsWith('--etcd'));
  const { up } = launch;
  // The key that `up` made may have been moved away with the old folder. It then makes a new one.
  const isKeyGone = up?.keyFile && !existsSync(up.keyFile);
  return { ...launch, options, up: isKeyGone ? { ...up, keyFile: null } : up };
}
