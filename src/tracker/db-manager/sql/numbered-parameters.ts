import type { DatabaseSync, SQLInputValue, StatementSync } from 'node:sqlite';

const NUMBERED = /\?(\d+)/g;

/**
 * Prepares a statement whose parameters may all have numbers, such as `?1`. The first releases of Node 24 cannot bind
 * those by position. So each becomes a plain `?`, and the statement puts the values into that order.
 */
export function prepareNumbered(db: DatabaseSync, sql: string): StatementSync {
  const positions = Array.from(sql.matchAll(NUMBERED), ([, number]) => Number(number) - 1);
  const statement = db.prepare(sql.replaceAll(NUMBERED, '?'));
  if (positions.length === 0) return statement;
  for (const name of ['run', 'get', 'all', 'iterate'] as const) {
    const method: (...values: SQLInputValue[]) => unknown = statement[name].bind(statement);
    const reordering = (...values: SQLInputValue[]) => method(...positions.map((at) => values[at]));
    Object.assign(statement, { [name]: reordering });
  }
  return statement;
}
