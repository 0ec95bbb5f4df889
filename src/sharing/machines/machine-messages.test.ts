import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { encode } from '../../bittorrent/bencode.ts';
import { MAX_DATAGRAM_BYTES } from '../../cluster/transport/datagram-seal.ts';
import { generateMemberKey } from '../../cluster/transport/member-key.ts';
import { PROTOCOL } from '../base/protocol.ts';
import { MessageSeal } from './machine-datagrams.ts';
import { decodeMessage, encodeMessage, type Invitation, MAX_TARGETS_BYTES } from './machine-messages.ts';

const token = new Uint8Array(8).fill(8);
const id = new Uint8Array(20).fill(20);
const invitation: Invitation = { kind: 'invitation', id, run: token, port: 51_413, from: 'teacher', to: ['lab', 'pc'] };

test('invitations and acks survive encoding', () => {
  const ack = { kind: 'ack', id, port: 1, machine: token, instance: token } as const;
  for (const message of [invitation, { ...invitation, isPublic: true, instance: token }, ack]) {
    assert.deepEqual(decodeMessage(encodeMessage(message)), message);
  }
});

test('ignores other protocols and anything malformed', () => {
  const later = Buffer.from(encodeMessage(invitation)).toString('latin1').replace(`1:vi${PROTOCOL}e`, '1:vi99e');
  assert.equal(decodeMessage(Buffer.from(later, 'latin1')), undefined);
  assert.equal(decodeMessage(encode({ v: 1, y: 'o', h: new Uint8Array(19), r: token, n: 'x' })), undefined);
  fc.assert(
    fc.property(fc.nat(), fc.nat(255), (at, byte) => {
      const bytes = encodeMessage(invitation);
      bytes[at % bytes.length] = byte;
      decodeMessage(bytes);
    }),
  );
});

test('only a holder of the key can seal an invitation that others with the key open', () => {
  const key = generateMemberKey();
  const receiver = new MessageSeal(key);
  assert.deepEqual(receiver.open(new MessageSeal(key).seal(invitation)), invitation);
  assert.equal(receiver.open(new MessageSeal(null).seal(invitation)), undefined);
  assert.equal(receiver.open(new MessageSeal(generateMemberKey()).seal(invitation)), undefined);
});

test('the longest hello and the longest invitation fit into a sealed datagram', () => {
  const long = 'é'.repeat(500);
  const many = Array.from({ length: 99 }, (_, i) => `label-${i}`);
  const from = { run: token, machine: token, instance: token, name: long };
  const half = 'x'.repeat(MAX_TARGETS_BYTES / 2);
  const key = generateMemberKey();
  for (const message of [
    { kind: 'hello', ...from, labels: many, addresses: many, version: long, hasKey: true },
    { ...invitation, from: long, to: [half, half], isPublic: true, instance: token },
  ] as const) {
    const sealed = new MessageSeal(key).seal(message);
    assert.ok(sealed.length <= MAX_DATAGRAM_BYTES, `${sealed.length} bytes`);
    assert.equal(new MessageSeal(key).open(sealed)?.kind, message.kind);
  }
});
