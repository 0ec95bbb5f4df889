import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { encode } from '../../bittorrent/bencode.ts';
import { MAX_DATAGRAM_BYTES } from '../../cluster/transport/datagram-seal.ts';
import { generateMemberKey } from '../../cluster/transport/member-key.ts';
import { PROTOCOL } from '../base/protocol.ts';
import { MAX_TEXT_BYTES } from './message-fields.ts';
import { OfferSeal } from './offer-datagrams.ts';
import { decodeMessage, encodeMessage, MAX_TARGETS_BYTES, type Offer, type Report } from './offer-messages.ts';

const offer: Offer = {
  kind: 'offer',
  infoHash: Uint8Array.from(randomBytes(20)),
  name: 'big.iso',
  size: 3 * 2 ** 30,
  port: 51_413,
  mode: 'update',
  from: 'teacher',
  to: ['lab-a', 'pc-07'],
  run: Uint8Array.from(randomBytes(8)),
};
const report: Report = {
  kind: 'report',
  infoHash: offer.infoHash,
  run: offer.run,
  challenge: Uint8Array.from(randomBytes(8)),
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
  for (const message of [offer, { ...offer, echo: report.challenge }, { ...offer, isInvitation: true }, report]) {
    assert.deepEqual(decodeMessage(encodeMessage(message)), message);
  }
});

test('the longest texts fit into a datagram, and are cut between characters', () => {
  const long = '🦆'.repeat(300);
  const to = ['x'.repeat(MAX_TARGETS_BYTES)];
  const sealed = new OfferSeal(generateMemberKey()).seal({
    ...offer,
    name: long,
    from: long,
    to,
    echo: report.challenge,
  });
  assert.ok(sealed.length <= MAX_DATAGRAM_BYTES, `${sealed.length} bytes`);
  const decoded = decodeMessage(encodeMessage({ ...offer, name: long }));
  assert.equal(decoded?.name, '🦆'.repeat(MAX_TEXT_BYTES / 4));
});

test('ignores other protocols and anything malformed', async () => {
  const later = Buffer.from(encodeMessage(offer)).toString('latin1').replace(`1:vi${PROTOCOL}e`, '1:vi99e');
  assert.equal(decodeMessage(Buffer.from(later, 'latin1')), undefined);
  assert.equal(decodeMessage(encode({ v: 1, y: 'o', h: new Uint8Array(19), r: offer.run, n: 'x' })), undefined);
  await fc.assert(
    fc.property(fc.nat(), fc.nat(255), fc.boolean(), (at, byte, isOffer) => {
      const bytes = encodeMessage(isOffer ? offer : report);
      bytes[at % bytes.length] = byte;
      decodeMessage(bytes);
    }),
  );
});

test('only a holder of the key can seal an offer that others with the key open', () => {
  const key = generateMemberKey();
  const receiver = new OfferSeal(key);
  assert.equal(receiver.open(new OfferSeal(key).seal(offer))?.name, 'big.iso');
  assert.equal(receiver.open(new OfferSeal(null).seal(offer)), undefined);
  assert.equal(receiver.open(new OfferSeal(generateMemberKey()).seal(offer)), undefined);
});

test('the longest hello and the longest report fit into a sealed datagram', () => {
  const token = new Uint8Array(8);
  const long = 'é'.repeat(500);
  const many = Array.from({ length: 99 }, (_, i) => `label-${i}`);
  const from = { run: token, machine: token, instance: token, name: long };
  const progress = { state: 'paused', bytesDone: 2 ** 52, bytesPerSecond: 2 ** 52, reason: long } as const;
  const about = { infoHash: new Uint8Array(20), challenge: token, port: 65_535, calledAs: 'x'.repeat(100) };
  const key = generateMemberKey();
  for (const message of [
    { kind: 'hello', ...from, labels: many, addresses: many, version: long, hasKey: true },
    { kind: 'report', ...from, ...about, ...progress, alsoCalled: many, stallCode: long },
  ] as const) {
    assert.equal(new OfferSeal(key).open(new OfferSeal(key).seal(message))?.kind, message.kind);
  }
});
