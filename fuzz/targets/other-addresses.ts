import assert from 'node:assert/strict';
import {
  encodeOtherAddresses,
  MAX_OTHER_ADDRESSES,
  parseOtherAddresses,
} from '../../src/bittorrent/other-addresses.ts';
import type { Target } from '../target.ts';

/** The addresses that a neighbour has in other networks. */
export const otherAddresses: Target = {
  name: 'other-addresses',
  covers: ['bittorrent/other-addresses.ts'],
  refusals: [],
  tokens: ['\x04', '\x10'],
  known: [`\x01\x10${'\0'.repeat(10)}\xff\xff\x10\x20\x01\0`],
  sample(random) {
    const host = () => `${random.chance(0.5) ? '192.0.2.' : '2001:db8::'}${random.integer(0, 255)}`;
    const hosts = Array.from({ length: random.integer(0, MAX_OTHER_ADDRESSES) }, host);
    return encodeOtherAddresses({ isAnswer: random.chance(0.5), hosts });
  },
  check(input) {
    const message = parseOtherAddresses(input);
    assert.ok(message.hosts.length <= MAX_OTHER_ADDRESSES);
    assert.deepEqual(parseOtherAddresses(encodeOtherAddresses(message)), message);
  },
};
