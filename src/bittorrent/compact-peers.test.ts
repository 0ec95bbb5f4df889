import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { formatIpv4, formatIpv6 } from '../net/address.ts';
import {
  CompactPeersError,
  IPV4_PEER_BYTES,
  IPV6_PEER_BYTES,
  readCompactPeers,
  writeCompactPeer,
} from './compact-peers.ts';

const ipv4Bytes = fc.uint8Array({ minLength: 4, maxLength: 4 });
/** Addresses with many zero groups, so that '::' occurs in every position. */
const ipv6Bytes = fc
  .array(fc.oneof({ weight: 2, arbitrary: fc.constant(0) }, fc.nat(0xffff)), { minLength: 8, maxLength: 8 })
  .map((groups) => Uint8Array.from(groups.flatMap((group) => [group >>> 8, group & 0xff])));
const port = fc.nat(0xffff);

test('compact IPv4 peers are 6 bytes in network order', () => {
  const bytes = new Uint8Array(IPV4_PEER_BYTES);
  assert.equal(writeCompactPeer(bytes, 0, Uint8Array.of(192, 0, 2, 7), 6881), 6);
  assert.deepEqual(bytes, Uint8Array.of(192, 0, 2, 7, 0x1a, 0xe1));
  assert.deepEqual(readCompactPeers(bytes, 4), [{ host: '192.0.2.7', port: 6881 }]);
});

test('peers of both families survive writing and reading', async () => {
  for (const [family, ip, stride] of [
    [4, ipv4Bytes, IPV4_PEER_BYTES],
    [6, ipv6Bytes, IPV6_PEER_BYTES],
  ] as const) {
    await fc.assert(
      fc.property(fc.array(fc.tuple(ip, port), { maxLength: 20 }), (peers) => {
        const bytes = new Uint8Array(peers.length * stride);
        let end = 0;
        for (const [address, peerPort] of peers) end = writeCompactPeer(bytes, end, address, peerPort);
        assert.equal(end, bytes.length);
        const format = family === 4 ? formatIpv4 : formatIpv6;
        assert.deepEqual(
          readCompactPeers(bytes, family),
          peers.map(([address, peerPort]) => ({ host: format(address), port: peerPort })),
        );
      }),
    );
  }
});

test('an incomplete last peer is a CompactPeersError', () => {
  assert.throws(() => readCompactPeers(new Uint8Array(7), 4), CompactPeersError);
  assert.throws(() => readCompactPeers(new Uint8Array(6), 6), CompactPeersError);
});
