// Describes received items and their hand-ins. Pure, so that it can be tested.

import type { PeerContentView } from '../../../../../src/api/peer/peer-schemas.ts';
import { lacksInWords } from '../../../../../src/peer/base/lacks.ts';
import type { Look } from '../../../components/badge.tsx';
import { formatMinute } from '../../../formatting/durations.ts';
import { isFinished, isGone, isReceived } from '../../downloads/content-words.ts';

/** The first half of a hand-out's ID stands for the sender's path. */
const PATH_DIGITS = 16;

export function canHandIn(content: PeerContentView): boolean {
  return isReceived(content) && !content.answerTo && isFinished(content) && !isGone(content);
}

/** Returns whether a content is the item itself or an answer to it, and goes only to the item's sender. */
export function isHandInOf(received: PeerContentView, { id, isShared, delivery }: PeerContentView): boolean {
  if (!isReceived(received) || !isShared || !delivery) return false;
  const isAnswer = id === received.id || (delivery.answerTo !== undefined && delivery.answerTo === received.handOut);
  return isAnswer && goesOnlyToSenders(delivery, [received]);
}

/** Until a sender answers, a delivery to it shows only its address. */
export function goesOnlyToSenders(
  delivery: PeerContentView['delivery'],
  received: readonly PeerContentView[],
): boolean {
  const isSender = (name: string) =>
    received.some(({ sentBy, replyTo }) => name === sentBy || replyTo?.startsWith(`${name}@`));
  return (delivery?.toNames ?? delivery?.to ?? []).every(isSender);
}

/** @param sent a hand-in of the item */
export function handInLook(received: PeerContentView, sent: PeerContentView): Look {
  const { state, done, missing, isUnchanged } = sent.delivery!;
  const what = sent.id === received.id ? '' : ` ${sent.name}`;
  if (state === 'incomplete') {
    const lack = lacksInWords(sent.lacks) ?? `is incomplete at ${received.sentBy}: ${missing[0].reason}`;
    const label = `Handed in${what}, but it ${lack}. Repair or remove that, and hand in again.`;
    return { label, icon: 'warning', tone: 'warning' };
  }
  if (done === 0) {
    const why = missing[0]?.reason.replaceAll('`', '"') ?? 'looking for the machine';
    return { label: `Not yet handed in${what}. ${received.sentBy}: ${why}`, icon: 'clock', tone: 'warning' };
  }
  if (isUnchanged) {
    const label = `Handed in${what}, but you have changed nothing. Save your work and hand in again. If it is in another file, press “Hand in other files”.`;
    return { label, icon: 'warning', tone: 'warning' };
  }
  const when = sent.added === null ? '' : ` as it was at ${formatMinute(sent.added)}`;
  return { label: `Handed in${what}${when}`, icon: 'check', tone: 'ok' };
}

/** Leaves out the copies of earlier classes. @returns the newest first */
export function presentItems(received: readonly PeerContentView[]): PeerContentView[] {
  const newestFirst = received.toSorted((a, b) => (b.added ?? 0) - (a.added ?? 0));
  const byPath = Map.groupBy(newestFirst, ({ handOut, sentBy, sha1 }) =>
    handOut ? `${handOut.slice(0, PATH_DIGITS)} ${sentBy}` : sha1,
  );
  return Array.from(byPath.values(), ([newest]) => newest);
}
