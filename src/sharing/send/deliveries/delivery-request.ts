// Refuses a delivery that cannot do what its options promise.

import type { PeerContent } from '../../../peer/content/peer-content.ts';
import type { OfferOptions } from '../../base/peer-control.ts';
import { PeerError } from '../../base/peer-error.ts';
import type { DeliveryMode } from '../delivery-mode.ts';

/** @throws {PeerError} BAD_REQUEST */
export function modeFrom(options: OfferOptions): DeliveryMode {
  const modes = { follow: 'follow', update: 'update', keepEdits: 'keep-edits' } as const;
  const given = (Object.keys(modes) as (keyof typeof modes)[]).filter((name) => options[name]);
  if (given.length > 1) {
    throw new PeerError('BAD_REQUEST', `${given.join(' and ')} exclude each other; give only one`);
  }
  return given.length === 0 ? 'plain' : modes[given[0]];
}

/** @throws {PeerError} NOT_COMPLETE, PRIVATE, BAD_REQUEST */
export function requireDeliverable(content: PeerContent, mode: DeliveryMode): void {
  const { download, isPrivate, sent, sharedPath, version } = content;
  if (!download?.have.isFull) throw new PeerError('NOT_COMPLETE', 'only a complete content can be sent');
  if (isPrivate && !sent) throw new PeerError('PRIVATE', 'peers of a private torrent meet only at its trackers');
  if (mode === 'plain' || sent) return;
  if (sharedPath === undefined || !version) {
    throw new PeerError('BAD_REQUEST', 'only the publisher can update a content, and this peer has not signed it');
  }
}
