// Checks each wanted file once, without hashing. Most checks find nothing, and then need no verifying.

import { statSync } from 'node:fs';
import { join } from 'node:path';
import { isSameState } from '../../disk/file-layer.ts';
import { codeOf } from '../../disk/system-errors.ts';
import { unlessFileError } from '../base/unless-file-error.ts';
import type { FileSurvey } from '../messages/storage-messages.ts';
import type { StoreParts } from './piece-writer.ts';

/**
 * Compares the wanted files with the states in which they were verified. It changes nothing.
 * @param folder the download folder
 * @throws an error that names only the relative path, because another machine's user may read it
 */
export function surveyWanted({ info, files, rows, verified, isWanted }: StoreParts, folder: string): FileSurvey {
  const missing: number[] = [];
  const longer: number[] = [];
  let needsVerifying = rows.hasSuspects;
  for (let index = 0; index < info.files.length; index++) {
    if (!info.files.isStored(index) || !isWanted(index)) continue;
    const length = info.files.lengthOf(index);
    const found = unlessFileError(() => ({ state: files.stat(info.files.pathOf(index)) }));
    const bytes = found ? found.state?.bytes : lengthAt(folder, info.files.textOf(index));
    if (bytes === undefined) missing.push(index);
    else if (bytes > length) longer.push(index);
    // An empty file has no recorded state.
    needsVerifying ||= !found || (length === 0 ? bytes !== 0 : !isSameState(found.state, verified.stateOf(index)));
  }
  return { missing, longer, needsVerifying };
}

/** For a path that the store refuses, such as a link. */
function lengthAt(folder: string, path: string): number | undefined {
  try {
    return statSync(join(folder, path), { throwIfNoEntry: false })?.size;
  } catch (cause) {
    if (codeOf(cause) === 'ENOTDIR') return undefined;
    throw new Error(`${path} cannot be read there (${codeOf(cause)})`, { cause });
  }
}
