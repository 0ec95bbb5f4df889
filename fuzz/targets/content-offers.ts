import assert from 'node:assert/strict';
import { DELIVERY_MODES } from '../../src/sharing/send/delivery-mode.ts';
import { MAX_TEXT_BYTES } from '../../src/sharing/send/message-fields.ts';
import { decodeMessage, encodeMessage } from '../../src/sharing/send/offer-messages.ts';
import { anyList, anyNumber, anyText, exactBytes } from '../odd-values.ts';
import { assertSameAgain } from '../round-trip.ts';
import type { Target } from '../target.ts';

/** Offers of contents to other machines, their reports, and what machines say about themselves. Without a key, anybody can send them. */
export const contentOffers: Target = {
  name: 'content-offers',
  covers: ['sharing/send/offer-messages.ts'],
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
    if (random.chance(0.1))
      return encodeMessage({ kind: 'foreignOffer', infoHash, run, port: 1, from: name, to: texts() });
    if (random.chance(0.5)) {
      const to = texts();
      const echo = random.pick([undefined, challenge]);
      return encodeMessage({
        kind: 'offer',
        infoHash,
        run,
        name,
        size: anyNumber(random),
        port: 1,
        from: name,
        to,
        echo,
        isInvitation: random.pick([undefined, true] as const),
        mode: random.pick(DELIVERY_MODES),
      });
    }
    const state = random.pick(['asked', 'done', 'paused'] as const);
    const progress = { state, bytesDone: anyNumber(random), bytesPerSecond: 0, reason: random.pick([undefined, name]) };
    const replaced = { replacedIn: name, replacedFiles: anyNumber(random) };
    return encodeMessage({
      kind: random.pick(['report', 'refusal'] as const),
      instance: run,
      port: 1,
      alsoCalled: texts(),
      infoHash,
      run,
      challenge,
      machine,
      name,
      calledAs: 'all',
      ...progress,
      ...(random.chance(0.5) && replaced),
    });
  },
  check(input) {
    const message = decodeMessage(input);
    for (const value of Object.values(message ?? {}).flat()) {
      if (typeof value === 'string') assert.ok(Buffer.byteLength(value) <= MAX_TEXT_BYTES);
    }
    // Long and invalid texts change when they are encoded, but only once.
    const written = message && decodeMessage(encodeMessage(message));
    if (written) assertSameAgain(decodeMessage(encodeMessage(written)), written);
  },
};
