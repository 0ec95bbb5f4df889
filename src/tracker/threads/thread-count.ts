/** The one thread that changes the table is full long before this many. */
export const MOST_SERVE_THREADS = 64;

/**
 * Returns how many threads serve clients unless the operator says so. Two cores stay for the log, the tables and the kernel.
 * @param cores those that the process may use; `availableParallelism` includes the limit of a container
 */
export function defaultServeThreads(cores: number): number {
  return Math.min(Math.max(1, cores - 2), MOST_BY_DEFAULT);
}

/** Each thread takes memory, and few trackers need more. */
const MOST_BY_DEFAULT = 12;
