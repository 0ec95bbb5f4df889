import type { EtcdAccess } from '../../cluster/etcd/etcd.ts';
import type { MemberStatus } from '../../cluster/replicated-log.ts';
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

/** What the new instance must fit into. */
interface KnownCluster {
  readonly clusterId?: string | undefined;
  readonly members: readonly Pick<MemberStatus, 'name' | 'clientPort' | 'memberPort'>[];
}

/** Longest part of a name before its number, characters. */
const LONGEST_STEM = 56;
/** Two instances that are added together must not found a cluster either. */
const FEWEST_FOUNDERS = 3;
const FIRST_USER_PORT = 1_024;
const HIGHEST_PORT = 65_535;

/** Returns `joinCommand` for the cluster of a running instance. */
export function joinCommandOf(tracker: Tracker): string {
  const { settings, clientHosts: hosts } = tracker;
  const status = tracker.status();
  const own = status.members.find(({ id }) => id === status.self);
  const options = { settings, hosts, member: memberAddress(tracker), launch: parseLaunch(own?.launch) };
  return joinCommand(options, status);
}

/**
 * Returns the command that starts another instance and joins it to the cluster. For a cluster on loopback it can be run as it is.
 * Otherwise, run it on the new machine and replace ADDRESS and FILE with values of that machine.
 */
export function joinCommand(
  { settings, member, hosts, launch }: JoinOptions,
  { clusterId, members }: KnownCluster,
): string {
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
  const name = freeName(cluster, members);
  // An earlier cluster of this name may have left its folders behind.
  const folder = clusterId === undefined ? `./${name}` : `./${name}-${clusterId.split('-')[1]}`;
  // Viewers may read this command, so it does not contain the path of the program.
  const program = launch?.program === 'swarmkeeper' ? launch.program : 'bin/swarmkeeper';
  const words = [program, 'tracker', '--cluster', cluster, '--name', name];
  if (hosts.every(isLoopback)) words.push('--port', String(freePort(members)), '--data', folder);
  else words.push('--host', 'ADDRESS');
  if (settings.hasKey) words.push('--key-file', 'FILE');
  if (etcd !== undefined) words.push(...etcdWords(etcd));
  if (group !== undefined) words.push('--group', authority(group.host, group.port));
  words.push(...networkWords(network));
  // With --member alone, an instance never founds a second cluster. Behind a broker, only --expect holds it back.
  if (member !== undefined) words.push('--member', authority(member.host, member.port));
  if (clusterId === undefined && expect > 1) words.push('--expect', String(expect));
  else if (member === undefined) words.push('--expect', String(Math.max(expect, FEWEST_FOUNDERS)));
  const withOwnPlace = [...words, '--member-group', '--interval'];
  const others = settings.sharedFlags.filter(([flag]) => !withOwnPlace.includes(flag));
  words.push(...others.flatMap((flag) => sharedWords(flag, launch?.isWindows ?? false)));
  words.push('--interval', String(settings.serving.intervalSeconds));
  return words.join(' ');
}

/** Continues from the highest number in use: after a replacement, the number of members is itself part of a name. */
function freeName(cluster: string, members: KnownCluster['members']): string {
  const stem = `${cluster.slice(0, LONGEST_STEM)}-`;
  const suffixes = members.filter(({ name }) => name.startsWith(stem)).map(({ name }) => name.slice(stem.length));
  const numbers = suffixes.filter((suffix) => /^\d{1,6}$/.test(suffix)).map(Number);
  return stem + (Math.max(members.length, ...numbers) + 1);
}

/** Returns a port that no member uses, living or dead. It is fixed, because torrents contain it. */
function freePort(members: KnownCluster['members']): number {
  const used = members.flatMap(({ clientPort, memberPort = 0 }) => [clientPort, memberPort]);
  let port = Math.max(FIRST_USER_PORT, ...members.map(({ clientPort }) => clientPort));
  while (used.includes(port)) port = port === HIGHEST_PORT ? FIRST_USER_PORT : port + 1;
  return port;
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
