import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { MAX_TEXT_BYTES } from '../machines/message-fields.ts';
import { decodeOfferMessage, encodeOfferMessage, type Offer, type Report } from './offer-messages.ts';

const offer: Offer = {
  kind: 'offer',
  infoHash: Uint8Array.from(randomBytes(20)),
  name: 'big.iso',
  size: 3 * 2 ** 30,
  mode: 'update',
  from: 'teacher',
  to: ['lab-a', 'pc-07'],
  run: Uint8Array.from(randomBytes(8)),
};
const report: Report = {
  kind: 'report',
  run: offer.run,
  machine: Uint8Array.from(randomBytes(8)),
  instance: Uint8Array.from(randomBytes(8)),
  port: 6881,
  alsoCalled: [],
  name: 'pc-07',
  calledAs: 'lab-a',
  state: 'paused',
  bytesDone: 17,
  bytesPerSecond: 0,
  reason: 'the disk is full',
};

test('offers and reports survive encoding', () => {
  for (const message of [offer, report]) {
    assert.deepEqual(decodeOfferMessage(message.kind, encodeOfferMessage(message)), message);
  }
});

test('long texts are cut between characters', () => {
  const decoded = decodeOfferMessage('offer', encodeOfferMessage({ ...offer, name: '🦆'.repeat(300) }));
  assert.equal(decoded?.name, '🦆'.repeat(MAX_TEXT_BYTES / 4));
});

test('ignores anything malformed', () => {
  assert.equal(decodeOfferMessage('offer', encodeOfferMessage(report)), undefined);
  fc.assert(
    fc.property(fc.nat(), fc.nat(255), fc.constantFrom(offer, report), (at, byte, message) => {
      const bytes = encodeOfferMessage(message);
      bytes[at % bytes.length] = byte;
      decodeOfferMessage(message.kind, bytes);
    }),
  );
});
