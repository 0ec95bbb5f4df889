import assert from 'node:assert/strict';
import { DatagramSeal } from '../../src/cluster/transport/datagram-seal.ts';
import { parseMemberKey } from '../../src/cluster/transport/member-key.ts';
import { anyBytes } from '../odd-values.ts';
import type { Target } from '../target.ts';

const KEY = parseMemberKey('0123456789abcdef'.repeat(4));
const CONTENT = new TextEncoder().encode('content of a member');

/** Authenticated datagrams between members. A datagram that was changed in transit must be refused. */
export const sealedDatagrams: Target = {
  name: 'sealed-datagrams',
  covers: ['cluster/transport/datagram-seal.ts'],
  refusals: [],
  sample: (random) => {
    const seal = new DatagramSeal({ key: random.chance(0.8) ? KEY : null }, 'films');
    return random.chance(0.9) ? seal.seal(CONTENT) : seal.seal(anyBytes(random, 1_200));
  },
  check(input, random) {
    new DatagramSeal({ key: null }, 'films').open(input);
    const receiver = new DatagramSeal({ key: KEY }, 'films');
    const opened = receiver.open(input);
    if (typeof opened === 'string') return;
    const forged = Uint8Array.from(input);
    forged[random.integer(0, forged.length - 1)] ^= 1 << random.integer(0, 7);
    assert.equal(typeof receiver.open(forged), 'string');
  },
};
