/**
 * An answer to a request that was sent to the multicast group.
 *
 * The instance that sends it may no longer be the master. A master that loses its lease
 * forwards its unanswered requests to its successor, perhaps seconds later, and the replies leave from its own address.
 */
export interface ReceivedAnswer {
  /** Port of the answering instance. */
  readonly source: number;
  /** Requests are numbered in the order in which they were sent. */
  readonly request: number;
}

/** Returns the sources in order. Consecutive answers from one instance are listed once. */
export function sourcesOf(answers: readonly ReceivedAnswer[]): number[] {
  return answers.map(({ source }) => source).filter((source, i, all) => source !== all[i - 1]);
}

/**
 * Returns the sources of all answers since another master replaced `old`, or none if that has not happened.
 * @param answers in the order of their arrival
 * @param firstRequest answers to earlier requests prove no takeover, since they may come from a master before `old`
 */
export function sourcesSinceTakeover(answers: readonly ReceivedAnswer[], old: number, firstRequest: number): number[] {
  const takeover = answers.findIndex(({ source, request }) => source !== old && request >= firstRequest);
  return takeover < 0 ? [] : sourcesOf(answers.slice(takeover));
}
