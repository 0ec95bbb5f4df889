import { formatAnnounceShape, parseAnnounceShape } from '../../bittorrent/announce-shapes.ts';
import { COMMIT_RULES } from '../../cluster/consensus/commit-rule.ts';
import { LOGIN_VARIABLE } from '../../cluster/transport/jms/broker-address.ts';
import { KEY_VARIABLE, SECOND_KEY_VARIABLE } from '../../cluster/transport/member-key.ts';
import { DEFAULTS } from '../../tracker/base/configuration.ts';
import { ADMIN_TOKEN_VARIABLE, VIEWER_TOKEN_VARIABLE } from './access-tokens.ts';
import type { Flags } from './flags.ts';
import * as values from './option-values.ts';
import { websocketOrigins } from './websocket-origins.ts';

export const ETCD_LOGIN_VARIABLE = 'SWARMKEEPER_ETCD_LOGIN';

/** The flags of both `up` and `tracker`. The URLs of brokers and etcd hold no secret: their parsers refuse passwords. */
export const INSTANCE_FLAGS = {
  '--cluster <name>': {
    help: 'Name of the cluster to join or to form',
    parse: values.clusterName,
    default: 'swarmkeeper',
    isSameEverywhere: true,
  },
  '--name <name>': {
    help: 'Name shown for this instance (default: the name of this machine)',
    parse: values.instanceName,
    isSetByUp: true,
  },
  '--host <address>': {
    help: 'IP address to listen on; may be repeated. The other instances connect to the first. Any address but loopback requires a key (default: 127.0.0.1 and ::1)',
    parse: values.listeningAddresses,
  },
  '--port <n>': {
    help: 'UDP and HTTP port for clients; 0 picks a free one',
    parse: values.port,
    default: 6969,
    isSetByUp: true,
  },
  '--data <folder>': {
    help: 'Data folder (default: ~/.local/share/swarmkeeper/CLUSTER)',
    isSetByUp: true,
    secret: { kind: 'data' },
  },
  '--interval <seconds>': {
    help: 'How often clients announce themselves',
    parse: values.intervalSeconds,
    default: DEFAULTS.serving.intervalSeconds,
    isSameEverywhere: true,
  },
  '--public-address <address>': {
    help: "Address at which the internet reaches peers on this machine and in its private network, such as your router's; may be given once for IPv4 and once for IPv6",
    parse: values.publicAddresses,
  },
  '--address-peers <n>': {
    help: 'Maximum number of peers to list from one IPv4 address or IPv6 /64 network; further peers get replies but are not listed (default: 300000)',
    parse: values.positiveCount,
    onReload: 'applied',
  },
  '--address-peers-per-content <n>': {
    help: 'Maximum number of peers to list from one address or network per content (default: 1000)',
    parse: values.positiveCount,
    onReload: 'applied',
  },
  '--group <address:port>': {
    help: 'Multicast group in which clients look for the tracker',
    parse: values.multicastGroup,
    default: values.DEFAULT_GROUP,
    isSameEverywhere: true,
  },
  '--member-group <address:port>': {
    help: 'Multicast group in which the instances of a cluster find each other (default: 239.255.77.70:6970)',
    parse: values.multicastGroup,
    isSameEverywhere: true,
  },
  '--transport <kind>': {
    help: 'How the instances reach each other: lan (directly, on one network) or jms (through a message broker)',
    choices: ['lan', 'jms'],
    default: 'lan',
  },
  '--broker <url>': {
    help: 'AMQP 1.0 broker for --transport jms, such as amqps://broker.example.org; may be repeated for failover',
    parse: values.brokerUrls,
    implies: { transport: 'jms' },
  },
  '--broker-login-file <file>': {
    help: `File with the broker's USER:PASSWORD (or set ${LOGIN_VARIABLE})`,
    secret: { kind: 'login', variable: LOGIN_VARIABLE },
  },
  '--broker-ca <file>': { help: 'Certificates (PEM) to trust for amqps:// instead of those of the system' },
  '--key-file <file>': {
    help: `File with the cluster's key, made by \`swarmkeeper keygen\` (or set ${KEY_VARIABLE})`,
    secret: { kind: 'key', variable: KEY_VARIABLE },
  },
  '--engine <engine>': {
    help: 'Who keeps the log of changes: the instances themselves (raft), or an etcd that you run',
    choices: ['raft', 'etcd'],
    default: 'raft',
  },
  '--etcd <urls>': {
    help: 'URLs of the etcd nodes, separated by commas, such as https://192.0.2.1:2379',
    parse: values.etcdUrls,
  },
  '--etcd-login-file <file>': {
    help: `File with USER:PASSWORD for etcd, if it requires a login (or set ${ETCD_LOGIN_VARIABLE})`,
    secret: { kind: 'login', variable: ETCD_LOGIN_VARIABLE },
  },
  '--etcd-ca <file>': { help: 'Certificates (PEM) to trust for https:// instead of those of the system' },
  '--etcd-cert <file>': { help: 'Certificate of this instance (PEM), if etcd requires one' },
  '--etcd-key <file>': { help: 'Private key of that certificate (PEM)', secret: { kind: 'key' } },
  '--etcd-compact <seconds>': {
    help: 'Compact etcd this often. That erases the older history of all its users, so prefer its own --auto-compaction-retention (default: never)',
    parse: values.compactSeconds,
  },
  '--election-timeout <ms>': {
    help: 'Elect a new master if the current one has not responded for this long: 200 to 60000. Raise it on machines that stall. A master whose process ends is still replaced immediately (default: 200, and 300 after a late heartbeat)',
    parse: values.electionTimeoutMs,
    isSameEverywhere: true,
  },
  '--replace-after <seconds>': {
    help: 'Replace a dead instance with a learner after this time (default: 60)',
    parse: values.replaceAfterSeconds,
    isSameEverywhere: true,
  },
  '--keep-log <mib>': {
    help: 'Size of the log kept, in memory and on disk, for instances that were offline; an instance that missed more gets a full copy (default: 64, or less under a memory limit below 2 GiB)',
    parse: values.keptLogMib,
  },
  '--tables-wait <seconds>': {
    help: 'Start writing changes to tracker.db after this time at the latest, for programs that read that file: 1 to 1800. A large tracker then writes much more to its disk (default: 1800)',
    parse: values.tablesWaitSeconds,
  },
  '--admin-token-file <file>': {
    help: `File with an admin token of your choice, for changes from other machines (or set ${ADMIN_TOKEN_VARIABLE}). Your own commands on this machine need none`,
    onReload: 'applied',
    secret: { kind: 'token', variable: ADMIN_TOKEN_VARIABLE },
  },
  '--viewer <address>': {
    help: 'Address or network (CIDR) that may see the pages, the API, the metrics and the addresses of peers; may be repeated. All others then need a token. `local` lets this machine and private addresses see all but the addresses of peers, unless the tracker is private (default: as at the other instances, or local)',
    parse: values.viewers,
    onReload: 'applied',
  },
  '--viewer-token-file <file>': {
    help: `File with a token that allows the same from anywhere, but no changes (or set ${VIEWER_TOKEN_VARIABLE})`,
    onReload: 'applied',
    secret: { kind: 'token', variable: VIEWER_TOKEN_VARIABLE },
  },
  '--allow-host <name>': { help: values.ALLOW_HOST, parse: values.hostNames, onReload: 'applied' },
  '--tls-cert <file>': {
    help: 'Certificate with its chain (PEM); also serves HTTPS on the client port. New versions of the file are used without a restart',
  },
  '--tls-key <file>': { help: 'Private key of that certificate (PEM)', secret: { kind: 'key' } },
  '--trusted-proxy <address>': {
    help: 'Address or network (CIDR) of your reverse proxy, which may then name the clients by X-Forwarded-For, Forwarded or the PROXY protocol; may be repeated',
    parse: values.networks,
  },
  '--websocket-origin <origin>': {
    help: 'Site whose pages may announce by WebSocket (WebTorrent), such as https://films.example; may be repeated. `none` turns WebSocket off (default: every site)',
    parse: websocketOrigins,
    isSameEverywhere: true,
  },
  '--address-sockets <n>': {
    help: 'Maximum number of WebSockets from one address or network at each instance; its limits on peers and messages grow with it (default: 256)',
    parse: values.positiveCount,
  },
  '--log-level <level>': {
    help: `One of ${values.LOG_LEVELS.join(', ')}; the log goes to stderr`,
    parse: values.logLevel,
    default: 'warn',
    onReload: 'applied',
  },
  '--json': { help: 'Print one JSON object per line instead of text', onReload: 'ignored', isSetByUp: true },
  '--second-key-file <file>': {
    help: `File with a key that is accepted from other instances too, while you replace the cluster's key (or set ${SECOND_KEY_VARIABLE}); see docs/operating/maintenance.md`,
    secret: { kind: 'key', variable: SECOND_KEY_VARIABLE },
  },
  '--serve-threads <n>': {
    help: 'Number of threads that answer clients, on Linux (default: two fewer than the cores, from 1 to 12, and at most one per 128 MiB of memory). It also limits the threads for HTTPS (default: one per core)',
    parse: values.serveThreads,
  },
  '--commit <rule>': {
    help: 'Reply to a change once a majority of the voting instances has stored it, or only once all living ones have. Give every instance the same rule (default: majority)',
    choices: COMMIT_RULES,
    isSameEverywhere: true,
  },
  '--private': {
    help: 'Make the cluster a private tracker, which serves only users with a passkey (see `swarmkeeper users`). It stays private without this option',
    isSameEverywhere: true,
  },
} as const satisfies Flags;

