import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EventTooLongError, readEvents } from './server-sent-events.ts';

const STREAM =
  'retry: 500\n\nevent: snapshot\ndata: "a\u2028b"\n\n: alive\n\nevent: log-event\ndata: 2\n\nevent: cut\ndata: 3';

test('finds the whole events, wherever the stream is divided', async () => {
  const divisions = Array.from(STREAM, (_, at) => [STREAM.slice(0, at), STREAM.slice(at)]);
  for (const pieces of [...divisions, [...STREAM]]) {
    assert.deepEqual(await Array.fromAsync(readEvents(pieces)), [
      { event: 'snapshot', json: '"a\u2028b"' },
      { event: 'log-event', json: '2' },
    ]);
  }
});

test('limits each event, and not the stream', async () => {
  assert.equal((await Array.fromAsync(readEvents([...STREAM], 30))).length, 2);
  await assert.rejects(
    Array.fromAsync(readEvents([...`event: long\ndata: ${'x'.repeat(31)}\n\n`], 30)),
    EventTooLongError,
  );
});
