import { withEnding } from '../../../bittorrent/repaired-paths.ts';

/** Trial folders, the work folders of updates, and unfinished files. */
const OWN_NAME = /^\.swarmkeeper-|^\..+\.swarmkeeper$|\.swarmkeeper-part$/;
/** A work folder in any case, or by the short name that FAT and NTFS give it. */
const LIKE_WORK_FOLDER = /^\.swarmkeeper-|^(?:swarmk|sw[0-9a-f]{4})~\d(?:\.[^.]{1,3})?$/iu;
/** HFS+ and ext4 skip such characters when they compare names. */
const IGNORABLE = /\p{Default_Ignorable_Code_Point}/gu;
const SHORTEST = 'swarmk~1'.length;

/** Returns whether a name is one that peers use for their work among the user's files. It is never shared. */
export function isOwnName(name: string): boolean {
  return OWN_NAME.test(name);
}

/** Returns whether some disk would take this name for that of a work folder, whose journal an update obeys. */
export function isLikeWorkFolder(name: string): boolean {
  // Most names are ruled out by their first character, which spares each version of a large folder milliseconds.
  const mayBe = name.length >= SHORTEST && (name[0] === '.' || name[0] === 's' || name[0] === 'S' || name[0] > '~');
  return mayBe && LIKE_WORK_FOLDER.test(name.replace(IGNORABLE, ''));
}

/** `.swarmkeeper-update` -> `_.swarmkeeper-update`. Other names stay as they are. */
export function unlikeWorkFolder(name: string): string {
  return isLikeWorkFolder(name) ? withEnding(`_${name}`, '') : name;
}
