import type { LogSettings } from '../../runtime/logger.ts';
import type { MemberKeys } from '../transport/member-key.ts';
import type { MemberNetwork } from '../transport/open-transport.ts';

/** What an operator chooses for the log, with either engine. The defaults are in consensus/config.ts. */
export interface LogChoices {
  /** The data folder, for `log.db` or `etcd.db`. Created if it does not exist. */
  readonly folder: string;
  /** The cluster's name. Clusters of different names share a network or an etcd without joining each other. */
  readonly cluster: string;
  /** The name by which users know this instance. */
  readonly name: string;
  /** See `MemberStatus.launch`. */
  readonly launch?: string | undefined;
  /** See `MemberStatus.rules`. `RunningLog.shareRules` replaces them. */
  readonly rules?: string | undefined;
  /** How the members reach each other. With etcd they still forward requests, and notice the death of the master. */
  readonly network: MemberNetwork;
  /** The size of the log kept for members that were offline. A member that missed more gets a snapshot. */
  readonly keepLogBytes?: number;
  /**
   * A voter that was silent for this long is replaced by a learner that has caught up, if there is one. At least 1,000.
   * With etcd, it is removed from the list if more than three members are left.
   */
  readonly replaceAfterMs?: number;
  /**
   * A stall that is shorter than this causes no election: 200 to 60,000. A dead master is replaced immediately.
   * With etcd it has no effect up to a second, because etcd grants no shorter lease.
   */
  readonly electionTimeoutMs?: number;
}

/** What the thread of every engine gets. */
export interface LogOptions extends LogChoices, Partial<MemberKeys> {
  /** 0 while unknown; see `RunningLog.describe`. */
  readonly clientPort: number;
  /** The highest feature level that this program supports; see `ClusterStatus.featureLevel`. Default: 1. */
  readonly featureLevel?: number;
  /**
   * The lowest feature level that this program writes. As the master, it raises a lower level despite dead members, and answers clients
   * only afterwards. It stops if a living member prevents that. Default: 1.
   */
  readonly leastLevel?: number;
  /** By default nothing is logged. */
  readonly logging?: LogSettings;
}
