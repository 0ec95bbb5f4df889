import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import { connect } from 'node:net';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { TestClock } from '../../runtime/testing/test-clock.ts';
import { EventStreams, HEARTBEAT_MS, MAX_STREAMS } from './event-stream.ts';

class FakeResponse extends EventEmitter {
  written = '';
  writableLength = 0;
  writableEnded = false;
  writeHead(): void {}

  write(text: string): void {
    this.written += text;
  }

  end(): void {
    this.writableEnded = true;
    this.emit('close');
  }
}

const fake = () => new FakeResponse() as FakeResponse & ServerResponse;

test('sends an event as its name and a line of JSON', () => {
  const response = fake();
  new EventStreams().open(response).send('changes', '{"a":1}');
  assert.equal(response.written, 'event: changes\ndata: {"a":1}\n\n');
});

test('is ready once the client has read everything', () => {
  const response = fake();
  const stream = new EventStreams().open(response);
  assert.equal(stream.isReady, true);
  response.writableLength = 1;
  assert.equal(stream.isReady, false);
});

test('refuses streams above the limit until one closes', () => {
  const streams = new EventStreams();
  const responses = Array.from({ length: MAX_STREAMS }, fake);
  for (const each of responses) streams.open(each);
  assert.throws(() => streams.open(fake()), { code: 'TOO_MANY', statusCode: 503 });
  responses[7].emit('close');
  streams.open(fake());
});

test('a stream closes even if its client left before it was opened', async (t) => {
  const server = createServer();
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close());
  const client = connect(server.address().port, '127.0.0.1');
  client.write('GET / HTTP/1.1\r\nHost: a\r\n\r\n');
  const [, response] = await once(server, 'request');
  client.destroy();
  await once(response, 'close');

  const streams = new EventStreams();
  const onClose = t.mock.fn();
  streams.open(response).onClose(onClose);
  await setImmediate();
  assert.equal(onClose.mock.callCount(), 1);
  for (let count = 0; count < MAX_STREAMS; count++) streams.open(fake());
});

test('sends a keepalive after a long silence, and not before', () => {
  const clock = new TestClock();
  const response = fake();
  const stream = new EventStreams(clock).open(response);
  clock.tick(HEARTBEAT_MS - 1);
  stream.stayAlive();
  assert.equal(response.written, '');
  clock.tick(1);
  stream.stayAlive();
  assert.match(response.written, /^:.*\n\n$/);
});

test('ends all streams when it closes', () => {
  const streams = new EventStreams();
  const responses = [fake(), fake()];
  for (const each of responses) streams.open(each);
  streams.close();
  assert.deepEqual(
    responses.map(({ writableEnded }) => writableEnded),
    [true, true],
  );
});

test('writes nothing after the end, which a client may read late', () => {
  const response = fake();
  const stream = new EventStreams().open(response);
  stream.end();
  stream.send('removed', '{}');
  assert.equal(response.written, '');
});
