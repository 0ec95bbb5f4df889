/**
 * When a change is committed. `majority`: once most voters have stored it. `all`: once every living voter has, and at least a majority.
 */
export type CommitRule = (typeof COMMIT_RULES)[number];

/** The position is the number on the wire: append only. */
export const COMMIT_RULES = ['majority', 'all'] as const;
