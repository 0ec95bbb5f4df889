/** An answer to a request that was sent to the multicast group. */
export interface Answer {
  /** Port of the answering instance. */
  readonly source: number;
  /** How many requests had been sent when this answer arrived. */
  readonly sentBefore: number;
}

/**
 * Returns how often another instance must have become the master, so that one master at a time can have sent these answers.
 *
 * Each instance reads its own copy of a request, and a busy one reads it late. So both the old and the new master may answer a request
 * that was under way during a takeover. But the old one must not answer a request that was sent after the new one had answered.
 * @param answers those of each request, in the order of the requests
 */
export function countTakeovers(answers: readonly (readonly Answer[])[]): number {
  /** For each former master, the first request that it must not answer. */
  const replacedFrom = new Map<number, number>();
  let master: number | undefined;
  let takeovers = 0;
  for (const [request, replies] of answers.entries()) {
    for (const { source, sentBefore } of replies) {
      if (source === master || request < (replacedFrom.get(source) ?? 0)) continue;
      if (master !== undefined) {
        replacedFrom.set(master, sentBefore);
        takeovers++;
      }
      master = source;
    }
  }
  return takeovers;
}
