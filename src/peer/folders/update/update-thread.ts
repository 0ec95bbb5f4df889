import { loadNative } from '../../../net/platform.ts';
import { answerCalls } from '../../../runtime/answer-calls.ts';
import { fileError } from '../../store/disk-errors.ts';
import { LockedPlace } from './locked-place.ts';
import { type Place, pathOfPlace } from './place.ts';
import type { UpdateCalls } from './stage/staged-update.ts';
import { waitForReaders } from './switch/readers.ts';
import type { UpdateThreadCalls } from './update-messages.ts';

// The thread that stages new versions and switches them in. It starts with the first update.

const calls: UpdateCalls = { ...(await loadNative(() => import('../../store/linux-file-calls.ts'))), waitForReaders };
const locked = new Map<string, LockedPlace>();

/** Says what an error of the system means for the user. The others have their messages already. */
function explained(place: Place, error: unknown): unknown {
  const { code, path } = error as NodeJS.ErrnoException;
  return /^E[A-Z]+$/.test(code ?? '') ? fileError(path ?? pathOfPlace(place), error) : error;
}

/** Turns a method of a locked place into a call. */
function at<Values extends unknown[], Result>(act: (locked: LockedPlace, ...values: Values) => Result) {
  return async (place: Place, ...values: Values): Promise<Awaited<Result>> => {
    try {
      const there = locked.get(pathOfPlace(place));
      if (!there) throw Object.assign(new Error(`the update of ${pathOfPlace(place)} has ended`), { code: 'NOT_OPEN' });
      return await act(there, ...values);
    } catch (error) {
      throw explained(place, error);
    }
  };
}

const unlock = at((place, drops: Parameters<LockedPlace['unlock']>[0]) => place.unlock(drops));

answerCalls<UpdateThreadCalls>({
  lock(place) {
    try {
      locked.set(pathOfPlace(place), new LockedPlace(place, calls));
    } catch (error) {
      throw explained(place, error);
    }
  },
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
