/** When a complete content stops seeding. The first limit that it reaches counts. 0 means no limit. */
export interface SeedingLimits {
  /** Bytes uploaded per byte of the content that this peer has. */
  readonly ratio?: number | undefined;
  /** Time spent seeding, in all runs together. */
  readonly seconds?: number | undefined;
}
