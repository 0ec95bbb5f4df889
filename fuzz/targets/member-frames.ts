import assert from 'node:assert/strict';
import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { FramedConnection } from '../../src/cluster/transport/lan/frames.ts';
import { anyBytes, anyList } from '../odd-values.ts';
import type { Target } from '../target.ts';

const MAX_FRAME_BYTES = 4_096;

/** Frames on a connection between members. The result must not depend on how the network splits the stream. */
export const memberFrames: Target = {
  name: 'member-frames',
  covers: ['cluster/transport/lan/frames.ts'],
  refusals: [],
  tokens: ['\0\0\0\x01\x05', '\0\0\x10\x01'],
  sample: (random) =>
    Buffer.concat(
      anyList(random, 8, () => {
        const body = anyBytes(random, random.pick([0, 3, 300]));
        const head = Buffer.alloc(5, random.integer(0, 255));
        head.writeUInt32BE(1 + body.length);
        return Buffer.concat([head, body]);
      }),
    ),
  check(input, random) {
    const cuts: Uint8Array[] = [];
    for (let at = 0; at < input.length;) {
      const end = at + random.integer(1, random.pick([1, 9, 1_000]));
      cuts.push(input.subarray(at, end));
      at = end;
    }
    assert.deepEqual(framesOf(cuts), framesOf([input]));
  },
};

function framesOf(chunks: readonly Uint8Array[]): unknown[] {
  const heard: unknown[] = [];
  const socket = Object.assign(new Duplex({ read() {}, write() {} }), { setNoDelay() {} });
  new FramedConnection(socket as unknown as Socket, MAX_FRAME_BYTES, {
    frame: (kind, body) => heard.push([kind, Buffer.from(body).toString('hex')]),
    ended: (reason) => heard.push(reason),
  });
  // Deliver the chunks as a socket does, but synchronously.
  for (const chunk of chunks) if (chunk.length > 0) socket.emit('data', Buffer.from(chunk));
  socket.destroy();
  return heard;
}
