import { realpathSync } from 'node:fs';
import { loadNative } from '../../../net/platform.ts';
import { answerCalls } from '../../../runtime/answer-calls.ts';
import { fileError } from '../../disk/disk-errors.ts';
import { isMountPoint, mountAround, unmountedError } from '../../disk/mount-points.ts';
import { type Place, pathOfPlace } from '../../disk/work-folders/place.ts';
import { VersionFolders } from '../../disk/work-folders/version-folders.ts';
import { requireRenamable } from '../../disk/work-folders/work-disks.ts';
import type { UpdateCalls } from '../../store/stage/staged-update.ts';
import { LockedPlace } from './locked-place.ts';
import type { UpdateThreadCalls } from './update-messages.ts';

// The thread that stages new versions and switches them in. It starts with the first update.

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

/** The same for a method of a locked place. */
function at<Values extends unknown[], Result>(act: (locked: LockedPlace, ...values: Values) => Result) {
  return explained((place, ...values: Values) => {
    const there = locked.get(pathOfPlace(place));
    if (!there) throw Object.assign(new Error(`the update of ${pathOfPlace(place)} has ended`), { code: 'NOT_OPEN' });
    return act(there, ...values);
  });
}

const unlock = at((place, drops: Parameters<LockedPlace['unlock']>[0]) => place.unlock(drops));

answerCalls<UpdateThreadCalls>({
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
  recover: at((place) => place.recover()),
  open: at((place, ...values: Parameters<LockedPlace['open']>) => place.open(...values)),
  check: at((place, pieces: readonly number[]) => pieces.map((piece) => place.check(piece))),
  put: at((place, piece: number, bytes: Uint8Array) => place.put(piece, bytes)),
  read: at((place, offset: number, into: Uint8Array) => place.read(offset, into)),
  choose: at((place, unwanted: Uint8Array) => place.choose(unwanted)),
  saveManifest: at((place, bytes: Uint8Array) => place.saveManifest(bytes)),
  doubtAll: at((place) => place.doubtAll()),
  finish: at((place, version: Uint8Array | undefined) => place.finish(version)),
  previous: at((place) => place.previous()),
  revert: at((place, ...values: Parameters<LockedPlace['revert']>) => place.revert(...values)),
  handedOver: at((place) => place.handedOver()),
  unlock: (place, drops) => unlock(place, drops).finally(() => locked.delete(pathOfPlace(place))),
});
