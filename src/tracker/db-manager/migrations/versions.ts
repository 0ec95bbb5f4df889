/**
 * A change of the tables. Instances also send them to each other as snapshots (../tables/tables-snapshot.ts). An instance upgrades a
 * snapshot of an earlier release. For members that may run an earlier release, a later one undoes its migrations in the copy.
 */
export interface TablesMigration {
  readonly sql: string;
  /** The feature level that came with this release. In a cluster below it, snapshots are sent without the migration. */
  readonly level: number;
  /** Undoes `sql`. */
  readonly undo: string;
}

/** All changes since release 0.1.0, oldest first. Never edit a released one. */
export const MIGRATIONS: readonly TablesMigration[] = [];
