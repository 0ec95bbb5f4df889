// Orders the list of downloads. Pure, so that it can be tested.

import type { PeerContentView } from '../../../../src/api/peer/peer-schemas.ts';
import { progressOf, senderOf } from './content-words.ts';

export type Order = 'newest' | 'name' | 'sender' | 'largest' | 'progress' | 'fastest';

export const ORDERS: readonly { readonly value: Order; readonly label: string }[] = [
  { value: 'newest', label: 'Newest first' },
  { value: 'name', label: 'Name' },
  { value: 'sender', label: 'Sender' },
  { value: 'largest', label: 'Largest first' },
  { value: 'progress', label: 'Most complete first' },
  { value: 'fastest', label: 'Fastest first' },
];

const NAMES = new Intl.Collator(undefined, { numeric: true, sensitivity: 'base' });

/** Compares two contents. Equal ones keep their order. */
export function compareBy(order: Order): (a: PeerContentView, b: PeerContentView) => number {
  switch (order) {
    case 'newest':
      return (a, b) => (b.added ?? 0) - (a.added ?? 0);
    case 'name':
      return (a, b) => NAMES.compare(a.name ?? a.sha1, b.name ?? b.sha1);
    case 'sender':
      return (a, b) => Number(!senderOf(a)) - Number(!senderOf(b)) || NAMES.compare(senderOf(a), senderOf(b));
    case 'largest':
      return (a, b) => (b.size ?? 0) - (a.size ?? 0);
    case 'progress':
      return (a, b) => (progressOf(b) ?? 0) - (progressOf(a) ?? 0);
    case 'fastest':
      return (a, b) => b.downSpeed + b.upSpeed - (a.downSpeed + a.upSpeed);
  }
}
