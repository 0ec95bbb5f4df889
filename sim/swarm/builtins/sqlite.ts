// The real SQLite. A file of the simulated disk stands for a database in memory, which has locks like one in a file.

import { type DatabaseSyncOptions, DatabaseSync as RealDatabase, type StatementSync } from 'node:sqlite';
import { currentProcess, type Handle } from '../world/process.ts';

const FULL = { errcode: 13, errstr: 'database or disk is full' };
const IO_ERROR = { errcode: 10, errstr: 'disk I/O error' };
const CANNOT_OPEN = { errcode: 14, errstr: 'unable to open database file' };

export class DatabaseSync extends RealDatabase {
  /** Node keeps a database while any of its statements can be reached, and the process reaches them. */
  readonly #process = new WeakRef(currentProcess());
  readonly #path: string;
  readonly #handle: Handle;

  constructor(path: string, options: DatabaseSyncOptions = {}) {
    super(uriOf(path), options);
    this.#path = path;
    this.#handle = { what: `the open database ${path}`, release: () => this.close() };
    currentProcess().handles.add(this.#handle);
  }

  override exec(sql: string): void {
    if (sql === 'COMMIT') this.#beforeCommit();
    super.exec(sql);
  }

  override prepare(sql: string): StatementSync {
    const statement = super.prepare(sql);
    const { run } = statement;
    statement.run = (...values: unknown[]) => {
      if (sql === 'COMMIT' || !(this.isTransaction || sql.startsWith('BEGIN'))) this.#beforeCommit();
      return Reflect.apply(run, statement, values);
    };
    return statement;
  }

  override close(): void {
    this.#process.deref()?.handles.delete(this.#handle);
    super.close();
  }

  #beforeCommit(): void {
    const code = this.#process.deref()?.machine.disk.beforeAccess('commit', this.#path);
    if (!code) return;
    if (this.isTransaction) super.exec('ROLLBACK');
    throw sqliteError(code === 'ENOSPC' ? FULL : IO_ERROR);
  }
}

function uriOf(path: string): string {
  const { machine, world, isAlive } = currentProcess();
  const inode = machine.disk.find(path);
  if (!isAlive || inode?.kind !== 'file') throw sqliteError(CANNOT_OPEN);
  if (!inode.database) {
    // All threads of the real process share these names.
    const uri = `file:/${crypto.randomUUID()}?vfs=memdb`;
    inode.database = { uri, connection: world.resources.use(new RealDatabase(uri)) };
  }
  return inode.database.uri;
}

function sqliteError(fields: typeof FULL): Error {
  return Object.assign(new Error(fields.errstr), { code: 'ERR_SQLITE_ERROR' }, fields);
}
