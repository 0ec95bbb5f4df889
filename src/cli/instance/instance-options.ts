import { homedir, networkInterfaces } from 'node:os';
import { isAbsolute, join, resolve } from 'node:path';
import { Command, type CommandUnknownOpts, Option } from '@commander-js/extra-typings';
import { COMMIT_RULES, type CommitRule } from '../../cluster/consensus/commit-rule.ts';
import { LOGIN_VARIABLE } from '../../cluster/transport/jms/broker-address.ts';
import {
  KEY_VARIABLE,
  type MemberKey,
  readMemberKey,
  SECOND_KEY_VARIABLE,
} from '../../cluster/transport/member-key.ts';
import { isLoopback } from '../../net/address.ts';
import type { SourceLimits } from '../../tracker/base/configuration.ts';
import type { MulticastGroup } from '../../tracker/base/listen-address.ts';
import { ADMIN_TOKEN_VARIABLE, VIEWER_TOKEN_VARIABLE } from '../options/access-tokens.ts';
import { allValuesOf, ownInvocation } from '../options/invocation.ts';
import {
  ALLOW_HOST,
  brokerUrls,
  clusterName,
  compactSeconds,
  DEFAULT_GROUP,
  defaultInstanceName,
  electionTimeoutMs,
  etcdUrls,
  expectedInstances,
  FIXED_MEMBER_PORT,
  formatGroup,
  hostAndPort,
  hostNames,
  instanceName,
  intervalSeconds,
  keptLogMib,
  LOG_LEVELS,
  listenAddresses,
  listeningAddresses,
  logLevel,
  memberAddresses,
  multicastGroup,
  networks,
  pagesAddress,
  port,
  positiveCount,
  publicAddresses,
  replaceAfterSeconds,
  serveThreads,
  statsPath,
  webAddress,
} from '../options/option-values.ts';
import type { OptionsOf } from '../options/options-of.ts';
import { websocketOrigins } from '../options/websocket-origins.ts';
import { ETCD_LOGIN_VARIABLE } from './etcd-access.ts';

