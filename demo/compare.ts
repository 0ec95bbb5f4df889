import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { DatabaseSync } from 'node:sqlite';

const TABLES = ['PEER_INFO', 'CONTENTS', 'SWARM'];
const BUSY_MS = 5_000;
const SHOWN_DIGITS = 16;

/** One of several things that must be equal. */
export interface Copy {
  readonly name: string;
  /** For the user. */
  readonly summary: string;
  readonly sha256: string;
}

export function readFileCopy(name: string, path: string): Copy {
  const bytes = readFileSync(path);
  return { name, summary: `${bytes.length} bytes`, sha256: hash('sha256', bytes) };
}

/** Reads every row and column of the tables in a `tracker.db`. */
export function readDatabaseCopy(name: string, path: string): Copy {
  using database = open(path);
  const rows = TABLES.map((table) => database.prepare(`SELECT * FROM ${table} ORDER BY 1, 2`).all());
  const counts = TABLES.map((table, i) => `${table} ${rows[i].length}`);
  return { name, summary: `rows: ${counts.join(', ')}`, sha256: hash('sha256', JSON.stringify(rows)) };
}

/** Returns whether a `tracker.db` has recorded a finished download of the content. */
export function hasCountedDownload(path: string, sha1: string): boolean {
  using database = open(path);
  return database.prepare('SELECT 1 FROM SWARM WHERE sha1 = ? AND completed > 0').get(sha1) !== undefined;
}

export function formatCopy({ name, summary, sha256 }: Copy): string {
  return `${name.padEnd(10)}  ${sha256.slice(0, SHOWN_DIGITS)}  ${summary}`;
}

/** @throws Error unless all copies are equal */
export function requireEqual(what: string, copies: readonly Copy[]): void {
  const checksums = new Set(copies.map(({ sha256 }) => sha256));
  if (checksums.size !== 1) throw new Error(`${what} differ`);
}

function open(path: string): DatabaseSync {
  return new DatabaseSync(path, { readOnly: true, timeout: BUSY_MS });
}
