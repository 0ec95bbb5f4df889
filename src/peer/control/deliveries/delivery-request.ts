// Refuses a delivery that cannot do what its options promise.

import type { PeerContent } from '../../content/peer-content.ts';
import type { DeliveryMode } from '../../sending/delivery-mode.ts';
import type { OfferOptions } from '../peer-control.ts';
import { PeerError } from '../peer-error.ts';

const MODES = { follow: 'follow', update: 'update', mirror: 'mirror', keepEdits: 'keep-edits' } as const;

/** @throws {PeerError} BAD_REQUEST */
export function modeFrom(options: OfferOptions): DeliveryMode {
  const given = (Object.keys(MODES) as (keyof typeof MODES)[]).filter((name) => options[name]);
  if (given.length > 1) throw new PeerError('BAD_REQUEST', `${given.join(' and ')} exclude each other; give only one`);
  return given.length === 0 ? 'plain' : MODES[given[0]];
}

/** @throws {PeerError} NOT_COMPLETE, PRIVATE, BAD_REQUEST */
export function requireDeliverable(content: PeerContent, mode: DeliveryMode): void {
  const { download, isPrivate, sent, sharedPath, version } = content;
  if (!download?.have.isFull) throw new PeerError('NOT_COMPLETE', 'only a complete content can be sent');
  if (isPrivate && !sent) throw new PeerError('PRIVATE', 'peers of a private torrent meet only at its trackers');
  if (mode === 'plain') return;
  if (mode !== 'update') {
    if (!sent) throw new PeerError('BAD_REQUEST', `${mode} is only for what is sent privately; use update`);
    return;
  }
  if (sent) throw new PeerError('BAD_REQUEST', 'update is only for public contents; use mirror or keepEdits');
  if (sharedPath === undefined || !version) {
    throw new PeerError('BAD_REQUEST', 'only the publisher can update a content, and this peer has not signed it');
  }
}
