import type { DatabaseSync, SQLInputValue, StatementSync } from 'node:sqlite';

/** A statement that returns integers as bigints. */
export interface Statement extends Omit<StatementSync, 'run'> {
  run(...values: SQLInputValue[]): { changes: bigint };
}

/**
 * All statements on the connection of the tables must be prepared with this function: each `run` returns the last row
 * ID of the connection, and the ID of an IPv6 peer does not fit into a number.
 */
export function prepareWithBigInts(db: DatabaseSync, sql: string): Statement {
  const statement = db.prepare(sql);
  statement.setReadBigInts(true);
  return statement as unknown as Statement;
}

const prepared = new WeakMap<DatabaseSync, Map<string, StatementSync>>();

/** Prepares a query at its first use on this connection, when its tables exist. The number of different texts must be limited. */
export function query(db: DatabaseSync, sql: string): StatementSync {
  return prepared.getOrInsertComputed(db, () => new Map()).getOrInsertComputed(sql, () => db.prepare(sql));
}
