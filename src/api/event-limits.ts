// The numbers that `event-schemas.ts` refers to. An instance needs them from its start, before it loads any schema.

/** Time that a sample covers. */
export const SAMPLE_MS = 1_000;
/** Maximum number of samples in a snapshot: the last five minutes. */
export const MAX_SAMPLES = 300;
/** Maximum number of timeline events that an instance keeps. Pages need keep no more. */
export const MAX_TIMELINE = 200;
/** Minimum time between two `cluster` events, although the status changes all the time. */
export const MIN_CLUSTER_MS = 250;
/** Maximum time between two `cluster` events, so that pages show current keepalive times. */
export const MAX_CLUSTER_MS = 2_000;
