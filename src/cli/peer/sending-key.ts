// Which key for sending a command uses. Only `key FILE`, `peer --background --key-file FILE` and the pages save one.
// Nothing else may: users and scripts leave out the key in order to be asked.

import { Option } from '@commander-js/extra-typings';
import { KEY_VARIABLE, type MemberKey } from '../../cluster/transport/member-key.ts';
import { savedKey } from '../../sharing/base/data-folder/saved-settings.ts';
import { isTyped } from '../options/configuration.ts';
import { watchedTerminal } from '../terminal/output.ts';
import { dataOfPeer, type WhichPeer } from './running/peer-data.ts';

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
  if (keyOverruledBy(options) === undefined) return savedKey(await dataOfPeer(options));
  const { readMemberKey } = await import('../../cluster/transport/read-member-key.ts');
  return readMemberKey(options.keyFile, process.env) ?? null;
}

/** Returns the option or variable that `sendingKey` prefers to the saved key, if any. */
export function keyOverruledBy({ withoutKey, keyFile }: KeyOptions): string | undefined {
  if (withoutKey) return '--without-key';
  if (keyFile !== undefined) return '--key-file';
  return process.env[KEY_VARIABLE] ? KEY_VARIABLE : undefined;
}

/** Returns the hint for a person who has typed `--key-file`. */
export function keyHints(): string[] {
  const isUseful = isTyped('--key-file') && watchedTerminal() !== undefined;
  return isUseful ? ['After `swarmkeeper key FILE`, your commands no longer need --key-file.'] : [];
}