/** Creates a command that runs instances, with the options that all of them have. */
export function instanceCommand(name: string) {
  const command = new Command(name)
    .option('--cluster <name>', 'Name of the cluster to join or to form', clusterName, 'swarmkeeper')
    .option('--name <name>', 'Name shown for this instance (default: the name of this machine)', instanceName)
    .option(
      '--host <address>',
      'IP address to listen on; may be repeated. The other instances connect to the first. Any address but loopback requires a key (default: 127.0.0.1 and ::1)',
      listeningAddresses,
    )
    .option('--port <n>', 'UDP and HTTP port for clients; 0 picks a free one', port, 6969)
    .option('--data <folder>', 'Data folder (default: ~/.local/share/swarmkeeper/CLUSTER)')
    .option('--interval <seconds>', 'How often clients announce themselves', intervalSeconds, 1_800)
    .option(
      '--public-address <address>',
      "Address at which the internet reaches peers on this machine and in its private network, such as your router's; may be given once for IPv4 and once for IPv6",
      publicAddresses,
    )
    .option(
      '--address-peers <n>',
      'Maximum number of peers to list from one IPv4 address or IPv6 /64 network; further peers get replies but are not listed (default: 300000)',
      positiveCount,
    )
    .option(
      '--address-peers-per-content <n>',
      'Maximum number of peers to list from one address or network per content (default: 1000)',
      positiveCount,
    )
    .addOption(
      new Option('--group <address:port>', 'Multicast group in which clients look for the tracker')
        .argParser(multicastGroup)
        .default(DEFAULT_GROUP, formatGroup(DEFAULT_GROUP)),
    )
    .option(
      '--member-group <address:port>',
      'Multicast group in which the instances of a cluster find each other (default: 239.255.77.70:6970)',
      multicastGroup,
    )
    .addOption(
      new Option(
        '--transport <kind>',
        'How the instances reach each other: lan (directly, on one network) or jms (through a message broker)',
      )
        .choices(['lan', 'jms'] as const)
        .default('lan' as const),
    )
    .addOption(
      new Option(
        '--broker <url>',
        'AMQP 1.0 broker for --transport jms, such as amqps://broker.example.org; may be repeated for failover',
      )
        .argParser(brokerUrls)
        .implies({ transport: 'jms' }),
    )
    .option('--broker-login-file <file>', `File with the broker's USER:PASSWORD (or set ${LOGIN_VARIABLE})`)
    .option('--broker-ca <file>', 'Certificates (PEM) to trust for amqps:// instead of those of the system')
    .option('--key-file <file>', `File with the cluster's key, made by \`swarmkeeper keygen\` (or set ${KEY_VARIABLE})`)
    .addOption(
      new Option(
        '--engine <engine>',
        'Who keeps the log of changes: the instances themselves (raft), or an etcd that you run',
      )
        .choices(['raft', 'etcd'])
        .default('raft'),
    )
    .option('--etcd <urls>', 'URLs of the etcd nodes, separated by commas, such as https://192.0.2.1:2379', etcdUrls)
    .option(
      '--etcd-login-file <file>',
      `File with USER:PASSWORD for etcd, if it requires a login (or set ${ETCD_LOGIN_VARIABLE})`,
    )
    .option('--etcd-ca <file>', 'Certificates (PEM) to trust for https:// instead of those of the system')
    .option('--etcd-cert <file>', 'Certificate of this instance (PEM), if etcd requires one')
    .option('--etcd-key <file>', 'Private key of that certificate (PEM)')
    .option(
      '--etcd-compact <seconds>',
      'Compact etcd this often. That erases the older history of all its users, so prefer its own --auto-compaction-retention (default: never)',
      compactSeconds,
    )
    .option(
      '--election-timeout <ms>',
      'Elect a new master if the current one has not responded for this long: 300 to 60000. Raise it on machines that stall. A master whose process ends is still replaced immediately (default: 300)',
      electionTimeoutMs,
    )
    .option(
      '--replace-after <seconds>',
      'Replace a dead instance with a spare one after this time (default: 60)',
      replaceAfterSeconds,
    )
    .option(
      '--keep-log <mib>',
      'Size of the log kept, in memory and on disk, for instances that were offline; an instance that missed more gets a full copy (default: 64)',
      keptLogMib,
    )
    .option(
      '--admin-token-file <file>',
      `File with an admin token, which is then required for every change (or set ${ADMIN_TOKEN_VARIABLE}). Without one, only you can make changes, and only on this machine`,
    )
    .option(
      '--viewer <address>',
      'Address or network (CIDR) that may see the pages, the API, the metrics and the addresses of peers; may be repeated. Then nobody else can without a token, except you on this machine (default: everyone sees all but the addresses)',
      networks,
    )
    .option(
      '--viewer-token-file <file>',
      `File with a token that allows the same from anywhere, but no changes (or set ${VIEWER_TOKEN_VARIABLE})`,
    )
    .option('--allow-host <name>', ALLOW_HOST, hostNames)
    .option(
      '--tls-cert <file>',
      'Certificate with its chain (PEM); also serves HTTPS on the client port. New versions of the file are used without a restart',
    )
    .option('--tls-key <file>', 'Private key of that certificate (PEM)')
    .option(
      '--trusted-proxy <address>',
      'Address or network (CIDR) of your reverse proxy, which may then name the clients by X-Forwarded-For, Forwarded or the PROXY protocol; may be repeated',
      networks,
    )
    .option(
      '--websocket-origin <origin>',
      'Site whose pages may announce by WebSocket (WebTorrent), such as https://films.example; may be repeated. `none` turns WebSocket off (default: every site)',
      websocketOrigins,
    )
    .option(
      '--address-sockets <n>',
      'Maximum number of WebSockets from one address or network at each instance; its limits on peers and messages grow with it (default: 256)',
      positiveCount,
    )
    .option('--log-level <level>', `One of ${LOG_LEVELS.join(', ')}; the log goes to stderr`, logLevel, 'warn')
    .option('--json', 'Print one JSON object per line instead of text');
  // The compiler cannot follow a longer chain, so further options need their type in `InstanceOptions`.
  command.option(
    '--second-key-file <file>',
    `File with a key that is accepted from other instances too, while you replace the cluster's key (or set ${SECOND_KEY_VARIABLE}); see docs/operating/maintenance.md`,
  );
  command.option(
    '--serve-threads <n>',
    'Number of threads that answer clients, on Linux (default: two fewer than the cores, from 1 to 12, and at most one per 128 MiB of memory). It also limits the threads for HTTPS (default: one per core)',
    serveThreads,
  );
  command.addOption(
    new Option(
      '--commit <rule>',
      'Reply to a change once a majority of the voting instances has stored it, or only once all living ones have. Give every instance the same rule (default: majority)',
    ).choices(COMMIT_RULES),
  );
  return command;
}

