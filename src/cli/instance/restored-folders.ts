// The folders that `restore` creates beside older data. The next `up --lan` starts the newest one, unless it is told another folder.

import { existsSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import type { Launch } from '../../api/launch-schemas.ts';
import { commandInFolder, isAdvisedName } from '../../api/warnings/launch-commands.ts';
import { plainText } from '../../api/warnings/phrase.ts';
import { PROFILES_FILE } from '../../cluster/engine/profile-file.ts';
import { PRIVATE_FILE } from '../../runtime/files/private-files.ts';
import { syncFolder } from '../../runtime/files/sync-to-disk.ts';
import { hasInstances, lastWritten } from './instance-folders.ts';
import { withChildren } from './launch/past-launches.ts';

/** An empty file. Its time is that of the restore. */
const NEXT_MARK = 'starts-next';
/** If the old data is still written this long after a restore, that was a trial. It must not replace the cluster at the next reboot. */
export const TRIAL_MS = 3_600_000;

/** Makes the next `up --lan` start this folder. Returns false if `up` does not look there. */
export function markToStart(folder: string): boolean {
  if (!isUnusedRestore(folder)) return false;
  writeFileSync(join(folder, NEXT_MARK), '', { mode: PRIVATE_FILE });
  syncFolder(folder);
  return true;
}

/** Returns the folder in `home` that was marked last, unless it was a trial; undefined if there is none. */
export function restoreToStart(home: string): string | undefined {
  const markedAt = (folder: string) => statSync(join(folder, NEXT_MARK)).mtimeMs;
  const usedAt = Math.max(
    ...withChildren(home)
      .filter((folder) => !isUnusedRestore(folder))
      .map(lastWritten),
  );
  return markedIn(home)
    .filter((folder) => isUnusedRestore(folder) && usedAt < markedAt(folder) + TRIAL_MS)
    .sort((a, b) => markedAt(b) - markedAt(a))
    .at(0);
}

/** Call this once `up` runs. Its folder is now the operator's latest choice. */
export function removeMarks({ up }: Launch): void {
  if (!up?.isLan) return;
  const folders = [up.folder, dirname(up.folder)].flatMap(markedIn);
  for (const folder of folders) rmSync(join(folder, NEXT_MARK), { force: true });
}

/** Returns a warning for each backup that was restored beside this data, but never started. */
export function aboutUnusedRestores(launch: Launch): string[] {
  const { up } = launch;
  if (!up?.home || isUnusedRestore(up.folder)) return [];
  return withChildren(up.home)
    .filter(isUnusedRestore)
    .map((folder) => {
      const start = plainText(commandInFolder(launch, folder));
      return `this is not the restored backup in ${folder}, which has never been started. To use it, stop the cluster and run ${start}. If you do not need it, delete that folder`;
    });
}

/** Returns the launch without what a restored cluster cannot use. */
export function forRestoredData(launch: Launch): Launch {
  // A restored cluster keeps its own log.
  const options = launch.options.filter(([flag]) => flag !== '--engine' && !flag.startsWith('--etcd'));
  const { up } = launch;
  // The key that `up` made may have been moved away with the old folder. It then makes a new one.
  const isKeyGone = up?.keyFile && !existsSync(up.keyFile);
  return { ...launch, options, up: isKeyGone ? { ...up, keyFile: null } : up };
}

function markedIn(home: string): string[] {
  return withChildren(home).filter((folder) => hasRestoredName(folder) && existsSync(join(folder, NEXT_MARK)));
}

/** An instance writes the profiles as soon as it runs in a cluster. */
function isUnusedRestore(folder: string): boolean {
  return hasRestoredName(folder) && hasInstances(folder) && !existsSync(join(folder, PROFILES_FILE));
}

function hasRestoredName(folder: string): boolean {
  const name = basename(folder);
  return isAdvisedName(name) && name.startsWith('restored');
}
