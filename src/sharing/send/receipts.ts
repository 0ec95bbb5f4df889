// What the offers of a private content have said about hand-outs. Its entry stores that, so that a later hand-in can
// name its hand-out, and so that the answers of an earlier class stay.

import type { PeerContent } from '../../peer/content/peer-content.ts';
import type { Entry } from '../entries/entry.ts';
import type { Receipt } from '../entries/entry-record.ts';
import type { Arrival } from './content-access.ts';
import type { SendingPeer } from './sending-peer.ts';

/** The same bytes may answer several hand-outs of one path. */
const MAX_ANSWERED = 20;

/** Call this only if the arrival comes from the content's own sender. @throws {StoreError} */
export async function noteReceipt(peer: SendingPeer, content: PeerContent, arrival: Arrival): Promise<void> {
  const entry = peer.paths.entries.of(content);
  if (!entry || !arrival.receipt) return;
  const { sha1 } = content;
  const { [sha1]: before, ...others } = entry.saved?.receipts ?? {};
  const { answer } = arrival;
  const earlier = before?.answerTo?.filter(({ handOut }) => handOut !== answer?.handOut) ?? [];
  const answerTo = [...earlier, ...(answer ? [answer] : [])].slice(-MAX_ANSWERED);
  const receipt: Receipt = { ...arrival.receipt, ...(answerTo.length > 0 && { answerTo }) };
  const listed = Object.entries(others).filter(([each]) => entry.sha1s.includes(each));
  const saved = entry.save({ receipts: { ...Object.fromEntries(listed), [sha1]: receipt } }, answer !== undefined);
  peer.contents.tell(sha1);
  await saved;
}

/** Such an answer is final: on a shared account, whoever sends that path now is another pupil. */
export function isAnswerOfEarlierClass({ keys }: SendingPeer, entry: Entry | undefined, sha1: string): boolean {
  const answered = entry?.saved?.receipts?.[sha1]?.answerTo ?? [];
  return answered.some(({ handOut }) => keys?.handOuts.hasLaterClass(handOut));
}
