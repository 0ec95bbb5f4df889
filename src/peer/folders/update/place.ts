import { hash } from 'node:crypto';
import { join } from 'node:path';
import { withEnding } from '../../../bittorrent/repaired-paths.ts';

/** Where a download is, whichever version it has. */
export interface Place {
  /** The download folder, an absolute path. */
  readonly folder: string;
  /** The name of its file or folder there. */
  readonly savedAs: string;
}

export function pathOfPlace({ folder, savedAs }: Place): string {
  return join(folder, savedAs);
}

/** Returns the folder for staged files, the journal and the previous version. Only on the same disk can files be renamed into place. */
export function workFolderOf({ folder, savedAs }: Place): string {
  const name = `.swarmkeeper-update-${savedAs}`;
  const fits = withEnding(name, '', false) === name;
  return join(folder, fits ? name : withEnding(name, `-${hash('sha1', savedAs)}`, false));
}
