/**
 * Operations that only feature levels 1 to 4 wrote. A stored log may still have them, and cannot be migrated when it is opened: only the
 * consensus knows which entries are committed. Every replica must apply them with the same result, so nothing here may change.
 *
 * | operation               | until   | fields                                              | effect                                  |
 * |-------------------------|---------|-----------------------------------------------------|-----------------------------------------|
 * | EXPIRE                  | level 4 | those of STOP, cutoff 4                             | removes the peer unless it was seen later |
 * | PRIVATE, LEVEL_3_REPORT | level 3 | those of REPORT up to `until`, then the user's ID   | see db-manager/users/level-3/credit.ts  |
 * | PRIVATE, LEVEL_3_CHANGE | level 3 | those of CHANGE, without the fields of level 4      | that of CHANGE, but see `isOfLevel3`    |
 */

import { NEW_SITE, NEW_USER } from '../user-records.ts';

export const OP_EXPIRE = 4;
export const CUTOFF_BYTES = 4;

export const KIND_LEVEL_3_REPORT = 1;
export const KIND_LEVEL_3_CHANGE = 2;

/** Returns the cutoff of an EXPIRE in seconds of cluster time. @param addressEnd the offset after its address */
export function cutoffAt(view: DataView, addressEnd: number): number {
  return view.getUint32(addressEnd, true);
}

/**
 * Level 3 has no feed of clients, so its operations take no positions there. This must follow from the kind alone: the replicas may
 * have completed their tables at different entries.
 */
export function isOfLevel3(kind: number): boolean {
  return kind === KIND_LEVEL_3_REPORT || kind === KIND_LEVEL_3_CHANGE;
}

interface Level3Change {
  readonly site: object;
  readonly users: readonly object[];
  readonly contents: readonly object[];
}

/** Gives the JSON of a LEVEL_3_CHANGE the fields of a CHANGE. @throws {TypeError} if it has another shape */
export function completeChange(change: Level3Change): object {
  const { deniedClientPrefixes, maxDownloads } = NEW_SITE;
  return {
    ...change,
    site: { ...change.site, deniedClientPrefixes, maxDownloads },
    users: change.users.map((user) => ({ ...user, maxDownloads: NEW_USER.maxDownloads })),
    contents: change.contents.map((content) => ({ ...content, secondHash: null, removalReason: null })),
    totals: [],
  };
}
