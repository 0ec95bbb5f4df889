import { readFileSync } from 'node:fs';
import type { z } from 'zod';
import { replaceFileSync } from '../../../runtime/replace-file.ts';
import type { StandIn } from '../work-folders/compat/unfinished-switch.ts';
import type { Marks } from '../work-folders/hidden-tree.ts';
import type { Change } from './change.ts';
import { UpdateError } from './update-error.ts';

// The two files in a work folder that a later run depends on. Both are JSON.

/** Format 1 is that of release 0.3.0, which knows only one disk. */
const FORMAT = 2;

/** What `peer.db` needs to know of a version. Bytes are in base64. */
export interface StoredVersion {
  readonly sha1: string;
  readonly metainfo: string;
  readonly manifest?: string | undefined;
  /** The publisher's signed version, as `encodeVersion` returns it. */
  readonly version?: string | undefined;
  readonly renamed: readonly (readonly [place: number, path: readonly string[]])[];
  readonly unwanted: string;
  /** Whether this peer created the content's folder. */
  readonly isOwnFolder: boolean;
  /** See `FolderOwner`. */
  readonly isLent?: boolean | undefined;
  readonly isCopied?: boolean | undefined;
}

/** The version that the last update replaced. */
export interface PreviousVersion extends StoredVersion {
  /** The files and links that were taken out. */
  readonly retired: Marks;
  /** The files that were renamed, and so are still in the live folder. */
  readonly moved?: readonly (readonly [path: string, now: string])[] | undefined;
  /** The path of the folder that has the retired ones, unless the work folders do. It stands for the content's own. */
  readonly at?: string | undefined;
  /** The paths of files that the user had edited or deleted, and that the update replaced. */
  readonly lacking: readonly string[];
}

export interface NextVersion extends StoredVersion {
  /** The mark of each file in the state in which it was verified, by file index; null if it is not there. */
  readonly marks: readonly (string | null)[];
  /** Indexes of the files that have the right bytes, but that this peer did not write. */
  readonly foreign: readonly number[];
  /** Those of `foreign` that the user had added. */
  readonly added?: readonly number[] | undefined;
  /** Indexes of the unwanted files of which only a part is there, under a temporary name. */
  readonly partial: readonly number[];
  /** The pieces that are in these files, as a bit field. */
  readonly have: string;
}

export interface Journal {
  /** The sha1 of the version that is replaced. */
  readonly from: string;
  readonly next: NextVersion;
  readonly change: Change;
  /** True if the version stays the same, and is only repaired. The previous version then stays too. */
  readonly isRepair: boolean;
  /** The path of a visible folder for the retired files. */
  readonly keptIn?: string | undefined;
  /** With `--atomic`: the number of the version folder that the link must lead to. `change` is empty then. */
  readonly shown?: number | undefined;
  readonly standIn?: StandIn | undefined;
}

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

/** @throws {UpdateError} BAD_WORK_FOLDER */
export function parseRecord<Record>(path: string, text: string, schema: z.ZodType<Record>): Record {
  let isNewer = false;
  try {
    const parsed = JSON.parse(text);
    isNewer = parsed.format > FORMAT;
    if (![1, FORMAT].includes(parsed.format)) throw new Error(`it has the format ${parsed.format}`);
    return schema.parse(parsed);
  } catch (cause) {
    const problem = isNewer
      ? 'was written by a later release; use that release'
      : 'is damaged; look for files of yours in the hidden folder that contains it, then move that folder away';
    throw new UpdateError('BAD_WORK_FOLDER', `${path} ${problem}`, { cause });
  }
}
