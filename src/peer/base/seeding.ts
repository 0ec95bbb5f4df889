/** When a complete content stops seeding. The first limit that it reaches counts. 0 means no limit. */
export interface SeedingLimits {
  /** Bytes uploaded per byte of the content that this peer has. */
  readonly ratio?: number | undefined;
  /** Time spent seeding, in all runs together. */
  readonly seconds?: number | undefined;
}

/** What a content has done in all runs together. Amounts are in bytes. */
export interface Totals {
  readonly uploaded: number;
  readonly downloaded: number;
  readonly seedingMs: number;
}

/** What `peer.db` keeps of a content's seeding. Where a limit is missing, the peer's default applies. */
export interface SeedingRecord extends Totals, SeedingLimits {}
