import type { PeerContentView } from '../../../../../src/api/peer/peer-schemas.ts';

type OfferOptions = Partial<Record<'follow' | 'update' | 'keepEdits', true>>;

/** Returns how to offer a content. A delivery keeps its mode when it is offered again. */
export function offerOptions({ following, delivery, sentBy }: PeerContentView): OfferOptions {
  if (following?.role === 'watch') return { follow: true };
  if (delivery?.mode === 'update' || delivery?.mode === 'mirror') return { update: true };
  return sentBy !== undefined || delivery?.mode === 'keep-edits' ? { keepEdits: true } : {};
}
