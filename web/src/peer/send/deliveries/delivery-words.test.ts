import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { DeliveryView } from '../../../../../src/api/peer/send/delivery-schemas.ts';
import { deliveryLook, namesOf, needsAttention, outlookText } from './delivery-words.ts';

function delivery(state: DeliveryView['state'], done: number, total: number): DeliveryView {
  return { to: ['lab'], mode: 'keep-edits', state, until: 0, done, total, missing: [], remarks: [] };
}

test('"Sent" means that every machine has it', () => {
  const labelOf = (each: DeliveryView) => deliveryLook(each, true).label;
  assert.equal(labelOf(delivery('open', 0, 0)), 'Sending');
  assert.equal(labelOf(delivery('held', 1, 2)), 'On hold');
  assert.equal(labelOf(delivery('declined', 0, 1)), 'Declined');
  assert.equal(labelOf(delivery('declined', 1, 2)), 'Partly declined');
  assert.equal(labelOf(delivery('withdrawn', 0, 1)), 'Not delivered');
  assert.equal(labelOf(delivery('expired', 1, 2)), 'Partly delivered');
  assert.equal(labelOf(delivery('complete', 2, 2)), 'Sent');
});

test('a delivery that missed a machine needs attention until the user withdraws it', () => {
  assert.equal(needsAttention(delivery('expired', 1, 2)), true);
  assert.equal(needsAttention(delivery('withdrawn', 1, 2)), false);
  assert.equal(needsAttention(delivery('complete', 2, 2)), false);
});

test('no name poses as a code', () => {
  assert.equal(namesOf([{ name: 'pc-1' }, { name: '1111 2222' }]), 'pc-1, "1111_2222"');
});

test('a delivery on hold says where to find the reason', () => {
  assert.match(outlookText(delivery('held', 1, 2)), /on hold\. Click a machine/);
});
