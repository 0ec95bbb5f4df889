import { existsSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { Launch } from '../../api/launch-schemas.ts';
import { commandInFolder, isAdvisedName } from '../../api/warnings/launch-commands.ts';
import { plainText } from '../../api/warnings/phrase.ts';
import { PROFILES_FILE } from '../../cluster/engine/profile-file.ts';
import { hasInstances } from './instance-folders.ts';
import { withChildren } from './launch/past-launches.ts';

/**
 * Returns a warning for each backup that was restored beside this data, but never started. `up --lan` does not choose it by itself:
 * it may have been a trial, and the cluster would lose its newer changes.
 */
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

/** An instance writes the profiles as soon as it runs in a cluster. */
function isUnusedRestore(folder: string): boolean {
  const name = basename(folder);
  if (!isAdvisedName(name) || !name.startsWith('restored')) return false;
  return hasInstances(folder) && !existsSync(join(folder, PROFILES_FILE));
}
