import { realpathSync } from 'node:fs';
import { loadNative } from '../../../net/platform.ts';
import { fileError } from '../../../peer/disk/disk-errors.ts';
import { isMountPoint, mountAround, unmountedError } from '../../../peer/disk/mount-points.ts';
import { type Place, pathOfPlace } from '../../../peer/disk/place.ts';
import { CodedError } from '../../../runtime/coded-error.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { VersionFolders } from '../work-folders/version-folders.ts';
import { requireRenamable } from '../work-folders/work-disks.ts';
import { type Dropped, LockedPlace } from './locked-place.ts';
import type { UpdateCalls } from './staged-update.ts';

// What a thread of the pool does to stage new versions and switch them in.

/**
 * Turns a function into a call. Errors of the system get what they mean for the user; the others have their messages
 * already.
 */
function explained<Values extends unknown[], Result>(act: (place: Place, ...values: Values) => Result) {
  return async (place: Place, ...values: Values): Promise<Awaited<Result>> => {
    try {
      return await act(place, ...values);
    } catch (error) {
      const { code, path } = error as NodeJS.ErrnoException;
      throw /^E[A-Z]+$/.test(code ?? '') ? fileError(path ?? pathOfPlace(place), error) : error;
    }
  };
}

export type StageCalls = Awaited<ReturnType<typeof stageCalls>>;

export async function stageCalls(scope: Scope) {
  const calls: UpdateCalls = (await loadNative(() => import('../../../peer/disk/linux-file-calls.ts'))) ?? {};
  const locked = new Map<string, LockedPlace>();
  scope.defer(() => {
    for (const place of locked.values()) place.abandon();
  });

  function lockedAt(place: Place): LockedPlace {
    const there = locked.get(pathOfPlace(place));
    if (!there) throw new CodedError('NOT_OPEN', `the update of ${pathOfPlace(place)} has ended`);
    return there;
  }

  return {
    require: explained((place, isAtomic: boolean, mounts: readonly string[]) => {
      for (const mount of mounts) if (!isMountPoint(mount)) throw unmountedError(mount, pathOfPlace(place));
      const versions = new VersionFolders(place);
      if (isAtomic || versions.shown !== undefined) versions.requirePossible();
      else requireRenamable(place);
    }),
    /** @returns the mount point around the place, if any */
    lock: explained((place) => {
      const mounts = mountAround(realpathSync(place.folder));
      locked.set(pathOfPlace(place), new LockedPlace(place, calls, scope));
      return mounts;
    }),
    /** Calls a method of a locked place. */
    at: explained((place, name: keyof LockedPlace, values: readonly unknown[]): unknown => {
      const there = lockedAt(place);
      return Reflect.apply(there[name], there, values);
    }),
    unlock: explained((place, drops: Dropped) =>
      lockedAt(place)
        .unlock(drops)
        .finally(() => locked.delete(pathOfPlace(place))),
    ),
  };
}
