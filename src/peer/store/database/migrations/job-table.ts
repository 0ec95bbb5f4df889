// The table JOB of releases 0.4.0 and 0.5.0. The files of earlier releases take the same way into ENTRY.

import type { Statements } from '../statements.ts';

/** `former-jobs.ts` describes the kinds. */
export interface FormerJob {
  readonly kind: 'content' | 'policy' | 'update' | 'request' | 'awaited' | 'delivery' | 'url';
  readonly id: string;
  readonly state: string;
}

/** Methods throw `StorageError`. */
export class JobTable {
  readonly #sql: Statements;

  constructor(sql: Statements) {
    this.#sql = sql;
  }

  get isEmpty(): boolean {
    return this.#sql.value('SELECT 1 FROM JOB LIMIT 1') === undefined;
  }

  add({ kind, id, state }: FormerJob): void {
    this.#sql.run('INSERT OR REPLACE INTO JOB VALUES (?, ?, ?)', kind, id, state);
  }

  /** Returns all rows, the oldest first, and deletes them. Call it inside a transaction. */
  takeAll(): FormerJob[] {
    const jobs = this.#sql.all<FormerJob>('SELECT kind, id, state FROM JOB ORDER BY rowid');
    this.#sql.run('DELETE FROM JOB');
    return jobs;
  }
}
