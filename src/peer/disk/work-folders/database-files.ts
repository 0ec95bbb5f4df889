// SQLite keeps a part of a database in files beside it, and finds them by their names. With those of another database,
// it damages the one that it opens (sqlite.org/howtocorrupt.html, section 1.4). So they are never separated.

export const COMPANION_ENDINGS = ['-wal', '-shm', '-journal'] as const;

/** Returns the path of the database that a file would belong to; undefined if its name is not that of a companion. */
export function databaseOf(path: string): string | undefined {
  const ending = COMPANION_ENDINGS.find((each) => path.endsWith(each));
  const database = ending && path.slice(0, -ending.length);
  return database && !database.endsWith('/') ? database : undefined;
}

export function companionsOf(database: string): string[] {
  return COMPANION_ENDINGS.map((ending) => database + ending);
}
