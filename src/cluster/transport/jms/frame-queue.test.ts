import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { MalformedError } from '../wire.ts';
import { type Frame, IncomingFrames, OutgoingFrames } from './frame-queue.ts';

test('frames survive any division into chunks', async () => {
  const frame = fc.record({ kind: fc.integer({ min: 0, max: 255 }), body: fc.uint8Array({ maxLength: 200 }) });
  await fc.assert(
    fc.property(fc.array(frame), fc.array(fc.integer({ min: 1, max: 300 }), { minLength: 1 }), (frames, sizes) => {
      const outgoing = new OutgoingFrames();
      const incoming = new IncomingFrames(200);
      const received: Frame[] = [];
      for (const { kind, body } of frames) outgoing.push(kind, body.slice());
      for (let i = 0; outgoing.bytes > 0; i++) received.push(...incoming.push(outgoing.take(sizes[i % sizes.length])));
      assert.deepEqual(
        received.map(({ kind, body }) => [kind, ...body]),
        frames.map(({ kind, body }) => [kind, ...body]),
      );
    }),
  );
});

test('refuses a frame longer than any message before it allocates memory for it', () => {
  assert.throws(() => new IncomingFrames(100).push(Buffer.from([0xff, 0, 0, 0])), MalformedError);
  assert.throws(() => new IncomingFrames(100).push(Buffer.from([0, 0, 0, 0])), MalformedError);
});