/** The flags of `tracker`. */
export const TRACKER_FLAGS = {
  ...INSTANCE_FLAGS,
  '--expect <n>': {
    help: 'Form a new cluster once this many instances are running, including this one; ignored if the cluster exists (default: 1; with --member, never form one)',
    parse: values.expectedInstances,
  },
  '--member-port <n>': {
    help: 'TCP and UDP port for the other instances; 0 picks a free one (default: 6968, or 0 on loopback)',
    parse: values.port,
  },
  '--announce-url <url>': {
    help: "Additional announce URL pattern, with KEY in place of the passkey, such as '/sq/KEY/announce' or '?torrent_pass=KEY'; may be repeated. Give every instance the same ones",
    parse: (url: string, previous: readonly string[] = []) => [...previous, url],
    isSameEverywhere: true,
    // A pasted URL may have a user's keys. Its shape has the same effect.
    withoutSecret: (url) => formatAnnounceShape(parseAnnounceShape(url)),
  },
  '--check': {
    help: 'Check the options, the configuration and the files that they name, then exit',
    onReload: 'ignored',
  },
  '--member <host:port>': {
    help: `Another instance of the cluster, where multicast does not reach; may be repeated. One is enough to find the others. Without --expect, wait for its cluster and never create one. A name may have several addresses (default port: ${values.FIXED_MEMBER_PORT})`,
    parse: values.memberAddresses,
  },
  '--join <host:port>': {
    help: 'Like --member, but create a cluster only once that instance is running, with or without --expect',
    parse: values.memberAddresses,
  },
  '--advertise <host[:port]>': {
    help: 'Address where the other instances reach this one, if it is not the first --host and --member-port, as with NAT and containers. Allows --host 0.0.0.0',
    parse: values.hostAndPort,
  },
  '--listen <address:port>': {
    help: 'Also serve clients here, such as 0.0.0.0:80, or by one protocol, such as udp://[::]:1337 or tcp://127.0.0.1:8080; may be repeated. Needs no key',
    parse: values.listenAddresses,
  },
  '--allow-list <file>': {
    help: 'Serve only the contents whose info hashes are in this file. It replaces the allow-list of the cluster at the start, whenever it changes, and on SIGHUP',
  },
  '--deny-list <file>': { help: 'The same for a file of contents that are not served', conflicts: 'allowList' },
  '--full-scrape': { help: 'Give everybody a list of all contents at /scrape' },
  '--stats-path <url-path>': {
    help: "Path of the statistics in opentracker's format (default: /stats)",
    parse: values.statsPath,
    // Operators choose a path that nobody can guess.
    withoutSecret: () => 'STATS-PATH',
  },
  '--stats-gzip <when>': {
    help: "When to compress the lists of all contents in the statistics: always, like Debian's opentracker, or on-request, like a current one (default: always)",
    choices: ['always', 'on-request'],
  },
  '--redirect-url <url>': {
    help: 'Send visitors of / to this address. The pages are then at /?pages',
    parse: values.webAddress,
    withoutSecret: (url) => (/[@?#]/.test(url) ? 'URL' : url),
  },
  '--opentracker-config <file>': {
    help: 'Take addresses, lists and access rules from this configuration of opentracker; other options take precedence. See docs/operating/opentracker.md',
  },
  '--opentracker-state <file>': {
    help: "Import the download counts in this file from opentracker's /stats?mode=statedump. Importing it again changes nothing",
  },
  '--peer-pages <url>': {
    help: 'URL of the pages of a peer on this machine; the share and download buttons of the cluster pages lead there',
    parse: values.pagesAddress,
    withoutSecret: (url) => new URL(url).origin,
  },
} as const satisfies Flags;
