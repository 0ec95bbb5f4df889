import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PeerContentView } from '../../../../src/api/peer/peer-schemas.ts';
import { compareBy, type Order } from './content-order.ts';

const content = (sha1: string, told: Partial<PeerContentView>) =>
  ({
    sha1,
    name: null,
    added: null,
    size: null,
    bytesDone: 0,
    bytesLeft: null,
    downSpeed: 0,
    upSpeed: 0,
    ...told,
  }) as PeerContentView;

test('orders contents, and puts those with unknown values last', () => {
  const contents = [
    content('unknown', { name: 'zebra' }),
    content('old', { name: 'part 10', sentBy: 'pc-10', added: 1, size: 5, bytesDone: 1, bytesLeft: 4, downSpeed: 3 }),
    content('new', { name: 'Part 2', sentBy: 'pc-9', added: 2, size: 3, bytesDone: 2, bytesLeft: 1, upSpeed: 2 }),
  ];
  const orders: Record<Order, string> = {
    newest: 'new old unknown',
    name: 'new old unknown',
    sender: 'new old unknown',
    largest: 'old new unknown',
    progress: 'new old unknown',
    fastest: 'old new unknown',
  };
  for (const [order, expected] of Object.entries(orders)) {
    assert.equal(
      contents
        .toSorted(compareBy(order as Order))
        .map(({ sha1 }) => sha1)
        .join(' '),
      expected,
      order,
    );
  }
});
