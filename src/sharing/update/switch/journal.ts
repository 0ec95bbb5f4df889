import { readFileSync } from 'node:fs';
import type { z } from 'zod';
import { replaceFileSync } from '../../../runtime/files/replace-file.ts';
import { migratedRecord } from '../work-folders/migrations/former-records.ts';
import type * as schemas from './journal-schemas.ts';
import { UpdateError } from './update-error.ts';

// The two files in a work folder that a later run depends on. Both are JSON.

const FORMAT = 3;

type Frozen<Value> = { readonly [Key in keyof Value]: Frozen<Value[Key]> };

export type JournalVersion = Frozen<z.infer<typeof schemas.STORED_VERSION>>;
export type PreviousVersion = Frozen<z.infer<typeof schemas.PREVIOUS_VERSION>>;
export type Journal = Frozen<z.infer<typeof schemas.JOURNAL>>;

/** The name of the file is durable only after a sync of its folder. */
export function writeRecord(path: string, record: Journal | PreviousVersion): void {
  replaceFileSync(path, JSON.stringify({ format: FORMAT, ...record }));
}

/** @throws {UpdateError} BAD_WORK_FOLDER */
export async function readJournal(path: string): Promise<Journal> {
  return parseRecord(path, readFileSync(path, 'utf8'), (await import('./journal-schemas.ts')).JOURNAL);
}

/** @throws {UpdateError} BAD_WORK_FOLDER */
export async function readPrevious(path: string): Promise<PreviousVersion> {
  return parseRecord(path, readFileSync(path, 'utf8'), (await import('./journal-schemas.ts')).PREVIOUS_VERSION);
}

/**
 * Reads only the marks of a previous version. Each update needs them, and loading the schemas would cost more than a
 * small update. They are only compared, so any text is harmless.
 * @throws {UpdateError} BAD_WORK_FOLDER
 */
export function readRetired(path: string): PreviousVersion['retired'] {
  const parse = (record: unknown) =>
    (record as PreviousVersion).retired.map(([at, mark]) => [`${at}`, `${mark}`] as const);
  return parseRecord(path, readFileSync(path, 'utf8'), { parse });
}

/** Replaces the marks in the record of a previous version. @throws {UpdateError} BAD_WORK_FOLDER */
export function writeRetired(path: string, retired: PreviousVersion['retired']): void {
  const parse = (record: unknown) => record as PreviousVersion;
  writeRecord(path, { ...parseRecord(path, readFileSync(path, 'utf8'), { parse }), retired });
}

/** @throws {UpdateError} BAD_WORK_FOLDER */
export function parseRecord<Record>(path: string, text: string, schema: { parse(value: unknown): Record }): Record {
  let isNewer = false;
  try {
    const parsed = migratedRecord(JSON.parse(text));
    isNewer = Number(parsed.format) > FORMAT;
    if (parsed.format !== FORMAT) throw new Error(`it has the format ${parsed.format}`);
    return schema.parse(parsed);
  } catch (cause) {
    const problem = isNewer
      ? 'was written by a later release; use that release'
      : 'is damaged; look for files of yours in the hidden folder that contains it, then move that folder away';
    throw new UpdateError('BAD_WORK_FOLDER', `${path} ${problem}`, { cause });
  }
}
