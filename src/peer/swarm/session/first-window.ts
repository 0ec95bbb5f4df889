// Requests cannot be taken back. Those that leave before a link is measured come uncompressed, or from a slow sender
// that neighbours could relieve. So the first requests to a peer are few, and grow with what has arrived.

import { FIRST_PIPELINE_BYTES, LEAST_PIPELINE_BYTES } from '../exchange/request-pipeline.ts';

/** Enough to measure a link, and to fill a gigabit in one network. */
const WIRED_BYTES = 256 * 1024;

export interface NewLink {
  readonly hasWirelessEnd: boolean;
  readonly isNearby: boolean;
  /** Of blocks, so far. */
  readonly arrivedBytes: number;
}

/** Returns how many bytes a peer may owe us; undefined once the usual pipeline takes over. */
export function firstWindow({ hasWirelessEnd, isNearby, arrivedBytes }: NewLink): number | undefined {
  // Over a long distance, slower growth than that of TCP would cost round trips.
  const grown = isNearby ? arrivedBytes / 2 : arrivedBytes;
  if (grown >= FIRST_PIPELINE_BYTES) return undefined;
  return Math.max(hasWirelessEnd ? LEAST_PIPELINE_BYTES : WIRED_BYTES, grown);
}
