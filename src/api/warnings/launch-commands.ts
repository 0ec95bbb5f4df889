// The commands that start an instance on its own machine. Their words come from that machine, and are quoted for its shell.

import { shellCommand } from '../../runtime/text/shell-command.ts';
import type { Launch, Manager } from '../launch-schemas.ts';
import { command, type Phrase, phrase } from './phrase.ts';

/** The name of the key that `up --lan` creates, and that it asks users to copy to other machines. */
export const KEY_FILE = 'cluster.key';

/**
 * Returns the words that add a new machine to a cluster of `up --lan`.
 * @param member HOST:PORT of a member
 * @param hasKeyFile false if the key is in the environment
 */
export function upCommandToJoin(member: string, hasKeyFile: boolean, invitation: readonly string[]): string[] {
  return [
    'swarmkeeper',
    'up',
    '--lan',
    '--member',
    member,
    ...(hasKeyFile ? ['--key-file', KEY_FILE] : []),
    ...invitation,
  ];
}

/** Returns a command with words from a member. A word that cannot be quoted for its shell becomes a placeholder. */
export function memberCommand(words: readonly string[], isWindows: boolean): Phrase {
  return command(commandText(words, isWindows));
}

/** The same as plain text. */
export function commandText(words: readonly string[], isWindows: boolean): string {
  const safe = words.map((word) => (isWindows && WINDOWS_SYNTAX.test(word) ? 'VALUE' : word));
  return shellCommand(safe, isWindows);
}

/** Returns the command that the user ran. */
export function sameCommand(launch: Launch): Phrase {
  return commandWith(launch, launch.options);
}

/** Returns the launch of this instance alone, if `up` runs several. */
export function instanceAlone(launch: Launch): Launch {
  const options = launch.up?.instanceOptions;
  return options ? { ...launch, options, up: null, manager: null } : launch;
}

/**
 * Returns the same command for another data folder.
 * @param member HOST:PORT of a member whose cluster it must join; undefined if the folder has a cluster
 */
export function commandInFolder(launch: Launch, folder: string, member?: string): Phrase {
  return commandWith(launch, optionsInFolder(launch, folder, member));
}

/** Returns the options of that command. */
export function optionsInFolder(launch: Launch, folder: string, member?: string): Launch['options'] {
  const { up } = launch;
  const joining = up === null ? '--join' : '--member';
  // `up` would make a new key in the new folder.
  const key = up?.keyFile ? [['--key-file', up.keyFile]] : [];
  const added = [...key, ['--data', folder], ...(member === undefined ? [] : [[joining, member]])];
  const replaced = [joining, ...added.map(([flag]) => flag)];
  const kept = launch.options.filter(([flag]) => !replaced.includes(flag));
  // --member implies --lan.
  const lan = up?.isLan && !kept.some(([flag]) => flag === '--lan') ? [['--lan']] : [];
  return [...lan, ...kept, ...added];
}

/** Returns a folder that does not exist yet, where a plain `up --lan` finds it later; or else a placeholder. */
export function newFolder({ up, isWindows }: Launch, name: string): string {
  return up?.home ? `${up.home}${isWindows ? '\\' : '/'}${name}` : 'NEW-FOLDER';
}

/** A new folder gives the instance a new ID, so the next advice names another folder. @param id a UUID */
export function folderName(purpose: 'joined' | 'restored' | 'old', id: string): string {
  return `${purpose}-${id.replace(/\W/g, '').slice(0, 8)}`;
}

/** A folder that is named after the new cluster cannot have the data of an earlier one. The first digits of its ID change slowly. */
export function folderToJoin(clusterId: string): string {
  return folderName('joined', clusterId.slice(9));
}

/** Returns one command line that restarts a service of systemd with its databases moved into a new folder; undefined for other launches. */
export function restartWithoutData({ manager, data, up }: Launch, memberId: string): Phrase | undefined {
  const program = manager?.kind.startsWith('systemd') ? MANAGERS.get(manager.kind) : undefined;
  if (!manager || !program || !isName(manager.name) || up?.instanceOptions) return undefined;
  const line = (...words: string[]) => shellCommand(words, false);
  const old = folderName('old', memberId);
  const steps = [
    line('cd', data),
    line(...program, 'stop', manager.name),
    line('mkdir', old),
    `mv *.db* ${old}`,
    line(...program, 'start', manager.name),
  ];
  return command(steps.join(' && '));
}

/** Returns whether a folder has a name that `newFolder` chooses. */
export function isAdvisedName(name: string): boolean {
  return /^(?:joined|restored)-[0-9a-f]{8}$/.test(name);
}

/** Returns a command of systemd, Docker or Podman; undefined if the manager is another one, or its name for the instance is unknown. */
export function managerCommand({ kind, name }: Manager, action: 'start' | 'restart'): Phrase | undefined {
  const program = MANAGERS.get(kind);
  return program && isName(name) ? command(shellCommand([...program, action, name], false)) : undefined;
}

/** @param action such as `describe` */
export function podCommand({ name, namespace = '' }: Manager, action: string): Phrase {
  const place = isName(namespace) ? ['--namespace', namespace] : [];
  return command(shellCommand(['kubectl', action, 'pod', isName(name) ? name : 'POD', ...place], false));
}

/** PowerShell or the command prompt interprets these even inside double quotes, and they have no escape in common. */
const WINDOWS_SYNTAX = /["“”„`]|\$(?!\\|$)|%.*%/s;

const MANAGERS: ReadonlyMap<string, readonly string[]> = new Map([
  ['systemd', ['systemctl']],
  ['systemd-user', ['systemctl', '--user']],
  ['docker', ['docker']],
  ['podman', ['podman']],
]);

/** A word such as `--all` would be taken for an option, even in quotes. */
function isName(word: string): boolean {
  return /^\w/.test(word);
}

function commandWith({ program, up, variables, isWindows }: Launch, options: Launch['options']): Phrase {
  const line = memberCommand([program, up === null ? 'tracker' : 'up', ...options.flat()], isWindows);
  return variables.length === 0 ? line : phrase`${line} with ${variables.join(' and ')} set as before`;
}
