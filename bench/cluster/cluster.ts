import type { Instance } from '../instances.ts';
import type { Population } from '../load.ts';

/** The cluster to measure. */
export interface Cluster {
  readonly members: readonly Instance[];
  readonly population: Population;
  /** Starts one more instance with an empty disk. */
  newcomer(): Promise<Instance>;
}
