import { realpathSync } from 'node:fs';
import { loadNative } from '../../../net/platform.ts';
import { answerCalls } from '../../../runtime/answer-calls.ts';
import { fileError } from '../../disk/disk-errors.ts';
import { isMountPoint, mountAround, unmountedError } from '../../disk/mount-points.ts';
import { type Place, pathOfPlace } from '../../disk/work-folders/place.ts';
import { VersionFolders } from '../../disk/work-folders/version-folders.ts';
import { requireRenamable } from '../../disk/work-folders/work-disks.ts';
import { type Dropped, LockedPlace } from './locked-place.ts';
import type { UpdateCalls } from './staged-update.ts';

// The thread that stages new versions and switches them in. It starts with the first update.

export interface StageCalls {
  require(place: Place, isAtomic: boolean, mounts: readonly string[]): void;
  /** @returns the mount point around the place, if any */
  lock(place: Place): string[];
  /** Calls a method of a locked place. */
  at(place: Place, name: keyof LockedPlace, values: readonly unknown[]): unknown;
  unlock(place: Place, drops: Dropped): boolean;
}

const calls: UpdateCalls = (await loadNative(() => import('../../disk/linux-file-calls.ts'))) ?? {};
const locked = new Map<string, LockedPlace>();

/** Turns a function into a call. Errors of the system get what they mean for the user; the others have their messages already. */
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

function lockedAt(place: Place): LockedPlace {
  const there = locked.get(pathOfPlace(place));
  if (!there) throw Object.assign(new Error(`the update of ${pathOfPlace(place)} has ended`), { code: 'NOT_OPEN' });
  return there;
}

answerCalls<StageCalls>({
  require: explained((place, isAtomic: boolean, mounts: readonly string[]) => {
    for (const mount of mounts) if (!isMountPoint(mount)) throw unmountedError(mount, pathOfPlace(place));
    const versions = new VersionFolders(place);
    if (isAtomic || versions.shown !== undefined) versions.requirePossible();
    else requireRenamable(place);
  }),
  lock: explained((place) => {
    const mounts = mountAround(realpathSync(place.folder));
    locked.set(pathOfPlace(place), new LockedPlace(place, calls));
    return mounts;
  }),
  at: explained((place, name: keyof LockedPlace, values: readonly unknown[]) => {
    const there = lockedAt(place);
    return Reflect.apply(there[name], there, values);
  }),
  unlock: explained((place, drops: Dropped) =>
    lockedAt(place)
      .unlock(drops)
      .finally(() => locked.delete(pathOfPlace(place))),
  ),
});
