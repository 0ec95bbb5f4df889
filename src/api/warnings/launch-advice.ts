// How to start, restart or empty an instance, in the way that it was started. That way may be unknown.

import { authority } from '../../net/address.ts';
import type { Launch } from '../launch-schemas.ts';
import type { Member } from '../schemas.ts';
import {
  commandInFolder,
  folderName,
  folderToJoin,
  instanceAlone,
  managerCommand,
  memberCommand,
  newFolder,
  podCommand,
  restartWithoutData,
  sameCommand,
} from './launch-commands.ts';
import { command, type Phrase, phrase } from './phrase.ts';

type Instance = Pick<Member, 'id' | 'address' | 'alive' | 'launch'>;

/** Where a member listens for the other members. */
export type MemberPlace = Pick<Member, 'address' | 'memberPort'> & { readonly clusterId?: string | undefined };

/** Returns how to start a dead member. */
export function howToStart(member: Instance, members: readonly Instance[]): Phrase {
  const launch = launchBeside(member, members);
  if (!launch) {
    return phrase`on its machine, with the same command as before; for the Debian package, ${command('systemctl start swarmkeeper')}`;
  }
  const { manager } = launch;
  if (manager === null) return phrase`on its machine: ${sameCommand(launch)}`;
  if (manager.kind === 'kubernetes') {
    return phrase`Kubernetes does that; if it fails, ${podCommand(manager, 'describe')} shows why`;
  }
  const start = managerCommand(manager, 'start');
  return start ? phrase`on its machine: ${start}` : phrase`on its machine, with ${manager.kind} as before`;
}

/** Returns how to restart a living member. */
export function howToRestart(member: Instance, members: readonly Instance[]): Phrase {
  const manager = member.launch?.manager;
  if (manager?.kind === 'kubernetes') return phrase`restart it with ${podCommand(manager, 'delete')}`;
  const restart = manager && managerCommand(manager, 'restart');
  if (restart) return phrase`restart it on its machine: ${restart}`;
  return phrase`stop it, and start it again (${howToStart(member, members)})`;
}

/**
 * Returns how to start a living member without its data, so that it copies that of a cluster. Nothing is deleted, except on Kubernetes.
 * The caller must know that the cluster does not need this member.
 * @param target a member of that cluster. Without it, an instance that finds nobody might found a new one
 */
export function howToEmpty(member: Instance, members: readonly Instance[], target: MemberPlace): Phrase {
  const { launch } = member;
  if (!launch) return phrase`stop it, and start it with an empty data folder (${howToStart(member, members)})`;
  const { manager, up, data } = launch;
  if (manager?.kind === 'kubernetes') {
    return phrase`delete its PersistentVolumeClaim, and then run ${podCommand(manager, 'delete')}`;
  }
  if (manager?.kind === 'docker' || manager?.kind === 'podman') {
    return phrase`stop its container, and run a new one with the same options and an empty volume`;
  }
  // These always use the same folder, or have other instances to join on their own machine.
  if (manager !== null || (up !== null && (!up.isLan || launchBeside(member, members) !== launch))) {
    return phrase`stop it, move the files *.db* out of ${data}, and start it again (${howToStart(member, members)})`;
  }
  return phrase`on its machine, stop the instance and run ${joinWithoutData(member, launch, target)}`;
}

/** Returns how to move all instances on a member's machine to another cluster. */
export function howToChangeCluster(member: Instance, target: MemberPlace): Phrase {
  const restart = member.launch && restartWithoutData(member.launch, member.id);
  const asRoot = member.launch?.manager?.kind === 'systemd' ? ', in a root shell' : '';
  return restart ? phrase`on its machine${asRoot}, run ${restart}` : howToEmpty(member, [member], target);
}

/** Returns how to make a new cluster on a member's machine from the backup FILE. */
export function howToRestore({ id, launch }: Member): Phrase {
  const restore = (folder: string) =>
    memberCommand(['swarmkeeper', 'restore', 'FILE', '--data', folder], launch?.isWindows ?? false);
  if (!launch) return restore('NEW-FOLDER');
  if (launch.manager !== null) {
    // The path of a container's folder means nothing on its host.
    const place = launch.manager.kind.startsWith('systemd') ? '' : ' in a container that has its volume';
    return phrase`${restore(launch.data)}${place}, after you have moved that folder's content away`;
  }
  const folder = newFolder(launch, folderName('restored', id));
  return phrase`${restore(folder)} and ${commandInFolder(launch, folder)}`;
}

function joinWithoutData({ id }: Instance, launch: Launch, { address, memberPort, clusterId }: MemberPlace): Phrase {
  // Members that a broker connects have no port.
  const member = memberPort ? authority(address, memberPort) : undefined;
  const folder = newFolder(launch, clusterId ? folderToJoin(clusterId) : folderName('joined', id));
  return commandInFolder(launch, folder, member);
}

/** `up` cannot start while some of its instances still run. */
function launchBeside({ id, address, launch }: Instance, members: readonly Instance[]): Launch | null {
  const hasNeighbour = members.some((other) => other.alive && other.id !== id && other.address === address);
  return launch && hasNeighbour ? instanceAlone(launch) : launch;
}
