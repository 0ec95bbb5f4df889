// What the offers of a private content have said about hand-outs. Its entry stores that, so that a later hand-in can
// name its hand-out, and so that an answer replaces only an earlier draft of itself.

import type { PeerContent } from '../content/peer-content.ts';
import type { Receipt } from '../paths/entry-record.ts';
import type { Arrival } from './offer-route.ts';
import type { SendingPeer } from './sending-peer.ts';

/** The same bytes may answer several hand-outs of one path. */
const MAX_ANSWERED = 20;

/** Call this only if the arrival comes from the content's own sender. @throws {StoreError} */
export async function noteReceipt(peer: SendingPeer, content: PeerContent, arrival: Arrival): Promise<void> {
  const entry = peer.paths.entries.of(content);
  if (!entry || !arrival.receipt) return;
  const { sha1 } = content;
  const { [sha1]: before, ...others } = entry.saved?.receipts ?? {};
  const answer = arrival.answer?.said;
  const earlier = before?.answerTo?.filter(({ handOut }) => handOut !== answer?.handOut) ?? [];
  const answerTo = [...earlier, ...(answer ? [answer] : [])].slice(-MAX_ANSWERED);
  const receipt: Receipt = { ...arrival.receipt, ...(answerTo.length > 0 && { answerTo }) };
  const listed = Object.entries(others).filter(([each]) => entry.sha1s.includes(each));
  const saved = entry.save({ receipts: { ...Object.fromEntries(listed), [sha1]: receipt } }, answer !== undefined);
  peer.contents.tell(sha1);
  await saved;
}

/**
 * Returns whether an offer may replace a content, as far as hand-outs are concerned. The answers of an earlier class are
 * final: on a shared account, whoever sends them now is another pupil.
 */
export function isDraftOf({ answer, handedOutAt = 0 }: Arrival, content: PeerContent, { paths }: SendingPeer): boolean {
  const answered = paths.entries.of(content)?.saved?.receipts?.[content.sha1]?.answerTo ?? [];
  if (!answer) return answered.length === 0 && (content.addedMs ?? handedOutAt) >= handedOutAt;
  return answer.isPresent && answered.length === 1 && answered[0].handOut === answer.said.handOut;
}
