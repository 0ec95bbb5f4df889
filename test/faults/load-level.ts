/** How hard the clients use a cluster during its faults. */
interface LoadLevel {
  /** UDP announces that change something. */
  readonly changesPerSecond: number;
  /** Announces that leave together. They cost every instance one commit. */
  readonly changesATurn: number;
  /** Between two announces by HTTP. */
  readonly httpPauseMs: number;
  /** Between two requests of the `AnswerWatch`. */
  readonly watchPauseMs: number;
  /** The most announces between two random faults. If there are none, the second fault interrupts the election. */
  readonly mostBetweenFaults: number;
}

/** CI runs several clusters at a time, and the instances that a test starts meanwhile must get enough of the processor. */
const LIGHT: LoadLevel = {
  changesPerSecond: 400,
  changesATurn: 12,
  httpPauseMs: 100,
  watchPauseMs: 10,
  mostBetweenFaults: 400,
};
/** One cluster keeps more than a core busy, so the soak runs one file at a time. */
const FULL: LoadLevel = {
  changesPerSecond: 800,
  changesATurn: 8,
  httpPauseMs: 20,
  watchPauseMs: 5,
  mostBetweenFaults: 1_000,
};

/** `npm run test:soak` asks for the full load with SOAK_FULL_LOAD=1. */
export const LOAD = process.env.SOAK_FULL_LOAD === '1' ? FULL : LIGHT;
