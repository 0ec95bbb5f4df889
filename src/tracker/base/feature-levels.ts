/**
 * The feature levels of a cluster, and what each one added to the formats that the instances share.
 *
 * While an upgrade is in progress, the instances run different releases. The cluster therefore has the highest level that all its
 * members support, see `ClusterStatus.featureLevel`, and nothing above it may be written to the log or given to clients. To change
 * a shared format, append a level here, read both formats from then on, and write the new one only at that level.
 *
 * This program reads the log and the tables of every level: see log/old-operations.ts and ../db-manager/migrations/.
 */
export const LEVELS = {
  // 1 is release 0.1.0. 2 is 0.2.0, with the operation SHARED. 3 is 0.3.0, with DOWNLOADS and PRIVATE.
  /** Release 0.4.0: a private tracker knows its clients by peer ID, lists them, and has further rules (state/users/README.md). */
  presentClients: 4,
  /** Release 0.8.0: renewals outside the log, with the operation TAKEOVERS and its table (answering/lifetimes.ts). */
  unloggedRenewals: 5,
  /** Release 0.9.0: long lists change in one step, and networks can be blocked, with the operations DRAFT and NETWORK and their tables. */
  blocking: 6,
  /** The same release: the operations CATALOGUE and DOWNLOADER, the flag FINISHED, and the catalogue's tables. */
  catalogue: 6,
} as const;

/** The highest level that this program supports. */
export const NEWEST_LEVEL = Math.max(...Object.values(LEVELS));

/**
 * The lowest level that this program writes, and that a living member must support: that of the last release.
 *
 * This code serves members of level 5, and can go when this level rises:
 * - ../forwarding/level-5/: requests in a form that their master understands.
 * - ../db-manager/migrations/level-6-tables.ts: tables that they cannot read are created only when they are needed.
 * - Whatever else names level 5 in a comment. Such members share no rules of access and no calendar, and lack some of the API.
 *
 * Move the release in `oldMemberReason` (../../cluster/feature-levels.ts) with it.
 */
export const LEAST_LEVEL = LEVELS.unloggedRenewals;
