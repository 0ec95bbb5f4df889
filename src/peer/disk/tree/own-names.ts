import { withEnding } from '../../../bittorrent/repaired-paths.ts';

/** Trial folders, the work folders of updates, and unfinished files. */
const OWN_NAME = /^\.swarmkeeper-|^\..+\.swarmkeeper$|\.swarmkeeper-part$/;
/** A work folder in any case, or by the short name that FAT and NTFS give it. */
const LIKE_WORK_FOLDER = /^\.swarmkeeper-|^(?:swarmk|sw[0-9a-f]{4})~\d(?:\.[^.]{1,3})?$/iu;
/** HFS+ and ext4 skip such characters when they compare names. */
const IGNORABLE = /\p{Default_Ignorable_Code_Point}/gu;
const SHORTEST = 'swarmk~1'.length;
const FIRST_LETTERS = Buffer.from('.sS');
const TILDE = 0x7e;

/** Returns whether a name is one that peers use for their work among the user's files. It is never shared. */
export function isOwnName(name: string): boolean {
  return OWN_NAME.test(name);
}

/** Returns whether some disk would take this name for that of a work folder, whose journal an update obeys. */
export function isLikeWorkFolder(name: string): boolean {
  return LIKE_WORK_FOLDER.test(name.replace(IGNORABLE, ''));
}

/** Rules out most names by their bytes, which spares each version of a large folder milliseconds. */
export function mayBeWorkFolder(bytes: Uint8Array, start: number, end: number): boolean {
  return end - start >= SHORTEST && (FIRST_LETTERS.includes(bytes[start]) || bytes[start] > TILDE);
}

/** `.swarmkeeper-update` -> `_.swarmkeeper-update`. Other names stay as they are. */
export function unlikeWorkFolder(name: string): string {
  return isLikeWorkFolder(name) ? withEnding(`_${name}`, '') : name;
}
