import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import { type AddressInfo, connect, type Socket } from 'node:net';
import { test } from 'node:test';
import { MemoryTracker } from '../../../test/harness/memory-tracker.ts';
import { Logger, SILENT } from '../../runtime/logger.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { EventStreams, MAX_STREAMS, MAX_STREAMS_PER_SOURCE } from '../event-streams.ts';
import { API_DEFAULTS } from '../tracker/api-settings.ts';
import { buildApp } from '../tracker/app.ts';
import { limitIdleConnections, MAX_REQUESTS_PER_SOURCE } from './request-limits.ts';

test('closes idle connections of a greedy address, but none with a request in progress', async (t) => {
  const answering: ServerResponse[] = [];
  const server = createServer((request, response) => {
    if (request.url === '/slow') answering.push(response);
    else response.end('here');
  });
  limitIdleConnections(server, { total: 10, perSource: 5 });
  server.listen(0, '127.0.0.1');
  t.after(() => server.close().closeAllConnections());
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const open = async (localAddress: string, text: string): Promise<Socket> => {
    const socket = connect({ port, host: '127.0.0.1', localAddress }).on('error', () => {});
    t.after(() => socket.destroy());
    await once(socket, 'connect');
    socket.write(text);
    return socket;
  };
  const slow = await open('127.0.0.1', 'GET /slow HTTP/1.1\r\nhost: a\r\n\r\n');
  await waitFor('the slow request', () => answering.length === 1);
  const silent: Socket[] = [];
  for (let i = 0; i < 12; i++) silent.push((await open('127.0.0.1', 'GET /')).resume());
  await waitFor('the oldest to be closed', () => silent.slice(0, 7).every(({ destroyed }) => destroyed));
  assert.ok(silent.slice(7).every(({ destroyed }) => !destroyed));
  const other = await open('127.0.0.2', 'GET / HTTP/1.1\r\nhost: a\r\n\r\n');
  assert.match(String(await once(other, 'data')), /here/);
  answering[0].end('at last');
  assert.match(String(await once(slow, 'data')), /at last/);
});

test('limits concurrent requests per address', async (t) => {
  const tracker = new MemoryTracker();
  const answers: (() => void)[] = [];
  tracker.answer = () =>
    new Promise((resolve) => answers.push(() => resolve({ status: 200, body: Buffer.from('de') })));
  const app = await buildApp(tracker, { ...API_DEFAULTS, logger: new Logger(SILENT) });
  t.after(() => app.close());
  const ask = async (url: string, remoteAddress: string) => (await app.inject({ url, remoteAddress })).statusCode;
  const slow = Array.from({ length: MAX_REQUESTS_PER_SOURCE }, (_, i) => ask('/scrape', `2001:db8::${i}`));
  await waitFor('all of them', () => answers.length === slow.length);
  assert.equal(await ask('/api/v1/identity', '2001:db8::ffff'), 429);
  assert.equal(await ask('/api/v1/identity', '2001:db8:0:1::1'), 200);
  for (const answer of answers) answer();
  await Promise.all(slow);
  assert.equal(await ask('/api/v1/identity', '2001:db8::ffff'), 200);
});

test('limits event streams per address, and takes room from the address that has the most', () => {
  const streams = new EventStreams();
  const open = (source: string) => {
    const response = new FakeResponse();
    streams.open(response as never, {}, '', source);
    return response;
  };
  for (let i = 0; i < MAX_STREAMS_PER_SOURCE; i++) open('192.0.2.1');
  assert.throws(() => open('192.0.2.1'), { statusCode: 429, code: 'TOO_MANY' });
  const local = Array.from({ length: MAX_STREAMS - MAX_STREAMS_PER_SOURCE }, () => open('this machine'));
  assert.throws(() => open('this machine'), { statusCode: 503, code: 'TOO_MANY' });
  const other = open('192.0.2.2');
  assert.deepEqual([local.at(-1)?.destroyed, local[0].destroyed, other.destroyed], [true, false, false]);
  assert.equal(streams.size, MAX_STREAMS);
});

/** The parts of a response that EventStreams uses. */
class FakeResponse {
  destroyed = false;
  writeHead(): void {}
  write(): void {}
  once(): void {}
  destroy(): void {
    this.destroyed = true;
  }
}
