import assert from 'node:assert/strict';
import { decodeMessage, encodeMessage } from '../../src/sharing/machines/machine-messages.ts';
import { MAX_TEXT_BYTES } from '../../src/sharing/machines/message-fields.ts';
import { DELIVERY_MODES } from '../../src/sharing/send/delivery-mode.ts';
import {
  decodeOfferMessage,
  encodeOfferMessage,
  type Offer,
  type Report,
} from '../../src/sharing/send/offer-messages.ts';
import { anyList, anyNumber, anyText, exactBytes } from '../odd-values.ts';
import { assertSameAgain } from '../round-trip.ts';
import type { Target } from '../target.ts';

/** Offers of contents to other machines, their reports, and what machines say about themselves. Without a key, anybody can send them. */
export const contentOffers: Target = {
  name: 'content-offers',
  covers: ['sharing/machines/machine-messages.ts', 'sharing/send/offer-messages.ts'],
  refusals: [],
  sample(random) {
    const infoHash = exactBytes(random, 20);
    const [run, challenge, machine] = [exactBytes(random, 8), exactBytes(random, 8), exactBytes(random, 8)];
    const name = anyText(random);
    if (random.chance(0.1))
      return encodeMessage(random.pick([{ kind: 'knock' }, { kind: 'call', run, port: 1 }] as const));
    const texts = () => anyList(random, 5, () => anyText(random));
    if (random.chance(0.3)) {
      const about = { name, labels: texts(), addresses: texts(), version: anyText(random), hasKey: random.chance(0.5) };
      const optional = random.chance(0.5) && { protocol: 2, keyMark: run, member: machine, port: 1 };
      return encodeMessage({ kind: 'hello', run, machine, instance: challenge, ...about, ...optional });
    }
    const claim = { machine, instance: challenge, port: 1, name, calledAs: 'all', alsoCalled: texts() };
    const progress = { bytesDone: anyNumber(random), bytesPerSecond: 0, reason: name };
    const addressed = { run, from: name, to: texts() };
    if (random.chance(0.3)) {
      const kind = random.pick(['invitation', 'foreignOffer', 'foreignInvitation', 'ack', 'refusal'] as const);
      const isPublic = random.chance(0.5);
      return encodeMessage({ kind, id: infoHash, ...addressed, ...claim, ...progress, state: 3, challenge, isPublic });
    }
    if (random.chance(0.5)) {
      const mode = random.pick(DELIVERY_MODES);
      return encodeOfferMessage({ kind: 'offer', infoHash, name, size: anyNumber(random), mode, ...addressed });
    }
    const state = random.pick(['asked', 'done', 'paused'] as const);
    const replaced = random.chance(0.5) && { replacedIn: name, replacedFiles: anyNumber(random) };
    return encodeOfferMessage({ kind: 'report', run, state, ...claim, ...progress, ...replaced });
  },
  check(input) {
    checkCodec(input, decodeMessage, encodeMessage);
    checkCodec<Offer | Report>(input, (bytes) => decodeOfferMessage('offer', bytes), encodeOfferMessage);
    checkCodec<Offer | Report>(input, (bytes) => decodeOfferMessage('report', bytes), encodeOfferMessage);
  },
};

function checkCodec<Message extends object>(
  input: Uint8Array,
  decode: (bytes: Uint8Array) => Message | undefined,
  encode: (message: Message) => Uint8Array,
): void {
  const message = decode(input);
  for (const value of Object.values(message ?? {}).flat()) {
    if (typeof value === 'string') assert.ok(Buffer.byteLength(value) <= MAX_TEXT_BYTES);
  }
  // Long and invalid texts change when they are encoded, but only once.
  const written = message && decode(encode(message));
  if (written) assertSameAgain(decode(encode(written)), written);
}
