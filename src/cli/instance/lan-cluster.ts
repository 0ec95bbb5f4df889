import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { KEY_FILE, upCommandToJoin } from '../../api/warnings/launch-commands.ts';
import { formatMemberKey, generateMemberKey, KEY_VARIABLE } from '../../cluster/transport/member-key.ts';
import { authority } from '../../net/address.ts';
import { lanAddresses, lastingAddresses } from '../../net/lan-addresses.ts';
import { systemReason } from '../../runtime/files/file-problem.ts';
import { makeFolder } from '../../runtime/files/make-folder.ts';
import { PRIVATE_FOLDER } from '../../runtime/files/private-files.ts';
import { replaceFileSync } from '../../runtime/files/replace-file.ts';
import { CommandError } from '../command-error.ts';
import { FIXED_MEMBER_PORT } from '../options/option-values.ts';
import { formatCommand } from '../terminal/format-command.ts';
import type { Listening } from './listening-line.ts';

const MAX_OTHER_HOSTS = 3;

/** What another machine needs to join the cluster of `up --lan`. */
export interface Invitation {
  /** Undefined if the key is in the environment. */
  readonly keyFile: string | undefined;
  /** Options that must be the same on every machine. Undefined with a broker or etcd, which need files of their own. */
  readonly args: readonly string[] | undefined;
  /** The addresses that `up` might have chosen instead; none if the user chose. */
  readonly otherHosts: readonly string[];
}

/** Returns the address on which other machines most probably reach this one. @throws {CommandError} NO_NETWORK */
export function lanHost(): string {
  const [host] = lanAddresses();
  if (host !== undefined) return host;
  throw new CommandError('NO_NETWORK', 'this machine has no address in a network; connect it, or leave out --lan');
}

/** Only the operator knows which of several networks has the clients. */
export function otherHosts(chosen: string): string[] {
  return lastingAddresses()
    .filter((host) => host !== chosen)
    .slice(0, MAX_OTHER_HOSTS);
}

/** Returns the path of the key in a data folder, and creates the key if there is none. @throws {CommandError} UNWRITABLE */
export function ownKeyFile(data: string): string {
  const file = join(data, KEY_FILE);
  if (existsSync(file)) return file;
  try {
    makeFolder(data, PRIVATE_FOLDER);
    replaceFileSync(file, formatMemberKey(generateMemberKey()), { hasOtherWriters: true });
    return file;
  } catch (cause) {
    const message = `cannot write the key to ${file}: ${systemReason(cause as Error)}; choose another folder with --data`;
    throw new CommandError('UNWRITABLE', message, { cause });
  }
}

/** Returns the usual port for members, which a firewall may admit already; 0, for any free one, if it is taken. */
export async function freeMemberPort(host: string): Promise<number> {
  const probe = createServer();
  try {
    await once(probe.listen({ host, port: FIXED_MEMBER_PORT }), 'listening');
    await once(probe.close(), 'close');
    return FIXED_MEMBER_PORT;
  } catch {
    return 0;
  }
}

/** Returns the command that makes another machine a member, once it has the key; undefined if there is no such command. */
export function joiningCommand({ keyFile, args }: Invitation, { hosts, memberPort }: Listening): string[] | undefined {
  return args && upCommandToJoin(authority(hosts[0], memberPort), keyFile !== undefined, args);
}

/** Tells people how other machines use this cluster, and how they join it. */
export function invitationLines(invitation: Invitation, instances: readonly Listening[]): string[] {
  const [first] = instances;
  const { keyFile } = invitation;
  const command = joiningCommand(invitation, first);
  const ports = (key: 'clientPort' | 'memberPort') => instances.map((each) => each[key]).join(', ');
  const key =
    keyFile === undefined
      ? `Set the same ${KEY_VARIABLE} there.`
      : `Copy the secret key ${keyFile} there, as ${KEY_FILE}`;
  const gain =
    instances.length === 1
      ? 'three machines survive the loss of one'
      : 'it survives the loss of this one only if most instances run elsewhere';
  const use = [
    '`swarmkeeper share` and `get` find this tracker from every machine in your network.',
    `From other networks, give them --tracker ${authority(first.hosts[0], first.clientPort)}`,
    '',
  ];
  const choices = invitation.otherHosts.map((host) => `--host ${host}`).join(' or ');
  return [
    ...(choices === '' ? [] : [`If your clients cannot reach ${first.hosts[0]}, restart with ${choices}`, '']),
    ...(first.private ? [] : use),
    `To add another machine to the cluster (${gain}):`,
    `  1. ${key}`,
    `  2. ${command ? `Run there: ${formatCommand(command)}` : 'Run the same command there, with the same key.'}`,
    '',
    `A firewall must admit TCP and UDP port ${ports('clientPort')} for clients${command ? `, and ${ports('memberPort')} for other machines of the cluster` : ''}.`,
    '',
  ];
}
