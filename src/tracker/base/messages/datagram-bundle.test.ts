import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import * as fc from 'fast-check';
import type { AddressFamily } from '../../../net/address.ts';
import { endpointHost, endpointPort, writeEndpoint } from '../../../net/linux/socket-address.ts';
import { DatagramSlots, ENDPOINT_BYTES } from '../../../net/udp/datagram-slots.ts';
import { BATCH_SLOTS, RECEIVE_STRIDE, SEND_STRIDE } from '../../../net/udp/udp-socket.ts';
import { BundleReader, BundleWriter, bundleCount } from './datagram-bundle.ts';
import { KIND_DATAGRAMS, KIND_REPLIES } from './forward-messages.ts';

interface Datagram {
  readonly host: string;
  readonly port: number;
  readonly bytes: Uint8Array;
  readonly tag: number;
}

const HEAD_BYTES = 4;

describe('a bundle of datagrams', () => {
  for (const family of [4, 6] as const) {
    test(`keeps IPv${family} datagrams in order, with their endpoints and tags`, async () => {
      await fc.assert(
        fc.property(fc.array(datagram(family, RECEIVE_STRIDE), { maxLength: BATCH_SLOTS }), (datagrams) => {
          const bundle = write(new BundleWriter(KIND_DATAGRAMS, family), datagrams);
          assert.deepEqual([bundle[0], bundle[1], bundleCount(bundle)], [KIND_DATAGRAMS, family, datagrams.length]);
          assert.deepEqual(read(bundle), datagrams);
        }),
      );
    });
  }

  test('has a stamp only if it was given one, and the same datagrams with it', async () => {
    const stamp = { run: 1, term: -2, way: 3 };
    await fc.assert(
      fc.property(fc.array(datagram(6, 200), { maxLength: BATCH_SLOTS }), (datagrams) => {
        const writer = new BundleWriter(KIND_DATAGRAMS, 6);
        const plain = new BundleReader(write(writer, datagrams));
        assert.equal(plain.findStamp(), undefined);
        const slots = new DatagramSlots(BATCH_SLOTS, RECEIVE_STRIDE);
        for (let slot = 0; plain.left > 0; slot++) {
          plain.read(slots, slot);
          writer.add(slots, slot, plain.tag);
        }
        const stamped = writer.take(stamp);
        assert.deepEqual([new BundleReader(stamped).findStamp(), read(stamped)], [stamp, datagrams]);
      }),
    );
  });

  test('can be read at any byte offset of a buffer', async () => {
    const datagrams = await fc.sample(datagram(6, 200), { numRuns: 5 });
    const bundle = write(new BundleWriter(KIND_REPLIES, 6), datagrams);
    for (let offset = 0; offset < 8; offset++) {
      const moved = new Uint8Array(bundle.length + 8).subarray(offset, offset + bundle.length);
      moved.set(bundle);
      assert.deepEqual(read(moved), datagrams);
    }
  });

  test('does not leak data into the next bundle, whatever its size', async () => {
    const writer = new BundleWriter(KIND_DATAGRAMS, 4);
    const many = await fc.sample(datagram(4, RECEIVE_STRIDE), { numRuns: BATCH_SLOTS });
    const [one] = await fc.sample(datagram(4, 20), { numRuns: 1 });
    const first = write(writer, many);
    const second = write(writer, [one]);
    assert.deepEqual([writer.count, writer.bytes], [0, HEAD_BYTES]);
    assert.deepEqual(read(first), many);
    assert.deepEqual(read(second), [one]);
    assert.equal(second.buffer.byteLength, second.length);
  });

  test('yields whole datagrams or a RangeError if it is damaged', async () => {
    const damage = fc.record({ cut: fc.nat(), at: fc.nat(), byte: fc.nat(255) });
    const datagrams = fc.array(datagram(4, 100), { minLength: 1, maxLength: 5 });
    await fc.assert(
      fc.property(datagrams, damage, (sent, { cut, at, byte }) => {
        const bundle = write(new BundleWriter(KIND_DATAGRAMS, 4), sent);
        bundle[at % bundle.length] = byte;
        const rest = bundle.slice(0, cut % (bundle.length + 1));
        try {
          for (const { bytes } of read(rest)) assert.ok(bytes.length <= RECEIVE_STRIDE);
        } catch (error) {
          assert.ok(error instanceof RangeError, String(error));
        }
      }),
    );
  });

  test('yields the datagrams before the cut if it is truncated', async () => {
    const sent = await fc.sample(datagram(4, 100), { numRuns: 3 });
    const bundle = write(new BundleWriter(KIND_DATAGRAMS, 4), sent);
    const reader = new BundleReader(bundle.slice(0, -4));
    const slots = new DatagramSlots(1, RECEIVE_STRIDE);
    reader.read(slots, 0);
    reader.read(slots, 0);
    assert.equal(reader.left, 1);
    assert.throws(() => reader.read(slots, 0), RangeError);
  });

  test('is refused without a header, with a partial word, or with an unknown IP version', () => {
    for (const bytes of [[], [1, 4, 0], [1, 4, 0, 0, 0], [1, 5, 0, 0], [1, 0, 0, 0]]) {
      assert.throws(() => new BundleReader(Uint8Array.from(bytes)), RangeError);
    }
  });

  test('is refused if a datagram is longer than the slots of the reader', async () => {
    const [long] = await fc.sample(datagram(4, RECEIVE_STRIDE, SEND_STRIDE + 1), { numRuns: 1 });
    const reader = new BundleReader(write(new BundleWriter(KIND_REPLIES, 4), [long]));
    assert.throws(() => reader.read(new DatagramSlots(1, SEND_STRIDE), 0), RangeError);
  });
});

