import { statSync } from 'node:fs';
import { dirname } from 'node:path';
import type { Launch } from '../../api/launch-schemas.ts';
import { parseLaunch } from '../../api/parse-launch.ts';
import { howToChangeCluster } from '../../api/warnings/launch-advice.ts';
import { commandInFolder, folderToJoin, managerCommand, upCommandToJoin } from '../../api/warnings/launch-commands.ts';
import { plainText } from '../../api/warnings/phrase.ts';
import { authority } from '../../net/address.ts';
import { lanAddresses } from '../../net/lan-addresses.ts';
import { dataFolderOf } from '../instance/instance-options.ts';
import { programName } from '../instance/launch/own-launch.ts';
import { type PastLaunch, pastLaunches, withChildren } from '../instance/launch/past-launches.ts';
import { forRestoredData } from '../instance/restored-folders.ts';
import type { InstanceSettings } from '../options/configuration.ts';
import { FIXED_MEMBER_PORT } from '../options/option-values.ts';
import { formatCommand } from '../terminal/format-command.ts';

/** A data folder that `restore` has created. */
export interface Restored {
  readonly folder: string;
  readonly cluster: string;
  /** The ID of the new cluster. */
  readonly clusterId: string;
  /** The instance that the configuration file describes. */
  readonly configured: InstanceSettings | undefined;
}

/** The service of the Debian package has the folder of each cluster here. */
const SERVICE_DATA = '/var/lib/swarmkeeper';
const NEW_KEY =
  'A backup has no key. Give the old one with --key-file, or `up --lan` makes a new one that all machines need.';

/** Returns the lines that say how to start the new cluster, in the way that this machine ran the old one. */
export function nextSteps(restored: Restored): string[] {
  const last = lastLaunch(restored);
  const known = last ? stepsOfMembers(last, restored) : [];
  const others = known.length > 0 ? known : [stepOfAnyMachine(last?.launch, restored)];
  return [...ownSteps(restored, last?.launch), ...others];
}

function ownSteps({ folder, cluster, configured }: Restored, last: Launch | undefined): string[] {
  const service = last?.manager && last.data === folder ? managerCommand(last.manager, 'start') : undefined;
  if (service) return [`Next: start it with ${plainText(service)}.`];
  if (dirname(folder) === SERVICE_DATA) {
    return [
      `Next: make sure that the service is configured for this cluster, and run \`systemctl start swarmkeeper\`.`,
    ];
  }
  const commandOf = (...words: string[]) =>
    formatCommand([programName(), ...words, '--cluster', cluster, '--data', folder]);
  if (configured !== undefined) {
    const start = commandOf(configured.command, '--config', configured.file);
    return [`Next: start it with \`${start}\` and your other options.`];
  }
  if (last?.manager) {
    return [`Next: give it to the instance that ${last.manager.kind} runs, in place of ${last.data}, and start that.`];
  }
  if (last !== undefined) return [`Next: start it with ${plainText(commandInFolder(forRestoredData(last), folder))}.`];
  return [
    `Next: start it with \`${commandOf('up', '--lan')}\`, or with \`${commandOf('tracker')}\` and your other options.`,
    NEW_KEY,
  ];
}

/** Returns the steps of the other members that this machine remembers. Those with the same step share a line. */
function stepsOfMembers({ launch, profiles }: PastLaunch, { clusterId }: Restored): string[] {
  const [own, ...others] = profiles;
  // The others could not join with the old key.
  if (forRestoredData(launch).up?.keyFile !== launch.up?.keyFile) return [];
  const target = { address: own.address, memberPort: lastingMemberPort(launch, own.memberPort), clusterId };
  const names = new Map<string, string[]>();
  for (const { id, name, address, launch: text } of others) {
    const member = { id, address, alive: false, launch: parseLaunch(text) };
    // One `up` starts all instances of its machine.
    if (address === own.address && member.launch?.up) continue;
    names.getOrInsert(plainText(howToChangeCluster(member, target)), []).push(name);
  }
  const steps = Array.from(names, ([step, each]) => `  ${each.join(', ')}: ${step}`);
  return steps.length === 0 ? [] : ['Then let the other instances join it, and copy its data:', ...steps];
}

/** Returns 0 if the next start picks another free port. */
function lastingMemberPort({ up, options }: Launch, port: number): number {
  if (port === 0) return 0;
  if (up?.isLan) return FIXED_MEMBER_PORT;
  const isChosen = options.some(([flag, value]) => flag === '--member-port' && Number(value) === port);
  return isChosen || port === FIXED_MEMBER_PORT ? port : 0;
}

function stepOfAnyMachine(last: Launch | undefined, { folder, cluster, clusterId, configured }: Restored): string {
  const isUp = last ? last.up?.isLan : configured?.command !== 'tracker' && dirname(folder) !== SERVICE_DATA;
  if (!isUp) return 'Then start the other instances with empty data folders. They join it and copy the data.';
  const member = authority(lanAddresses().at(0) ?? 'ADDRESS', FIXED_MEMBER_PORT);
  const joining = upCommandToJoin(member, true, last?.up?.invitation ?? ['--cluster', cluster]);
  const command = formatCommand([
    ...joining,
    '--data',
    `~/.local/share/swarmkeeper/${cluster}/${folderToJoin(clusterId)}`,
  ]);
  return `Then copy its key to each other machine, and run there: \`${command}\``;
}

/** The old data folder is usually beside the new one, or in the default folder. */
function lastLaunch({ folder, cluster }: Restored): PastLaunch | undefined {
  const folders = [...withChildren(dirname(folder)), ...withChildren(dataFolderOf({ cluster }))];
  // Root may restore for the user of a service, who owns the parent folder.
  const launches = pastLaunches(folders, statSync(dirname(folder)).uid);
  const ofCluster = launches.filter(({ launch }) => launch.cluster === cluster);
  return ofCluster.find(({ launch }) => launch.data === folder) ?? ofCluster.at(0);
}
