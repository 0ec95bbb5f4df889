// Describes received items and their hand-ins. Pure, so that it can be tested.

import type { PeerContentView } from '../../../../src/api/peer/peer-schemas.ts';
import type { Look } from '../../components/badge.tsx';
import { formatMinute } from '../../formatting/durations.ts';
import { isFinished, isGone, isReceived } from '../downloads/content-words.ts';

/** The first half of a hand-out's ID stands for the sender's path. */
const PATH_DIGITS = 16;

export function canHandIn(content: PeerContentView): boolean {
  return isReceived(content) && !content.answerTo && isFinished(content) && !isGone(content);
}

/** Returns whether the user has sent a received item back to its sender, and to nobody else. */
export function isHandInOf(received: PeerContentView, { delivery }: PeerContentView): boolean {
  const names = delivery?.toNames ?? delivery?.to ?? [];
  return isReceived(received) && names.length > 0 && names.every((name) => name === received.sentBy);
}

/** @param sent the same path, if the user has sent it. @returns undefined if it is not handed in */
export function handInLook(received: PeerContentView, sent: PeerContentView | undefined): Look | undefined {
  if (!sent?.delivery || !isHandInOf(received, sent)) return undefined;
  const { done, missing, isUnchanged } = sent.delivery;
  if (done === 0) {
    const why = missing[0]?.reason.replaceAll('`', '"') ?? 'looking for the machine';
    return { label: `Not handed in yet. ${received.sentBy}: ${why}`, icon: 'clock', tone: 'warning' };
  }
  if (isUnchanged) {
    return {
      label: 'Handed in, but you have changed nothing. Save your work, and hand in again.',
      icon: 'warning',
      tone: 'warning',
    };
  }
  const when = sent.added === null ? '' : ` as it was at ${formatMinute(sent.added)}`;
  return { label: `Handed in${when}`, icon: 'check', tone: 'ok' };
}

/** Leaves out the copies of earlier classes. @returns the newest first */
export function presentItems(received: readonly PeerContentView[]): PeerContentView[] {
  const newestFirst = received.toSorted((a, b) => (b.added ?? 0) - (a.added ?? 0));
  const byPath = Map.groupBy(newestFirst, ({ handOut, sentBy, sha1 }) =>
    handOut ? `${handOut.slice(0, PATH_DIGITS)} ${sentBy}` : sha1,
  );
  return Array.from(byPath.values(), ([newest]) => newest);
}
