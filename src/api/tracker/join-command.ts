import { formatAnnounceShape, parseAnnounceShape } from '../../bittorrent/announce-shapes.ts';
import type { CommitRule } from '../../cluster/consensus/commit-rule.ts';
import type { EtcdAccess } from '../../cluster/etcd/etcd.ts';
import type { MemberNetwork } from '../../cluster/transport/open-transport.ts';
import { authority, isLoopback } from '../../net/address.ts';
import { shellCommand } from '../../runtime/text/shell-command.ts';
import type { Tracker } from '../../tracker/tracker.ts';
import type { Launch } from '../launch-schemas.ts';
import { parseLaunch } from '../parse-launch.ts';
import { upCommandToJoin } from '../warnings/launch-commands.ts';

/** Settings that all instances of the cluster share. */
export interface JoinOptions {
  readonly cluster: string;
  readonly group: Group | undefined;
  /** How the instances reach each other. */
  readonly network: MemberNetwork;
  /** Where the other instances reach the one that creates the command; undefined if a broker connects them. */
  readonly member: Group | undefined;
  /** Addresses of the instance that creates the command. */
  readonly hosts: readonly string[];
  readonly key: boolean;
  /** How to reach etcd, if it keeps the log. */
  readonly etcd: EtcdAccess | undefined;
  readonly expect: number;
  readonly replaceAfterSeconds: number | undefined;
  readonly electionTimeoutMs?: number | undefined;
  readonly commit?: CommitRule | undefined;
  readonly intervalSeconds: number;
  readonly announceUrls?: readonly string[] | undefined;
  /** How the instance that creates the command was started. */
  readonly launch?: Launch | null;
}

interface Group {
  readonly host: string;
  readonly port: number;
}

/** Returns `joinCommand` for the cluster of a running instance. */
export function joinCommandOf(tracker: Tracker): string {
  const { settings, clientHosts: hosts } = tracker;
  const { cluster, group, network, etcd, expect, intervalSeconds, electionTimeoutMs, announceUrls } = settings;
  const { self, members } = tracker.status();
  const own = members.find(({ id }) => id === self);
  const options = {
    ...{ cluster, group, network, etcd, expect, intervalSeconds, electionTimeoutMs, announceUrls, hosts },
    key: settings.hasKey,
    replaceAfterSeconds: settings.replaceAfterMs === undefined ? undefined : settings.replaceAfterMs / 1_000,
    member: memberAddress(tracker),
    launch: parseLaunch(own?.launch),
    commit: own?.commit,
  };
  return joinCommand(options, members.length + 1);
}

/**
 * Returns the command that starts another instance and joins it to the cluster. For a cluster on loopback it can be run as it is.
 * Otherwise, run it on the new machine and replace ADDRESS and FILE with values of that machine. It repeats the original
 * `--expect`, so that an instance that does not find the cluster waits instead of forming a new one.
 * @param number makes the name and folder of the instance unique
 */
export function joinCommand(options: JoinOptions, number: number): string {
  const { cluster, group, network, member, hosts, key, etcd, expect, replaceAfterSeconds, intervalSeconds } = options;
  const { launch } = options;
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
  if (key) words.push('--key-file', 'FILE');
  if (etcd !== undefined) words.push(...etcdWords(etcd));
  if (group !== undefined) words.push('--group', authority(group.host, group.port));
  words.push(...networkWords(network));
  // Multicast may not reach the new machine.
  const isDistant = network.transport === 'lan' && (!hosts.every(isLoopback) || network.members !== undefined);
  if (member !== undefined && isDistant) words.push('--member', authority(member.host, member.port));
  if (expect > 1) words.push('--expect', String(expect));
  if (replaceAfterSeconds !== undefined) words.push('--replace-after', String(replaceAfterSeconds));
  if (options.electionTimeoutMs !== undefined) words.push('--election-timeout', String(options.electionTimeoutMs));
  if (options.commit === 'all') words.push('--commit', 'all');
  for (const url of options.announceUrls ?? []) {
    // Every shell understands double quotes, and a shape has no character that is special inside them.
    words.push('--announce-url', `"${formatAnnounceShape(parseAnnounceShape(url))}"`);
  }
  words.push('--interval', String(intervalSeconds));
  return words.join(' ');
}

/** Returns where the other instances reach this one; undefined if they are connected through a broker. */
function memberAddress(tracker: Tracker): { host: string; port: number } | undefined {
  const { network } = tracker.settings;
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
