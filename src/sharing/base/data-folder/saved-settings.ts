// The user's key for sending. The commands and the running peer read the same file, and so do machines that share a
// home folder.

import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { deriveKey, formatMemberKey, type MemberKey, parseMemberKey } from '../../../cluster/transport/member-key.ts';
import { makeFolder } from '../../../runtime/files/make-folder.ts';
import { PRIVATE_FOLDER } from '../../../runtime/files/private-files.ts';
import { removeFile } from '../../../runtime/files/remove-file.ts';
import { replaceFileSync } from '../../../runtime/files/replace-file.ts';
import { PeerError } from '../peer-error.ts';
import { settingsFolder } from './peer-folder.ts';

/** The saved key is an ordinary key file, in which this is a comment. */
const HEADING = '# Key for sending, format 1. `swarmkeeper key` changes it.\n';
/** Enough for people to tell keys apart. */
const SHOWN_DIGITS = 8;

/**
 * @param data as `--data`
 * @throws {PeerError} BAD_KEY, because going without it would send to machines that the user does not trust
 */
export function savedKey(data: string | undefined): MemberKey | null {
  const file = savedKeyFile(data);
  try {
    return existsSync(file) ? parseMemberKey(readFileSync(file, 'utf8')) : null;
  } catch (cause) {
    const advice = 'save it again with `swarmkeeper key FILE`, or run `swarmkeeper key --forget`';
    throw new PeerError('BAD_KEY', `your saved key ${file} is damaged or unreadable; ${advice}`, { cause });
  }
}

/** @param key null forgets the saved one @throws the system's error */
export function saveKey(data: string | undefined, key: MemberKey | null): void {
  if (key === null) {
    removeFile(savedKeyFile(data));
    return;
  }
  makeFolder(settingsFolder(data), PRIVATE_FOLDER);
  replaceFileSync(savedKeyFile(data), HEADING + formatMemberKey(key), { hasOtherWriters: true });
}

/**
 * `--data` may name a folder with files of the user, or with downloads. None of those may pass for the key, or be
 * replaced by it.
 */
export function savedKeyFile(data: string | undefined): string {
  return join(settingsFolder(data), 'sending.key');
}

/** Identifies a key without revealing it. */
export function fingerprintOf(key: MemberKey): string {
  return deriveKey(key, '', 'fingerprint').toString('hex');
}

export function shortFingerprint(fingerprint: string): string {
  return fingerprint.slice(0, SHOWN_DIGITS);
}
