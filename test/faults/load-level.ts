/** How hard the clients use a cluster during its faults. */
interface LoadLevel {
  /** UDP announces that change something. */
  readonly changesPerSecond: number;
  /** Announces that leave together. They cost every instance one commit. */
  readonly changesATurn: number;
  /** UDP announces that have no reply yet. */
  readonly mostInFlight: number;
  /** Between two announces by HTTP. */
  readonly httpPauseMs: number;
  /** Between two requests of the `AnswerWatch`. */
  readonly watchPauseMs: number;
  /** Between two changes of the catalogue. */
  readonly cataloguePauseMs: number;
  /** Whether torrents are also published and retired in the tests that do not ask for it. */
  readonly alwaysPublishes: boolean;
  /** The most announces between two random faults. If there are none, the second fault interrupts the election. */
  readonly mostBetweenFaults: number;
  /** The cluster counts as serving once it has acknowledged this many more announces. More than can be in flight. */
  readonly someAnnounces: number;
}

/** CI runs several clusters at a time, and the instances that a test starts meanwhile must get enough of the processor. */
const LIGHT: LoadLevel = {
  changesPerSecond: 60,
  changesATurn: 10,
  mostInFlight: 12,
  httpPauseMs: 400,
  watchPauseMs: 40,
  cataloguePauseMs: 120,
  alwaysPublishes: false,
  mostBetweenFaults: 40,
  someAnnounces: 16,
};
/** One cluster keeps more than a core busy, so the soak runs one file at a time. */
const FULL: LoadLevel = {
  changesPerSecond: 800,
  changesATurn: 8,
  mostInFlight: 24,
  httpPauseMs: 20,
  watchPauseMs: 5,
  cataloguePauseMs: 60,
  alwaysPublishes: true,
  mostBetweenFaults: 1_000,
  someAnnounces: 200,
};

/** `npm run test:soak` asks for the full load with SOAK_FULL_LOAD=1. */
export const LOAD = process.env.SOAK_FULL_LOAD === '1' ? FULL : LIGHT;
