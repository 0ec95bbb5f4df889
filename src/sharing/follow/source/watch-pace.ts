export const WATCH_PACE = {
  /**
   * The quiet period after a single save. Half the time that changes have lasted is added, because a long copy has
   * longer pauses.
   */
  quietMs: 400,
  longestQuietMs: 3_000,
  /** Between checks while events cannot be trusted, a file is busy, or something is wrong. */
  pollMs: 2_000,
  /** Between full scans otherwise. They find what sends no events, such as a change on a file server. */
  rescanMs: 15_000,
  /** Large sources are scanned less often, so that full scans take at most this part of the time. */
  scanShare: 0.005,
  /** The other files wait this long for one that keeps changing. */
  busyMs: 5_000,
  /** A file that is open for writing counts as finished when it has not changed for this long. */
  openFileMs: 30_000,
  /**
   * Changes that last longer are reported as STILL_CHANGING. A file that may be part of a copy holds back the others
   * this long.
   */
  stillChangingMs: 30_000,
};

export type WatchPace = typeof WATCH_PACE;
