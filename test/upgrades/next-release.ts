import { cp, mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { NEWEST_LEVEL } from '../../src/tracker/base/feature-levels.ts';

const ROOT = join(import.meta.dirname, '../..');

/** The feature level that the next release adds. */
export const NEXT_LEVEL = NEWEST_LEVEL + 1;

/** A copy of this checkout with another feature level, and with a migration of the tables. Disposing of it deletes its files. */
export interface NextRelease extends AsyncDisposable {
  /** Path of its `bin/swarmkeeper`. */
  readonly program: string;
  /** Imports a module of `src/`. */
  import<Module>(path: string): Promise<Module>;
}

export async function nextRelease(): Promise<NextRelease> {
  const folder = await mkdtemp(join(tmpdir(), 'swarmkeeper-next-'));
  for (const part of ['bin', 'src', 'package.json']) {
    await cp(join(ROOT, part), join(folder, part), { recursive: true });
  }
  await symlink(join(ROOT, 'node_modules'), join(folder, 'node_modules'));
  await edit(join(folder, 'src/tracker/base/feature-levels.ts'), /(LEVELS = \{[^}]*)/, `$1  next: ${NEXT_LEVEL},\n`);
  const migration = {
    level: NEXT_LEVEL,
    sql: 'ALTER TABLE SWARM ADD COLUMN rating INTEGER NOT NULL DEFAULT 5',
    undo: 'ALTER TABLE SWARM DROP COLUMN rating',
  };
  await edit(
    join(folder, 'src/tracker/db-manager/migrations/versions.ts'),
    /(MIGRATIONS: readonly TablesMigration\[\] = \[.*?)\];/s,
    `$1${JSON.stringify(migration)}];`,
  );
  return {
    program: join(folder, 'bin/swarmkeeper'),
    import: (path) => import(join(folder, 'src', path)),
    [Symbol.asyncDispose]: () => rm(folder, { recursive: true, force: true }),
  };
}

async function edit(path: string, what: RegExp, by: string): Promise<void> {
  const text = await readFile(path, 'utf8');
  if (!what.test(text)) throw new Error(`${path} has changed, so the next release cannot be made from it: see ${what}`);
  await writeFile(path, text.replace(what, by));
}
