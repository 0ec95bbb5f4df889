// Without a key, an offer arrives only after its sender has confirmed the code. Until then, `accept` shows just that code.

import { setTimeout as sleep } from 'node:timers/promises';
import type { ConnectedPeer } from '../../../api/peer/client/connected-peer.ts';
import { shownName } from '../../../runtime/text/visible-text.ts';
import { CommandError } from '../../command-error.ts';
import { printError, printLine } from '../../terminal/output.ts';
import { incomingLine } from './offer-lines.ts';

const POLL_MS = 100;
/** The offer follows the confirmation within this many polls. */
const MAX_OFFER_POLLS = 20;

/** With `--json` they go to stderr, because programs take each line of stdout for an offer. @returns whether there are any */
export async function printIncomingCodes(peer: ConnectedPeer, json: boolean): Promise<boolean> {
  const { incoming } = await peer.codes();
  const print = json ? printError : printLine;
  for (const each of incoming) print(incomingLine(each));
  return incoming.length > 0;
}

/**
 * If the user has typed a code that its sender has yet to confirm, waits for its offer.
 * @throws {CommandError} NOT_CONFIRMED
 */
export async function awaitOfferOf(peer: ConnectedPeer, text: string): Promise<void> {
  const digits = text.replace(/[\s-]/g, '');
  const isTyped = ({ code }: { code?: string | undefined }) => code?.replace(' ', '') === digits;
  const incoming = async () => (await peer.codes()).incoming.find(isTyped);
  const sender = await incoming();
  if (!sender) return;
  const name = shownName(sender.name);
  printError(`Code ${sender.code}: waiting until the user of ${name} confirms it`);
  while (await incoming()) await sleep(POLL_MS);
  for (let poll = 0; poll < MAX_OFFER_POLLS; poll++) {
    if ((await peer.offers()).some(isTyped)) return;
    await sleep(POLL_MS);
  }
  throw new CommandError(
    'NOT_CONFIRMED',
    `no offer has followed: ${name} has rejected the code or stopped, or you have the files already; see \`swarmkeeper list\``,
  );
}
