import { authority } from '../../net/address.ts';
import { CommandError } from '../command-error.ts';
import type { TrackerAddress } from '../options/option-values.ts';
import { warnOfClearText } from './clear-text.ts';
import { mayBeHere } from './local-instance.ts';

/**
 * Checks that a token may go to this instance. Anyone on the network can answer a search, and would receive it.
 * @throws {CommandError} NOT_NAMED
 */
export async function approveRecipient(
  instance: TrackerAddress,
  options: { readonly tracker?: unknown },
): Promise<void> {
  if (options.tracker === undefined && !mayBeHere(instance.host)) {
    const at = authority(instance.host, instance.port);
    throw new CommandError(
      'NOT_NAMED',
      `a token is sent only to an instance that you name; if ${at}, which answered, is yours, add --tracker ${at}`,
    );
  }
  await warnOfClearText(instance);
}
