// Programs on both sides use published databases in WAL mode.

import assert from 'node:assert/strict';
import { mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { RunningProcess } from '../../harness/running-process.ts';
import { eventsOf, run, type UserStage } from './user-stage.ts';

/** The teacher only reads this one, and a student writes to it. */
const VIEWED = 'shop-viewed.db';
/** The teacher changes this one while a student's notebook has connected, and has run no statement yet. */
const CORRECTED = 'shop-corrected.db';
const VIEW_MS = 200;

export const isDatabase = (name: string): boolean => name.startsWith('shop-');

export function createDatabases(source: string): void {
  mkdirSync(source, { recursive: true });
  for (const name of [VIEWED, CORRECTED]) {
    run('sqlite3', join(source, name), 'pragma journal_mode = wal; create table tasks (x); create table answers (x)');
  }
}

/** Returns whether these programs explain an event of the follower. */
export function isExpected({ event, path, code, message }: Record<string, unknown>): boolean {
  if (event === 'kept') return String(path).includes(CORRECTED);
  return (code === 'EDITED' || code === 'DATABASE_OPEN') && String(message).includes('/shop-');
}

export class DatabasePrograms implements AsyncDisposable {
  readonly #stage: UserStage;
  readonly #viewer = new RunningProcess('sqlite3', ['-bail'], { stdin: 'pipe' });
  readonly #viewing: NodeJS.Timeout;
  readonly #student: RunningProcess;
  readonly #notebooks: RunningProcess[] = [];
  /** The notebook that has run no statement yet. */
  #waiting: RunningProcess | undefined;
  #answers = 0;

  constructor(stage: UserStage) {
    this.#stage = stage;
    this.#student = stage.start(['sqlite3', '-bail', join(stage.copy, VIEWED)]);
    // Each `.open` closes the last connection, which deletes the companions.
    const query = `.open ${join(stage.source, VIEWED)}\nselect * from tasks;`;
    this.#viewing = setInterval(() => this.#viewer.tell(query), VIEW_MS);
  }

  /** Call this before each version, while the follower is idle or down. @returns the teacher's part of that version */
  async prepare(number: number): Promise<() => void> {
    const { source, copy } = this.#stage;
    this.#student.tell(`insert into answers values (${++this.#answers});`);
    if (number % 3 !== 0 || this.#waiting) return () => {};
    await this.#notebooks.at(-1)?.ended();
    const notebook = this.#stage.start(['sqlite3', '-bail']);
    notebook.tell(`.open ${join(copy, CORRECTED)}\n.print connected`);
    await notebook.until('it has connected', () => notebook.stdout !== '');
    this.#notebooks.push(notebook);
    this.#waiting = notebook;
    return () => void run('sqlite3', join(source, CORRECTED), 'insert into tasks values (randomblob(5000))');
  }

  /** Once the follower names the notebook, its user commits a row and closes it. */
  heed(follower: RunningProcess): void {
    const notebook = this.#waiting;
    const problems = eventsOf(follower, 'problem').map(({ message }) => String(message));
    if (!notebook || !problems.some((message) => message.includes(`process ${notebook.pid} `))) return;
    // After a kill in the middle of a switch, the notebook may have created an empty database.
    notebook.tell(`create table if not exists answers (x); insert into answers values (1);\n.quit`);
    this.#waiting = undefined;
  }

  /** Call this when the follower has the newest version. */
  assertWaitedFor(): void {
    assert.ok(!this.#waiting, 'a database was replaced under a connection');
  }

  async assertResults(): Promise<void> {
    clearInterval(this.#viewing);
    for (const program of [this.#viewer, this.#student]) program.tell('.quit');
    for (const program of [this.#viewer, this.#student, ...this.#notebooks]) {
      const { code, stderr } = await program.ended();
      assert.deepEqual([code, stderr], [0, '']);
    }
    const kept = readdirSync(this.#stage.copy).filter((name) => /^shop-.*\)\.db$/.test(name));
    const keptRows = kept.reduce((sum, name) => sum + this.#count(name, 'answers'), 0);
    assert.equal(keptRows, this.#notebooks.length);
    assert.equal(this.#count(CORRECTED, 'tasks'), this.#notebooks.length);
    assert.equal(this.#count(VIEWED, 'answers'), this.#answers);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    clearInterval(this.#viewing);
    await this.#viewer[Symbol.asyncDispose]();
  }

  #count(name: string, table: string): number {
    const path = join(this.#stage.copy, name);
    assert.equal(run('sqlite3', path, 'pragma integrity_check'), 'ok\n', name);
    return Number(run('sqlite3', path, `select count(*) from ${table}`));
  }
}
