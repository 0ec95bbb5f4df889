// The hash records of releases 0.4.0 to 0.6.0.

import { readFile, rm } from 'node:fs/promises';
import { replaceFile } from '../../../../runtime/files/replace-file.ts';
import { parsedState } from '../../../disk/stored-state.ts';
import { arrangedFiles, FoundFilesBuilder } from '../../../disk/tree/found-files.ts';
import { checkedValue, ENDING, encodeRecord } from '../hash-record.ts';
import type { Hashed } from '../torrent-plan.ts';

export const FORMER_ENDING = '.v3';

interface FormerRecord extends Omit<Hashed, 'files'> {
  /** Each is a JSON list of `FormerRow`. */
  readonly batches: readonly string[];
  /** See `Arrangement`. Release 0.4.0 has no names. */
  readonly order: Int32Array;
  readonly padNames?: readonly string[];
}

type FormerRow = [
  path: string[],
  length: number,
  executable: boolean,
  mode: number,
  mtimeUs: number,
  changed: string,
  inode: string,
  isSettled: boolean,
];

/**
 * Replaces the former record of a path, if it has one, by one in today's format.
 * @param file the path of the record without its ending
 * @throws the system's error
 */
export async function migrateRecord(file: string): Promise<void> {
  const record = await readFile(file + FORMER_ENDING)
    .then(checkedValue<FormerRecord>)
    .catch(() => undefined);
  if (record === undefined) return;
  await replaceFile(file + ENDING, encodeRecord(fromFormer(record)), { isSynced: false, hasOtherWriters: true });
  await rm(file + FORMER_ENDING, { force: true });
}

function fromFormer({ batches, order, padNames = [], ...hashed }: FormerRecord): Hashed {
  const builder = new FoundFilesBuilder();
  for (const batch of batches) {
    for (const [path, length, executable, mode, mtimeUs, changed, inode, isSettled] of JSON.parse(
      batch,
    ) as FormerRow[]) {
      const state = parsedState({ bytes: length, changed, inode });
      builder.add({ path, length, executable, mode, mtimeUs, state, isSettled });
    }
  }
  // The format has no name of the folder, and no comparison needs one.
  return { ...hashed, files: arrangedFiles(builder.finish(''), { order, padNames }) };
}
