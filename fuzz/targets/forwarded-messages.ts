import assert from 'node:assert/strict';
import { DatagramSlots } from '../../src/net/udp/datagram-slots.ts';
import { BundleReader, BundleWriter } from '../../src/tracker/base/messages/datagram-bundle.ts';
import {
  decodeOutcome,
  decodeRequest,
  encodeOutcome,
  encodeRequest,
  KIND_DATAGRAMS,
  KIND_OUTCOME,
  KIND_REQUEST,
} from '../../src/tracker/base/messages/forward-messages.ts';
import { anyBytes } from '../odd-values.ts';
import type { Target } from '../target.ts';

const SLOTS = new DatagramSlots(2, 2_112);

/** Client requests and replies that instances forward to each other. */
export const forwardedMessages: Target = {
  name: 'forwarded-messages',
  covers: ['tracker/base/messages/datagram-bundle.ts', 'tracker/base/messages/forward-messages.ts'],
  refusals: [RangeError],
  sample: (random) =>
    random.pick([
      () => encodeOutcome(random.integer(0, 9), { status: 200, body: anyBytes(random, 100) }),
      () => encodeRequest(1, { type: 'http', path: '/announce', query: 'left=1', ip: [127, 0, 0, 1] }),
      () => {
        const writer = new BundleWriter(KIND_DATAGRAMS, random.pick([4, 6]));
        for (let left = random.integer(0, 5); left > 0; left--) {
          SLOTS.lengths[0] = random.integer(0, 2_112);
          writer.add(SLOTS, 0, random.integer(0, 9));
        }
        return writer.take();
      },
    ])(),
  check(input) {
    if (input[0] === KIND_REQUEST) decodeRequest(input);
    else if (input[0] === KIND_OUTCOME) {
      const read = decodeOutcome(input);
      if (read !== undefined) assert.deepEqual(decodeOutcome(encodeOutcome(read.id, read.outcome)), read);
    } else {
      const reader = new BundleReader(input);
      while (reader.left > 0) reader.read(SLOTS, 1);
    }
  },
};
