import assert from 'node:assert/strict';
import { encodeHandshake, PeerWireError } from '../../src/bittorrent/peer-wire.ts';
import { PeerWireParser, type PeerWireReceiver } from '../../src/bittorrent/peer-wire-parser.ts';
import { anyBytes, exactBytes } from '../odd-values.ts';
import type { Target } from '../target.ts';

/** Length of each message type that has a fixed length, by message ID. */
const LENGTHS = [1, 1, 1, 1, 5, 0, 13, 0, 13, 3, 0, 0, 0, 5, 1, 1, 13, 5];

/** The byte stream from a peer. The result must not depend on how the network splits the stream. */
export const peerWire: Target = {
  name: 'peer-wire',
  covers: ['bittorrent/peer-wire.ts', 'bittorrent/peer-wire-parser.ts'],
  refusals: [PeerWireError],
  tokens: ['\0\0\0\0', '\0\0\0\x05\x04\0\0\0\0', '\x13BitTorrent protocol'],
  sample(random) {
    const features = { extended: random.chance(0.5), fast: random.chance(0.5), dht: random.chance(0.5) };
    const parts = [encodeHandshake({ infoHash: exactBytes(random, 20), peerId: exactBytes(random, 20), features })];
    for (let left = random.integer(0, 12); left > 0; left--) {
      const id = random.integer(0, 20);
      const length = LENGTHS[id] || random.integer(1, 300);
      const message = Buffer.alloc(4 + length);
      message.writeUInt32BE(length);
      message.set(anyBytes(random, length - 1), 5);
      message[4] = id;
      parts.push(message);
    }
    return Buffer.concat(parts);
  },
  check(input, random) {
    const whole = hear([input]);
    const cuts: Uint8Array[] = [];
    for (let at = 0; at < input.length;) {
      const end = at + random.integer(1, random.pick([1, 7, 100, 10_000]));
      cuts.push(input.subarray(at, end));
      at = end;
    }
    assert.deepEqual(hear(cuts), whole);
    if (whole.error !== undefined) throw whole.error;
  },
};

/** Records all calls to the receiver. Joins the parts of each block, because their sizes depend on how the stream was split. */
function hear(chunks: readonly Uint8Array[]): { heard: unknown[]; error: PeerWireError | undefined } {
  const heard: unknown[] = [];
  let block: number[] = [];
  const receiver = new Proxy({} as PeerWireReceiver, {
    get: (_, name) =>
      name === 'blockPart'
        ? (about: object, offset: number, part: Uint8Array) => {
            if (offset === 0) {
              block = [];
              heard.push([about, block]);
            }
            for (const byte of part) block.push(byte);
          }
        : (...values: unknown[]) => heard.push([name, ...structuredClone(values)]),
  });
  const parser = new PeerWireParser(receiver);
  try {
    for (const chunk of chunks) parser.push(chunk);
  } catch (error) {
    if (!(error instanceof PeerWireError)) throw error;
    return { heard, error };
  }
  return { heard, error: undefined };
}
