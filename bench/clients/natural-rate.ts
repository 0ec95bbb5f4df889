/** The natural load: each peer announces once per default interval. */

export const DEFAULT_INTERVAL_SECONDS = 1_800;
export const SECONDS_PER_DAY = 86_400;

/** Returns announces per second. */
export function naturalRate(peers: number): number {
  return peers / DEFAULT_INTERVAL_SECONDS;
}
