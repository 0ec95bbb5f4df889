import type { CommitRule } from '../../cluster/consensus/commit-rule.ts';
import { DEFAULT_ELECTION_TIMEOUT_MS, DEFAULT_LIMITS, DEFAULT_TIMING } from '../../cluster/consensus/config.ts';
import type { LogChoices } from '../../cluster/engine/log-options.ts';
import type { EtcdAccess } from '../../cluster/etcd/etcd.ts';
import type { MemberKeys } from '../../cluster/transport/member-key.ts';
import type { Certificate } from '../../net/tls/certificate.ts';
import type { HandshakeCounts } from '../../net/tls/handshake-counts.ts';
import { type LogSettings, SILENT } from '../../runtime/logger.ts';
import type { ListenAddress, MulticastGroup } from './listen-address.ts';

/** How an instance runs. Every field is required, so that none can be forgotten. Threads get whole sections. */
export interface Configuration {
  readonly member: MemberSettings;
  readonly listening: ListenSettings;
  readonly serving: ServingSettings;
  readonly storing: StoringSettings;
  readonly webSockets: WebSocketSettings;
  readonly keys: Required<MemberKeys>;
  /** Undefined without a certificate. */
  readonly https: HttpsSettings | undefined;
  readonly logging: LogSettings;
  /** The given flags that a further instance needs too, each with its value. They contain no secret. */
  readonly sharedFlags: readonly (readonly string[])[];
}

/** For the log thread. `network` and `etcd` may contain passwords, which must not reach clients. */
export interface MemberSettings extends Required<LogChoices> {
  /** How many instances must be present to found a cluster if none is found: 1 to 7. */
  readonly expect: number;
  /** False if the instance must wait for a cluster that another instance founds. Ignored with `etcd`. */
  readonly mayFound: boolean;
  /** Applies while this instance is the master. With `etcd`, `all` is refused. */
  readonly commit: CommitRule;
  /** Undefined if the instances keep the log themselves. */
  readonly etcd: EtcdAccess | undefined;
}

/** Where clients reach the instance. The hosts 0.0.0.0 and :: stand for all of this machine, including later ones. */
export interface ListenSettings {
  /** The IP addresses of the client port, for UDP and HTTP. */
  readonly hosts: readonly string[];
  /** 0 selects a free one. */
  readonly port: number;
  readonly moreAddresses: readonly ListenAddress[];
  /** The group for multicast requests from peers, if there is one. */
  readonly group: MulticastGroup | undefined;
  /** How many threads answer clients. Without the native calls of Linux, only one does. */
  readonly serveThreads: number;
}

/** How clients are answered. Every serve thread, its Peer Info Sender and every HTTPS thread get this section. */
export interface ServingSettings {
  /** How often peers are asked to announce. */
  readonly intervalSeconds: number;
  /** Makes the cluster private, and serves no clients until it is. A private cluster stays private without this. */
  readonly isPrivate: boolean;
  /** Further shapes of announce URL, such as `/sq/KEY/announce`. Each must pass `parseAnnounceShape`. */
  readonly announceUrls: readonly string[];
  /** A reload changes the copy of the first serve thread, which alone uses them. */
  readonly sourceLimits: SourceLimits;
  /** Clients on the internet get these addresses, one of each family, for peers with private or loopback addresses. */
  readonly publicAddresses: readonly string[];
  /** Addresses and networks (CIDR) of reverse proxies that may name the clients of HTTP requests. */
  readonly trustedProxies: readonly string[];
}

/** For the DB thread and the first serve thread. */
export interface StoringSettings {
  /** The longest time for which a change waits before the write of the SQLite tables begins. */
  readonly tablesWaitMs: number;
  /** The memory limit of the instance. */
  readonly memoryBytes: number;
}

export const LONGEST_TABLES_WAIT_MS = 1_800_000;

/** How many peers one source may have in the table. A source is an IPv4 address or an IPv6 /64 network. */
export interface SourceLimits {
  /** For all contents together. A source may also bring this many new contents to the tracker in a day. */
  readonly peers: number;
  readonly peersPerContent: number;
}

export interface WebSocketSettings {
  /** The origins whose pages may connect; undefined for all. An empty list refuses other programs too. */
  readonly origins: readonly string[] | undefined;
  /** The other limits of a source are multiples of this one. */
  readonly socketsPerSource: number;
}

/** For the HTTPS threads. Without the native calls of Linux there are none, and the general server decrypts. */
export interface HttpsSettings {
  readonly certificate: Certificate;
  /** The most HTTPS threads that may run. */
  readonly threads: number;
  /** Where those threads count their handshakes. */
  readonly handshakes: HandshakeCounts;
}

/** Everything except the names, the folder and the addresses of an instance. */
export const DEFAULTS = {
  member: {
    launch: undefined,
    expect: 1,
    mayFound: true,
    commit: 'majority',
    etcd: undefined,
    electionTimeoutMs: DEFAULT_ELECTION_TIMEOUT_MS,
    replaceAfterMs: DEFAULT_TIMING.replaceAfterMs,
    keepLogBytes: DEFAULT_LIMITS.keepLogBytes,
  } satisfies Omit<MemberSettings, 'cluster' | 'name' | 'folder' | 'network'>,
  listening: { moreAddresses: [], group: undefined, serveThreads: 1 } satisfies Omit<ListenSettings, 'hosts' | 'port'>,
  serving: {
    intervalSeconds: 1_800,
    isPrivate: false,
    announceUrls: [],
    // These allow for a provider with thousands of customers behind one address, and for a machine that seeds hundreds
    // of thousands of torrents. A source at its limit uses about 16 MB of memory.
    sourceLimits: { peers: 300_000, peersPerContent: 1_000 },
    publicAddresses: [],
    trustedProxies: [],
  } satisfies ServingSettings,
  storing: { tablesWaitMs: LONGEST_TABLES_WAIT_MS, memoryBytes: Number.POSITIVE_INFINITY } satisfies StoringSettings,
  webSockets: { origins: undefined, socketsPerSource: 256 } satisfies WebSocketSettings,
  keys: { key: null, secondKey: undefined },
  https: undefined,
  logging: SILENT,
  sharedFlags: [],
};