/** Creates a command that runs a single instance. */
export function singleInstanceCommand(name: string) {
  return instanceCommand(name)
    .option(
      '--expect <n>',
      'Form a new cluster once this many instances are running, including this one; ignored if the cluster exists',
      expectedInstances,
      1,
    )
    .option(
      '--member-port <n>',
      'TCP port for the other instances; 0 picks a free one (default: 6968, or 0 on loopback)',
      port,
    )
    .option(
      '--private',
      'Make the cluster a private tracker, which serves only users with a passkey (see `swarmkeeper users`). It stays private without this option',
    )
    .option(
      '--announce-url <url>',
      "Additional announce URL pattern, with KEY in place of the passkey, such as '/sq/KEY/announce' or '?torrent_pass=KEY'; may be repeated. Give every instance the same ones",
      (url: string, previous: readonly string[] | undefined): readonly string[] => [...(previous ?? []), url],
    )
    .option('--check', 'Check the options, the configuration and the files that they name, then exit')
    .option(
      '--member <host:port>',
      `Another instance of the cluster, where multicast does not reach; may be repeated. One is enough to find the others. A name may have several addresses (default port: ${FIXED_MEMBER_PORT})`,
      memberAddresses,
    )
    .option(
      '--join <host:port>',
      'Like --member, but wait for this instance: without it, form no cluster with other new ones',
      memberAddresses,
    )
    .option(
      '--advertise <host[:port]>',
      'Address where the other instances reach this one, if it is not the first --host and --member-port, as with NAT and containers. Allows --host 0.0.0.0',
      hostAndPort,
    )
    .option(
      '--listen <address:port>',
      'Also serve clients here, such as 0.0.0.0:80, or by one protocol, such as udp://[::]:1337 or tcp://127.0.0.1:8080; may be repeated. Needs no key',
      listenAddresses,
    )
    .option(
      '--allow-list <file>',
      'Serve only the contents whose info hashes are in this file. It replaces the allow-list of the cluster at the start, whenever it changes, and on SIGHUP',
    )
    .addOption(
      new Option('--deny-list <file>', 'The same for a file of contents that are not served').conflicts('allowList'),
    )
    .option('--full-scrape', 'Give everybody a list of all contents at /scrape')
    .option('--stats-path <url-path>', "Path of the statistics in opentracker's format (default: /stats)", statsPath)
    .addOption(
      new Option(
        '--stats-gzip <when>',
        "When to compress the lists of all contents in the statistics: always, like Debian's opentracker, or on-request, like a current one (default: always)",
      ).choices(['always', 'on-request'] as const),
    )
    .option('--redirect-url <url>', 'Send visitors of / to this address. The pages are then at /?pages', webAddress)
    .option(
      '--opentracker-config <file>',
      'Take addresses, lists and access rules from this configuration of opentracker; other options take precedence. See docs/operating/opentracker.md',
    )
    .option(
      '--opentracker-state <file>',
      "Import the download counts in this file from opentracker's /stats?mode=statedump. Importing it again changes nothing",
    )
    .option(
      '--peer-pages <url>',
      'URL of the pages of a peer on this machine; the share and download buttons of the cluster pages lead there',
      pagesAddress,
    );
}

/** The parsed options of every command that runs instances. */
export type InstanceOptions = OptionsOf<typeof instanceCommand> & {
  readonly secondKeyFile?: string;
  readonly serveThreads?: number;
  readonly commit?: CommitRule;
};

/** The parsed options of a command that runs a single instance. */
export type SingleInstanceOptions = OptionsOf<typeof singleInstanceCommand> & InstanceOptions;

