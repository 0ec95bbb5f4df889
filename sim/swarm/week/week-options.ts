export const WEEK_MODES = ['update', 'mirror', 'keep-edits'] as const;

export interface WeekOptions {
  readonly seed: number;
  readonly mode: (typeof WEEK_MODES)[number];
  readonly machines: number;
  /** The time between two deliveries. */
  readonly dayMs: number;
}

export interface WeekOutcome {
  /** The first check that failed. */
  readonly violation: string | undefined;
  /** See `Farm.claims`. */
  readonly claims: number;
  readonly senderStarts: number;
  readonly machineStarts: number;
}