function datagram(family: AddressFamily, longest: number, shortest = 0): fc.Arbitrary<Datagram> {
  const fields = {
    host: family === 4 ? fc.ipV4() : ipv6(),
    port: fc.nat(0xffff),
    bytes: fc.uint8Array({ minLength: shortest, maxLength: longest, size: 'max' }),
    tag: fc.nat(0xffff),
  };
  return fc.record(fields, { noNullPrototype: true });
}

/** Addresses in the notation of `endpointHost`, so that strings can be compared. */
function ipv6(): fc.Arbitrary<string> {
  return fc.uint8Array({ minLength: 16, maxLength: 16 }).map((address) => {
    const endpoint = new Uint8Array(ENDPOINT_BYTES);
    endpoint.set(address, 8);
    return endpointHost(endpoint, 0, 6);
  });
}

function write(writer: BundleWriter, datagrams: readonly Datagram[]): Uint8Array {
  const slots = new DatagramSlots(BATCH_SLOTS, RECEIVE_STRIDE);
  for (const [slot, { host, port, bytes, tag }] of datagrams.entries()) {
    writeEndpoint(slots.endpoints, slot * ENDPOINT_BYTES, host.includes(':') ? 6 : 4, host, port);
    slots.bytes.set(bytes, slot * slots.stride);
    slots.lengths[slot] = bytes.length;
    writer.add(slots, slot, tag);
  }
  assert.equal(writer.count, datagrams.length);
  return writer.take();
}

/** @throws {RangeError} */
function read(bundle: Uint8Array): Datagram[] {
  const reader = new BundleReader(bundle);
  const slots = new DatagramSlots(2, RECEIVE_STRIDE);
  const datagrams: Datagram[] = [];
  while (reader.left > 0) {
    // Use a slot other than the first, so that a wrong slot number is noticed.
    reader.read(slots, 1);
    const start = slots.stride;
    datagrams.push({
      host: endpointHost(slots.endpoints, ENDPOINT_BYTES, reader.family),
      port: endpointPort(slots.endpoints, ENDPOINT_BYTES),
      bytes: slots.bytes.slice(start, start + slots.lengths[1]),
      tag: reader.tag,
    });
  }
  return datagrams;
}