/**
 * Returns the cluster's key, or null if none was given and all hosts are loopback addresses.
 * @throws {MemberKeyError} if the given key is invalid
 * @throws {CommanderError} for wrong usage, if a host requires a key and there is none
 */
export function requiredKey(options: InstanceOptions, command: CommandUnknownOpts): MemberKey | null {
  const key = readMemberKey(options.keyFile, process.env) ?? null;
  const open = (options.host ?? []).find((host) => !isLoopback(host));
  if (key === null && open !== undefined) {
    command.error(
      `error: ${open} is not a loopback address, and without a cluster key an instance serves only this machine. ` +
        `Make a key with \`swarmkeeper keygen --out FILE\` and start every instance of the cluster with --key-file FILE, or use ${hasLan(command) ? '--lan, which makes one' : '127.0.0.1'}.`,
    );
  }
  return key;
}

/**
 * Returns the key that is accepted beside `key`, if one was given.
 * @throws {MemberKeyError} if it is invalid
 * @throws {CommanderError} for wrong usage
 */
export function secondKeyOf(
  options: InstanceOptions,
  key: MemberKey | null,
  command: CommandUnknownOpts,
): MemberKey | undefined {
  const secondKey = readMemberKey(options.secondKeyFile, process.env, SECOND_KEY_VARIABLE);
  if (secondKey === undefined) return undefined;
  if (key === null) command.error("error: a second key needs a first one: give the cluster's key with --key-file");
  if (key.equals(secondKey)) {
    command.error('error: both keys are the same: give the old and the new key, or leave out --second-key-file');
  }
  return secondKey;
}

/** A hint may name only options that the command has. */
export function hasLan(command: CommandUnknownOpts): boolean {
  return command.options.some(({ long }) => long === '--lan');
}

/** Returns the options given on the command line as arguments for another command. @param except attribute names to leave out */
export function givenArguments(command: CommandUnknownOpts, except: readonly string[]): string[] {
  return command.options.flatMap((option) => {
    const name = option.attributeName();
    if (except.includes(name) || command.getOptionValueSource(name) !== 'cli') return [];
    // An instance must see every certificate, so that it can warn of those that it ignores.
    const given = name === 'tlsCert' ? allValuesOf(option.long!, ownInvocation(command)) : command.getOptionValue(name);
    return [given].flat().flatMap((value) => [option.long!, formatValue(value)]);
  });
}

function formatValue(value: unknown): string {
  return typeof value === 'object' ? formatGroup(value as MulticastGroup) : String(value);
}

export function instanceNameOf({ name }: InstanceOptions): string {
  return name ?? defaultInstanceName();
}

/** Returns the given hosts, which may be wildcards, or both loopback addresses; only 127.0.0.1 if IPv6 is disabled. */
export function hostsOf({ host }: Pick<InstanceOptions, 'host'>): readonly string[] {
  if (host !== undefined) return host;
  const addresses = Object.values(networkInterfaces()).flatMap((each) => each ?? []);
  return addresses.some(({ address }) => address === '::1') ? ['127.0.0.1', '::1'] : ['127.0.0.1'];
}

/**
 * Returns the TCP port for the other members. Members tell each other their ports, so instances on loopback use any free port and
 * do not collide. Between machines the port is fixed, so that firewalls can be configured for it.
 */
export function memberPortOf(options: SingleInstanceOptions): number {
  return options.memberPort ?? (isLoopback(hostsOf(options)[0]) ? 0 : FIXED_MEMBER_PORT);
}

/** Returns the given limits per client address. */
export function sourceLimitsOf({ addressPeers, addressPeersPerContent }: InstanceOptions): Partial<SourceLimits> {
  return {
    ...(addressPeers !== undefined && { peers: addressPeers }),
    ...(addressPeersPerContent !== undefined && { peersPerContent: addressPeersPerContent }),
  };
}

/** Returns the data folder. A relative $XDG_DATA_HOME is ignored, as the XDG Base Directory Specification requires. */
export function dataFolderOf({ data, cluster }: Pick<InstanceOptions, 'data' | 'cluster'>): string {
  if (data !== undefined) return resolve(data);
  const base = process.env.XDG_DATA_HOME ?? '';
  return join(isAbsolute(base) ? base : join(homedir(), '.local', 'share'), 'swarmkeeper', cluster);
}
