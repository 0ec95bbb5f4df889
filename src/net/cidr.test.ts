import assert from 'node:assert/strict';
import { BlockList } from 'node:net';
import { test } from 'node:test';
import { Random } from '../runtime/testing/random.ts';
import { formatIp } from './address.ts';
import { formatNetwork, NetworkSet, parseNetwork } from './cidr.ts';

for (const [family, length] of [
  ['ipv4', 4],
  ['ipv6', 16],
] as const) {
  test(`a set of nested and adjacent ${family} networks has the same addresses as Node's BlockList`, () => {
    const random = new Random(length);
    const anyAddress = () => Uint8Array.from({ length }, () => random.pick([1, 127, 128, 129, 255]));
    for (let round = 0; round < 100; round++) {
      const model = new BlockList();
      const networks = Array.from({ length: random.integer(0, 12) }, () => {
        const address = formatIp(anyAddress())!;
        const bits = random.pick([random.integer(0, 24), random.integer(8, 8 * length)]);
        model.addSubnet(address, bits, family);
        const network = parseNetwork(`${address}/${bits}`)!;
        assert.deepEqual(parseNetwork(formatNetwork(network)), network);
        return network;
      });
      const set = new NetworkSet(networks);
      for (const address of [...networks.map(({ first }) => first), ...Array.from({ length: 50 }, anyAddress)]) {
        assert.equal(set.has(address, 0, length), model.check(formatIp(address)!, family), formatIp(address));
      }
      assert.equal(set.has(new Uint8Array(16), 0, 20 - length), false, 'an address of the other family');
    }
  });
}
