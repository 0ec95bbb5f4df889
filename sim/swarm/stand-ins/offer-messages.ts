import { encodeMessage as encodeWhole, type Message } from '../../../src/peer/sending/offer-messages.ts';
import type { Machine } from '../world/machine.ts';
import { currentProcess } from '../world/process.ts';

export * from '../../../src/peer/sending/offer-messages.ts';

/** Their reports do not say where a content was saved, like those of releases up to 0.4.0. */
export const olderMachines = new WeakSet<Machine>();

export function encodeMessage(message: Message): Uint8Array {
  const isOlder = message.kind === 'report' && olderMachines.has(currentProcess().machine);
  return encodeWhole(isOlder ? { ...message, savedAs: undefined } : message);
}
