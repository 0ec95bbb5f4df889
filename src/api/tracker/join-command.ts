import type { EtcdAccess } from '../../cluster/etcd/etcd.ts';
import type { MemberNetwork } from '../../cluster/transport/open-transport.ts';
import { authority, isLoopback } from '../../net/address.ts';
import { shellCommand } from '../../runtime/text/shell-command.ts';
import type { InstanceSettings, Tracker } from '../../tracker/tracker.ts';
import type { Launch } from '../launch-schemas.ts';
import { parseLaunch } from '../parse-launch.ts';
import { upCommandToJoin } from '../warnings/launch-commands.ts';

/** The instance that creates the command. */
export interface JoinOptions {
  readonly settings: InstanceSettings;
  /** Where the other instances reach it; undefined if a broker connects them. */
  readonly member: { readonly host: string; readonly port: number } | undefined;
  readonly hosts: readonly string[];
  /** How it was started. */
  readonly launch?: Launch | null;
}

/** Returns `joinCommand` for the cluster of a running instance. */
export function joinCommandOf(tracker: Tracker): string {
  const { settings, clientHosts: hosts } = tracker;
  const { self, members } = tracker.status();
  const own = members.find(({ id }) => id === self);
  const options = { settings, hosts, member: memberAddress(tracker), launch: parseLaunch(own?.launch) };
  return joinCommand(options, members.length + 1);
}

/**
 * Returns the command that starts another instance and joins it to the cluster. For a cluster on loopback it can be run as it is.
 * Otherwise, run it on the new machine and replace ADDRESS and FILE with values of that machine. It repeats the original
 * `--expect`, so that an instance that does not find the cluster waits instead of forming a new one.
 * @param number makes the name and folder of the instance unique
 */
export function joinCommand({ settings, member, hosts, launch }: JoinOptions, number: number): string {
  const { cluster, network, etcd, expect } = settings.member;
  const { group } = settings.listening;
  if (launch?.up?.invitation && member !== undefined) {
    const words = upCommandToJoin(
      authority(member.host, member.port),
      launch.up.keyFile !== null,
      launch.up.invitation,
    );
    return shellCommand(words, launch.isWindows);
  }
  const name = `${cluster}-${number}`;
  // Strangers may read this command, so it does not contain the path of the program.
  const program = launch?.program === 'swarmkeeper' ? launch.program : 'bin/swarmkeeper';
  const words = [program, 'tracker', '--cluster', cluster, '--name', name];
  if (hosts.every(isLoopback)) words.push('--port', '0', '--data', `./${name}`);
  else words.push('--host', 'ADDRESS');
  if (settings.hasKey) words.push('--key-file', 'FILE');
  if (etcd !== undefined) words.push(...etcdWords(etcd));
  if (group !== undefined) words.push('--group', authority(group.host, group.port));
  words.push(...networkWords(network));
  // Multicast may not reach the new machine.
  const isDistant = network.transport === 'lan' && (!hosts.every(isLoopback) || network.members !== undefined);
  if (member !== undefined && isDistant) words.push('--member', authority(member.host, member.port));
  if (expect > 1) words.push('--expect', String(expect));
  const withOwnPlace = [...words, '--member-group', '--interval'];
  // Scripts may compare the command, so keep its order: from --replace-after back to --announce-url.
  const others = settings.sharedFlags
    .filter(([flag]) => !withOwnPlace.includes(flag))
    .toSorted(([a], [b]) => Number(a < b) - Number(a > b));
  words.push(...others.flatMap((flag) => sharedWords(flag, launch?.isWindows ?? false)));
  words.push('--interval', String(settings.serving.intervalSeconds));
  return words.join(' ');
}

function sharedWords(words: readonly string[], isWindows: boolean): string[] {
  const [flag, value] = words;
  if (flag === '--commit' && value === 'majority') return [];
  // Every shell understands double quotes, and a shape has no character that is special inside them.
  return flag === '--announce-url' ? [flag, `"${value}"`] : [shellCommand(words, isWindows)];
}

/** Returns where the other instances reach this one; undefined if they are connected through a broker. */
function memberAddress(tracker: Tracker): { host: string; port: number } | undefined {
  const { network } = tracker.settings.member;
  if (network.transport !== 'lan') return undefined;
  const { self, members } = tracker.status();
  const host = network.advertise?.host ?? members.find(({ id }) => id === self)?.address ?? network.host;
  return { host, port: network.advertise?.port ?? tracker.memberPort };
}

function etcdWords({ urls, login, ca, cert, compactSeconds }: EtcdAccess): string[] {
  return [
    ...['--engine', 'etcd', '--etcd', urls.join(',')],
    ...(login === undefined ? [] : ['--etcd-login-file', 'FILE']),
    ...(ca === undefined ? [] : ['--etcd-ca', 'FILE']),
    ...(cert === undefined ? [] : ['--etcd-cert', 'FILE', '--etcd-key', 'FILE']),
    ...(compactSeconds === undefined ? [] : ['--etcd-compact', String(compactSeconds)]),
  ];
}

function networkWords(network: MemberNetwork): string[] {
  if (network.transport === 'jms') {
    return [
      ...network.brokers.flatMap((url) => ['--broker', url]),
      ...(network.login === undefined ? [] : ['--broker-login-file', 'FILE']),
      ...(network.ca === undefined ? [] : ['--broker-ca', 'FILE']),
    ];
  }
  const { group } = network;
  return group === undefined ? [] : ['--member-group', authority(group.host, group.port)];
}
