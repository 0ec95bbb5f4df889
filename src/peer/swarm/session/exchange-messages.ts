import type { DownloadStatus } from '../download-status.ts';

/** See `TurnTaking`. The publisher names it. Its one message has one byte: 1 if the receiver takes turns, or 0. */
export const TURNS = 'sk_turns';
/** See `SupplyReports`. Its one message has one byte: 1 if other peers supply the sender, as at first, or 0. */
export const SUPPLIED = 'sk_supplied';
export const EXCHANGE_NUMBERS = new Map([
  [TURNS, 9],
  [SUPPLIED, 10],
]);

/** Returns which of these extensions to name in a handshake. Those that are missing always apply. */
export function exchangeApplies({ isShared }: DownloadStatus): Record<string, boolean> {
  return { [TURNS]: isShared };
}
