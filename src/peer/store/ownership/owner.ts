// Decides whose a file is. Downloads, updates and removal all ask here, and only gather the facts.
//
// An update replaces any file that has the published bytes, because it keeps what it replaces. But a file that the user
// added before a version brought it stays the user's. Hidden files are written only to a folder that this peer created,
// that was empty, or that is a copy of the content.

import { isNumber } from '../../disk/file-identity.ts';
import { isGivenBack, type MadeRecord } from '../base/made-record.ts';

/**
 * - `peer`: this peer created it, and it has no byte of the user. It may be changed and deleted.
 * - `copy`: another file with the published bytes: a copy that was there first, or one from a backup. An update may replace it.
 * - `edited`: it is not known to have only the published bytes.
 * - `user`: the user had added it before a version brought the same bytes.
 */
export type Owner = 'peer' | 'copy' | 'edited' | 'user';

/** What is known of the file at a path of the content. */
export interface FileFacts {
  /** It must be `recognized`. */
  readonly record: MadeRecord | undefined;
  readonly identity: string;
  /** Whether the content's file has no bytes. */
  readonly isEmpty: boolean;
  /** Whether it has a length that this peer may have given it. */
  readonly hasLength: boolean;
  /** Whether no other program is known to have changed it. */
  readonly isUntouched: boolean;
  /** May read the file. */
  readonly hasOnlyPublishedBytes: () => boolean;
}

export function ownerOf(file: FileFacts): Owner {
  const record = file.record?.origin === 'found' ? undefined : file.record;
  if (!file.hasLength) return 'edited';
  const isRecorded = record !== undefined && isRecordedFile(record, file.identity, file.isEmpty);
  if (isRecorded && record.origin === 'made' && file.isUntouched) return 'peer';
  if (!file.hasOnlyPublishedBytes()) return 'edited';
  if (!record) return isGivenBack(file.record) ? 'user' : 'copy';
  return isRecorded || record.isUnproven ? 'peer' : 'copy';
}

/**
 * - `peer`: this peer created it.
 * - `lent`: the user's, but it was empty when the download began, as a new volume is. Its entries are treated as in a new folder.
 * - `copied`: the user's, but it had only files of the content then. So it may get hidden files.
 */
export type FolderOwner = 'peer' | 'lent' | 'copied' | 'user';

/** Judges the content's folder. If its number cannot tell, a file in it that this peer created does. */
export function ownerOfFolder(
  record: MadeRecord | undefined,
  identity: string,
  hasPeersFile: () => boolean,
): FolderOwner {
  if (!record) return 'user';
  // The process was killed, or the disk was full, while it created the folder.
  if (record.identity === '') return 'peer';
  const isSame = isNumber(record.identity) || isNumber(identity) ? hasPeersFile() : record.identity === identity;
  if (!isSame) return 'user';
  return record.origin !== 'found' ? 'peer' : record.isUnproven ? 'copied' : 'lent';
}

/** Returns the record for which `ownerOfFolder` gives this answer. */
export function folderRecord(owner: Exclude<FolderOwner, 'user'>, identity: string): MadeRecord {
  return { identity, origin: owner === 'peer' ? 'made' : 'found', isUnproven: owner === 'copied' };
}

/** Returns whether a file is known to be the one in the record. */
export function isRecordedFile(record: MadeRecord, identity: string, isEmpty: boolean): boolean {
  // Nothing is ever written to an empty file, so nothing is lost if it is another one.
  if (isEmpty && (isNumber(record.identity) || isNumber(identity))) return true;
  return !record.isUnproven && record.identity === identity;
}

/**
 * Returns the record of an earlier run as it holds now. The number of a file may have changed since, so its times count instead.
 * @param identity undefined if the file is missing
 * @param isUntouched whether its times are the ones that were last recorded
 */
export function recognized(record: MadeRecord, identity: string | undefined, isUntouched: boolean): MadeRecord {
  const [wasNumber, isNumberNow] = [isNumber(record.identity), isNumber(identity ?? '')];
  if ((!wasNumber && !isNumberNow) || isGivenBack(record)) return record;
  const isUnproven = record.isUnproven || !(isUntouched && wasNumber && isNumberNow);
  if (identity === record.identity && isUnproven === record.isUnproven) return record;
  return { ...record, identity: isNumberNow ? identity! : record.identity, isUnproven };
}

export function isPublishers(owner: Owner): boolean {
  return owner === 'peer' || owner === 'copy';
}
