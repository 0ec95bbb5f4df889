/**
 * The feature levels of a cluster, and what each one added to the formats that the instances share.
 *
 * While an upgrade is in progress, the instances run different releases. The cluster therefore has the highest level that all its
 * members support, see `ClusterStatus.featureLevel`, and nothing above it may be written to the log or given to clients. To change
 * a shared format, append a level here, read both formats from then on, and write the new one only at that level.
 */
export const LEVELS = {
  /** The formats of release 0.1.0. */
  first: 1,
  /** Release 0.2.0: connection IDs that never become valid again (`ConnectionIds`). */
  datedConnectionIds: 2,
  /** Release 0.2.0: dates of contents and their versions, with the operation SHARED and its table. */
  sharingDates: 2,
  /** Release 0.3.0: the import of download counts, with the operation DOWNLOADS. */
  downloadCounts: 3,
  /** Release 0.3.0: private trackers, with their operations and tables (state/users/README.md). */
  privateTracker: 3,
  /** Release 0.3.0: messages about browsers, which go only to members that support this level (front-ends/websocket/README.md). */
  browsers: 3,
  /** Release 0.3.0: more contents and peers than the tables of earlier releases can hold (`limitsAt`). */
  largeTable: 3,
  /** Release 0.4.0: a private tracker knows its clients by peer ID, lists them, and has further rules (state/users/README.md). */
  presentClients: 4,
  /** Release 0.8.0: renewals outside the log, with the operation TAKEOVERS and its table (answering/lifetimes.ts). */
  unloggedRenewals: 5,
  /** Release 0.9.0: long lists change in one step, and networks can be blocked, with the operations DRAFT and NETWORK and their tables. */
  blocking: 6,
} as const;

/** The highest level that this program supports. */
export const NEWEST_LEVEL = Math.max(...Object.values(LEVELS));
