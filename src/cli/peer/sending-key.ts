// The key for sending. All commands find a copy in the data folder, once the user has saved it with `key FILE` or with
// `peer --background --key-file FILE`. Nothing else may save it: users and scripts leave out the key in order to be
// asked.

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { Option } from '@commander-js/extra-typings';
import { deriveKey, formatMemberKey, type MemberKey, readMemberKey } from '../../cluster/transport/member-key.ts';
import { settingsFolder } from '../../peer/control/peer-folder.ts';
import { makeFolder } from '../../runtime/files/make-folder.ts';
import { PRIVATE_FOLDER } from '../../runtime/files/private-files.ts';
import { removeFile } from '../../runtime/files/remove-file.ts';
import { replaceFileSync } from '../../runtime/files/replace-file.ts';
import { CommandError } from '../command-error.ts';
import { isTyped } from '../options/configuration.ts';
import { watchedTerminal } from '../terminal/output.ts';
import { dataOfPeer, type WhichPeer } from './running/peer-data.ts';

/** The copy is an ordinary key file, in which this is a comment. */
const HEADING = '# Key for sending, format 1. `swarmkeeper key` changes it.\n';
/** Enough for people to tell keys apart. */
const SHOWN_DIGITS = 8;

export interface KeyOptions extends WhichPeer {
  readonly keyFile?: string | undefined;
  readonly withoutKey?: boolean | undefined;
}

/** It is not called `--no-key`, because the variable for that option would be SWARMKEEPER_KEY. */
export function withoutKeyOption() {
  return new Option('--without-key', 'Do not use your saved key this time').conflicts('keyFile');
}

/**
 * Returns the key of `--key-file`, or else that of SWARMKEEPER_KEY, or else the saved one.
 * @throws BAD_KEY, BAD_CONFIG
 */
export async function sendingKey(options: KeyOptions): Promise<MemberKey | null> {
  if (options.withoutKey) return null;
  return readMemberKey(options.keyFile, process.env) ?? savedKey(await dataOfPeer(options));
}

/** Returns the hint for a person who has typed `--key-file`. */
export function keyHints(): string[] {
  const isUseful = isTyped('--key-file') && watchedTerminal() !== undefined;
  return isUseful ? ['After `swarmkeeper key FILE`, your commands no longer need --key-file.'] : [];
}

/**
 * @param data as `--data`
 * @throws {CommandError} BAD_KEY, because going without it would send to machines that the user does not trust
 */
export function savedKey(data: string | undefined): MemberKey | null {
  const file = savedKeyFile(data);
  try {
    return existsSync(file) ? readMemberKey(file, {})! : null;
  } catch (cause) {
    const advice = 'save it again with `swarmkeeper key FILE`, or run `swarmkeeper key --forget`';
    throw new CommandError('BAD_KEY', `your saved key ${file} is damaged or unreadable; ${advice}`, { cause });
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
