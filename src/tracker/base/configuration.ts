import type { CommitRule } from '../../cluster/consensus/commit-rule.ts';
import type { EtcdAccess } from '../../cluster/etcd/etcd.ts';
import type { MemberKeys } from '../../cluster/transport/member-key.ts';
import type { MemberNetwork } from '../../cluster/transport/open-transport.ts';
import type { Certificate } from '../../net/tls/certificate.ts';
import type { HandshakeCounts } from '../../net/tls/handshake-counts.ts';
import type { LogSettings } from '../../runtime/logger.ts';
import type { ListenAddress, MulticastGroup } from './listen-address.ts';

export interface TrackerOptions extends MemberKeys {
  /** The cluster's name. */
  readonly cluster: string;
  /** The name by which users know this instance. */
  readonly name: string;
  /** How this instance was started, for the other members; see `MemberStatus.launch`. */
  readonly launch?: string | undefined;
  /** IP addresses to listen on, by UDP and HTTP. 0.0.0.0 and :: stand for all of this machine, including later ones. */
  readonly hosts: readonly string[];
  /** Port for clients; 0 selects a free one. */
  readonly port: number;
  /** Further addresses and ports for clients. Their hosts may be wildcards too. */
  readonly moreAddresses?: readonly ListenAddress[] | undefined;
  /** How the members reach each other. */
  readonly network: MemberNetwork;
  /** How many instances must be present to found a cluster if none is found: 1 to 7. */
  readonly expect: number;
  /** The group for multicast requests from peers; none by default. */
  readonly group?: MulticastGroup | undefined;
  /** Keeps the log in etcd. By default the instances keep it themselves. */
  readonly etcd?: EtcdAccess | undefined;
  /** A stall that is shorter than this causes no election, in milliseconds: 300 (the default) to 60,000. */
  readonly electionTimeoutMs?: number | undefined;
  /** Applies while this instance is the master. Default: `majority`. With `etcd`, `all` is refused. */
  readonly commit?: CommitRule | undefined;
  /** How long a voter must be dead before a learner that has caught up replaces it, in milliseconds. */
  readonly replaceAfterMs?: number | undefined;
  /** How much of the log is kept for members that were offline, in memory and on disk, in bytes. */
  readonly keepLogBytes?: number | undefined;
  /** The data folder; created if it does not exist. */
  readonly dataDir: string;
  /** How often peers are asked to announce. */
  readonly intervalSeconds: number;
  /** How many threads answer clients; 1 by default, and without the native calls of Linux. */
  readonly serveThreads?: number | undefined;
  /** Lets up to this many threads serve HTTPS. Without the native calls of Linux, such connections are handed over undecrypted. */
  readonly https?: HttpsOptions | undefined;
  /** Makes the cluster private, and serves no clients until it is. A private cluster stays private without this option. */
  readonly isPrivate?: boolean | undefined;
  /** Further shapes of announce URL, such as `/sq/KEY/announce`. Each must pass `parseAnnounceShape`. */
  readonly announceUrls?: readonly string[] | undefined;
  /** Limits per client address that override DEFAULT_SOURCE_LIMITS. */
  readonly sourceLimits?: Partial<SourceLimits> | undefined;
  /** Clients on the internet get these addresses, one of each family, for peers with private or loopback addresses. */
  readonly publicAddresses?: readonly string[] | undefined;
  /** Addresses and networks (CIDR) of reverse proxies that may name the clients of HTTP requests; none by default. */
  readonly trustedProxies?: readonly string[] | undefined;
  /** Which browsers may announce, and how many; by default those of every site. */
  readonly webSockets?: WebSocketSettings | undefined;
  /** How the threads of the instance log. By default they do not. */
  readonly logging?: LogSettings | undefined;
}

/** How many peers one source may have in the table. A source is an IPv4 address or an IPv6 /64 network. */
export interface SourceLimits {
  /** For all contents together. A source may also bring this many new contents to the tracker in a day. */
  readonly peers: number;
  readonly peersPerContent: number;
}

/**
 * These limits allow for a provider with thousands of customers behind one address, and for a machine that seeds hundreds of
 * thousands of torrents. A source at its limit uses about 16 MB of memory.
 */
export const DEFAULT_SOURCE_LIMITS: SourceLimits = { peers: 300_000, peersPerContent: 1_000 };

export interface WebSocketSettings {
  /** The origins whose pages may connect; all by default. An empty list refuses every WebSocket, also those of other programs. */
  readonly origins?: readonly string[] | undefined;
  /** For an IPv4 address or an IPv6 /64 network; DEFAULT_SOCKETS_PER_SOURCE by default. */
  readonly socketsPerSource?: number | undefined;
}

/** How an instance serves HTTPS. */
export interface HttpsOptions {
  readonly certificate: Certificate;
  /** The most HTTPS threads that may run. */
  readonly threads: number;
  /** Where those threads count their handshakes. */
  readonly handshakes?: HandshakeCounts | undefined;
}
