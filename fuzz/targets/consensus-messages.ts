import assert from 'node:assert/strict';
import {
  CodecError,
  decodeEntry,
  decodeMessage,
  encodeEntry,
  encodeMessage,
} from '../../src/cluster/consensus/codec.ts';
import { batchEntry, type Entry, membershipEntry, noopEntry } from '../../src/cluster/consensus/entry.ts';
import { membershipOf } from '../../src/cluster/consensus/membership.ts';
import type { Message } from '../../src/cluster/consensus/messages.ts';
import type { Random } from '../../src/runtime/testing/random.ts';
import { anyBytes, anyList, anyNumber, anyUuid } from '../odd-values.ts';
import type { Target } from '../target.ts';

export const consensusMessages: Target = {
  name: 'consensus-messages',
  covers: ['cluster/consensus/codec.ts'],
  refusals: [CodecError],
  sample: (random) => (random.chance(0.2) ? encodeEntry(anyEntry(random, 7)) : encodeMessage(anyMessage(random))),
  check(input) {
    const read = input[0] === VERSION ? decodeMessage(input) : decodeEntry(input);
    const again = 'kind' in read ? decodeEntry(encodeEntry(read)) : decodeMessage(encodeMessage(read));
    assert.deepEqual(again, read);
  },
};

const VERSION = 1;

function anyEntry(random: Random, index: number): Entry {
  const ids = anyList(random, 3, () => anyUuid(random));
  const data = anyBytes(random, 100);
  return random.pick([
    () => batchEntry(index, 2, data),
    () => noopEntry(index, 2),
    () => membershipEntry(index, 2, membershipOf(ids)),
  ])();
}

function anyMessage(random: Random): Message {
  const [from, to, cluster] = [anyUuid(random), anyUuid(random), anyUuid(random)];
  const envelope = { cluster, from, to, boot: 1, nonce: 2, term: anyNumber(random) };
  const stamp = anyNumber(random);
  const prevIndex = random.integer(0, 1_000);
  const meta = { index: 5, term: 1, membership: membershipOf([from], [to]) };
  return random.pick<Message>([
    { type: 'vote', ...envelope, lastIndex: anyNumber(random), lastTerm: 1, transfer: random.chance(0.5) },
    { type: 'append-ack', ...envelope, stamp, match: anyNumber(random) },
    { type: 'snapshot-chunk', ...envelope, stamp, meta, offset: 0, last: true, data: anyBytes(random, 100) },
    { type: 'hello', ...envelope },
    {
      type: 'append',
      ...envelope,
      stamp,
      prevIndex,
      prevTerm: 1,
      commit: 1,
      entries: Array.from({ length: random.integer(0, 5) }, (_, i) => anyEntry(random, prevIndex + i + 1)),
    },
  ]);
}
