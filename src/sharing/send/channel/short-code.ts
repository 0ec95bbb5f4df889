// Lets two users see that no machine sits between theirs, as in the numeric comparison of Bluetooth.
//
// A machine in the middle has a TLS connection to each side, and the code depends on the connection. If the code
// depended on nothing else, that machine could try keys until both codes are equal. So the code also depends on a
// random nonce from each side. The sender commits to its nonce before it sees the recipient's, and reveals it
// afterwards. Nobody can steer the code, and each try needs a new connection, which `PAIRINGS` limits.

import { timingSafeEqual } from 'node:crypto';
import type { Channel } from './channel.ts';
import { ChannelError, NONCE_BYTES } from './channel-messages.ts';

const DIGITS = 8;
/** Limits how many codes a stranger can try. The burst is enough for a room full of machines. */
export const PAIRINGS = { burst: 100, perSecond: 0.2 };

/** The sender's side. @returns the code, such as `1234 5678` @throws {ChannelError} */
export async function pairAsSender(channel: Channel): Promise<string> {
  const ours = channel.scope.random.bytes(NONCE_BYTES);
  channel.send({ kind: 'commitment', bytes: channel.proofOf(ours) });
  const { bytes: theirs } = await channel.expect('nonce');
  channel.send({ kind: 'nonce', bytes: ours });
  return codeOf(channel, ours, theirs);
}

/** The recipient's side. @returns the same code if the channel leads directly to the sender @throws {ChannelError} */
export async function pairAsRecipient(channel: Channel): Promise<string> {
  const { bytes: promised } = await channel.expect('commitment');
  const ours = channel.scope.random.bytes(NONCE_BYTES);
  channel.send({ kind: 'nonce', bytes: ours });
  const { bytes: theirs } = await channel.expect('nonce');
  if (!timingSafeEqual(promised, channel.proofOf(theirs))) throw new ChannelError('the sender changed its nonce');
  return codeOf(channel, theirs, ours);
}

function codeOf(channel: Channel, senders: Uint8Array, recipients: Uint8Array): string {
  const bytes = channel.proofOf(Buffer.concat([senders, recipients]));
  const digits = String(bytes.readUIntBE(0, 6) % 10 ** DIGITS).padStart(DIGITS, '0');
  return `${digits.slice(0, DIGITS / 2)} ${digits.slice(DIGITS / 2)}`;
}
