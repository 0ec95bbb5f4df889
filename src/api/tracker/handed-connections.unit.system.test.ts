import assert from 'node:assert/strict';
import { once } from 'node:events';
import { closeSync, openSync, readdirSync } from 'node:fs';
import type { Server } from 'node:http';
import { createConnection, type Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import { acceptDescriptors } from '../../../test/harness/accept-descriptors.ts';
import { MemoryTracker, OPERATOR_TOKEN } from '../../../test/harness/memory-tracker.ts';
import { Logger, SILENT } from '../../runtime/logger.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { ANNOUNCES_PER_SOURCE } from '../access/announce-queues.ts';
import { MAX_PIPELINED } from '../access/request-limits.ts';
import { createHttpServer, type TIMEOUTS } from '../http-server.ts';
import { ErrorSchema } from '../schemas.ts';
import { API_DEFAULTS } from './api-settings.ts';
import { buildApp } from './app.ts';
import { type HandedConnections, handedConnections } from './handed-connections.ts';

const SHORT = { headersMs: 300, requestMs: 300, keepAliveMs: 300, silenceMs: 5_000, checkMs: 50 };
const AS_OPERATOR = `Host: localhost\r\nAuthorization: Bearer ${OPERATOR_TOKEN}\r\n`;
const linuxOnly = { skip: process.platform !== 'linux' && 'descriptors are handed over on Linux only' };

interface Stage {
  readonly tracker: MemoryTracker;
  readonly connections: HandedConnections;
  readonly server: Server;
  readonly port: number;
  readonly errors: unknown[];
}

/** Builds a server that does not listen, and a listener that hands over descriptors to it. */
async function stage(
  t: TestContext,
  options: { minimumHead?: number; host?: string; maxConnections?: number; timeouts?: typeof TIMEOUTS } = {},
): Promise<Stage> {
  const tracker = new MemoryTracker();
  tracker.answer = ({ query }) => ({ status: 200, body: Buffer.from(`<${query}>`) });
  const errors: unknown[] = [];
  const app = await buildApp(tracker, { ...API_DEFAULTS, logger: new Logger(SILENT) });
  const server = createHttpServer(options.timeouts).on('request', app.routing);
  const { maxConnections } = options;
  const connections = handedConnections(server, {
    onError: (error) => errors.push(error),
    ...(maxConnections !== undefined && { maxConnections }),
  });
  const listener = await acceptDescriptors((connection) => connections.accept(connection), options);
  t.after(async () => {
    await Promise.all([listener[Symbol.asyncDispose](), connections.close(), app.close()]);
    server.close();
  });
  return { tracker, connections, server, port: listener.port, errors };
}

/** Connects a client that records what it receives. */
async function connect(
  t: TestContext,
  port: number,
  host = '127.0.0.1',
): Promise<{ socket: Socket; got: () => string }> {
  const socket = createConnection({ port, host, allowHalfOpen: true });
  const chunks: Buffer[] = [];
  socket.on('data', (chunk: Buffer) => chunks.push(chunk));
  socket.on('error', () => {});
  t.after(() => socket.destroy());
  await once(socket, 'connect');
  return { socket, got: () => Buffer.concat(chunks).toString('latin1') };
}

const get = (query: string, headers = '') => `GET /announce?${query} HTTP/1.1\r\nHost: localhost\r\n${headers}\r\n`;
const bodies = (received: string) => [...received.matchAll(/<([^>]*)>/g)].map(([, query]) => query);
const ended = (socket: Socket) => (socket.readableEnded ? undefined : once(socket, 'end'));

test('answers a request that was read before the hand-over', linuxOnly, async (t) => {
  const { tracker, port } = await stage(t);
  const { socket, got } = await connect(t, port);
  socket.write(get('one', 'Connection: close\r\n'));
  await ended(socket);
  assert.match(got(), /^HTTP\/1\.1 200 OK\r\n/);
  assert.deepEqual(bodies(got()), ['one']);
  assert.deepEqual(tracker.asked, [{ path: '/announce', query: 'one', remoteAddress: '127.0.0.1' }]);
});

test('serves IPv6 connections', linuxOnly, async (t) => {
  const { tracker, port } = await stage(t, { host: '::1' });
  const { socket } = await connect(t, port, '::1');
  socket.write(get('six', 'Connection: close\r\n'));
  await ended(socket);
  assert.equal(tracker.asked[0].remoteAddress, '::1');
});

test('reassembles a request that the hand-over split at any byte', linuxOnly, async (t) => {
  const request = get('cut', 'X-Filler: abc\r\nConnection: close\r\n');
  for (let cut = 0; cut <= request.length; cut++) {
    const { port } = await stage(t, { minimumHead: cut });
    const { socket, got } = await connect(t, port);
    socket.setNoDelay(true);
    socket.write(request.slice(0, cut));
    // The rest may arrive before, during or after the hand-over.
    if (cut % 2 === 0) await new Promise(setImmediate);
    socket.write(request.slice(cut));
    await ended(socket);
    assert.deepEqual(bodies(got()), ['cut'], `cut at ${cut}`);
  }
});

test('answers a request that arrives byte by byte', linuxOnly, async (t) => {
  const { port } = await stage(t);
  const { socket, got } = await connect(t, port);
  socket.setNoDelay(true);
  for (const byte of get('slow', 'Connection: close\r\n')) {
    socket.write(byte);
    await new Promise(setImmediate);
  }
  await ended(socket);
  assert.deepEqual(bodies(got()), ['slow']);
});

test('keeps the connection open for more requests', linuxOnly, async (t) => {
  const { port, connections } = await stage(t);
  const { socket, got } = await connect(t, port);
  for (let n = 0; n < 5; n++) {
    socket.write(get(String(n)));
    await waitFor(`answer ${n}`, () => bodies(got()).length === n + 1);
  }
  assert.equal(connections.size, 1);
});

test('answers pipelined requests in order', linuxOnly, async (t) => {
  const { port, tracker } = await stage(t);
  // The first reply takes longest, so only the server can put the replies in order.
  tracker.answer = async ({ query }) => {
    for (let turn = Number(query); turn < 20; turn++) await new Promise(setImmediate);
    return { status: 200, body: Buffer.from(`<${query}>`) };
  };
  const { socket, got } = await connect(t, port);
  const expected = Array.from({ length: 40 }, (_, n) => String(n));
  const all = expected.map((query) => get(query)).join('');
  socket.write(all.slice(0, 1_000));
  await new Promise(setImmediate);
  socket.write(all.slice(1_000));
  await waitFor('all answers', () => bodies(got()).length === expected.length);
  assert.deepEqual(bodies(got()), expected);
});

test('reads a long pipeline only as fast as it is answered', linuxOnly, async (t) => {
  const { port, tracker, server } = await stage(t);
  let read = 0;
  server.on('request', () => read++);
  const released = Promise.withResolvers<void>();
  tracker.answer = async ({ query }) => {
    await released.promise;
    return { status: 200, body: Buffer.from(`<${query}>`) };
  };
  const { socket, got } = await connect(t, port);
  const expected = Array.from({ length: 5 * MAX_PIPELINED }, (_, n) => String(n));
  socket.write(expected.map((query) => get(query, `X-Filler: ${'x'.repeat(500)}\r\n`)).join(''));
  await waitFor('the first requests', () => tracker.asked.length >= MAX_PIPELINED);
  for (let turn = 0; turn < 100; turn++) await new Promise(setImmediate);
  assert.ok(read < 2 * MAX_PIPELINED, `${read} were read`);
  assert.equal(tracker.asked.length, ANNOUNCES_PER_SOURCE.running);
  released.resolve();
  await waitFor('all answers', () => bodies(got()).length === expected.length);
  assert.deepEqual(bodies(got()), expected);
});

test('reads the rest of a pipeline although its replies cannot be sent, then closes', linuxOnly, async (t) => {
  const { port, tracker, connections } = await stage(t);
  const released = Promise.withResolvers<void>();
  tracker.answer = () => released.promise.then(() => ({ status: 200, body: Buffer.from('de') }));
  const { socket } = await connect(t, port);
  const requests = get('event=stopped').repeat(MAX_PIPELINED);
  socket.write(requests);
  await waitFor('the server to stop reading', () => tracker.asked.length === MAX_PIPELINED);
  await new Promise((sent) => socket.setNoDelay().write(requests, sent));
  await once(socket.resetAndDestroy(), 'close');
  released.resolve();
  await waitFor('the connection to be gone', () => connections.size === 0);
  await waitFor('all announces', () => tracker.asked.length === 2 * MAX_PIPELINED);
});

test('of the announces that have waited long for a client that left, only `stopped` counts', linuxOnly, async (t) => {
  const { port, tracker, server } = await stage(t);
  const released = Promise.withResolvers<void>();
  tracker.answer = () => released.promise.then(() => ({ status: 200, body: Buffer.from('de') }));
  const { running } = ANNOUNCES_PER_SOURCE;
  (await connect(t, port)).socket.write(get('first').repeat(running));
  await waitFor('the first announces', () => tracker.asked.length === running);
  const hasLeft = once(server, 'connection').then(([served]) => once(served, 'end'));
  const { socket } = await connect(t, port);
  socket.end(get('event=started') + get('event=stopped'));
  await hasLeft;
  const later = performance.now() + 5_000;
  t.mock.method(performance, 'now', () => later);
  released.resolve();
  await ended(socket);
  assert.deepEqual(
    tracker.asked.slice(running).map(({ query }) => query),
    ['event=stopped'],
  );
});

test('delivers all pipelined replies to a client that reads late', linuxOnly, async (t) => {
  const { port, tracker } = await stage(t);
  const filler = 'x'.repeat(256 * 1024);
  tracker.answer = ({ query }) => ({ status: 200, body: Buffer.from(`<${query}>${filler}`) });
  const { socket, got } = await connect(t, port);
  socket.pause();
  const expected = Array.from({ length: 200 }, (_, n) => String(n));
  socket.write(expected.map((query) => get(query)).join(''));
  await waitFor('the first requests', () => tracker.asked.length > 0);
  socket.resume();
  await waitFor('all answers', () => bodies(got()).length === expected.length);
  assert.deepEqual(bodies(got()), expected);
});

test('reads a body that the hand-over split', linuxOnly, async (t) => {
  const body = JSON.stringify({ sha1s: Array.from({ length: 500 }, (_, i) => i.toString(16).padStart(40, '0')) });
  const request = `POST /api/v1/admission/allow HTTP/1.1\r\n${AS_OPERATOR}Content-Type: application/json\r\nContent-Length: ${body.length}\r\nConnection: close\r\n\r\n${body}`;
  const { port, tracker } = await stage(t);
  const { socket, got } = await connect(t, port);
  socket.write(request.slice(0, 700));
  await new Promise(setImmediate);
  socket.write(request.slice(700));
  await ended(socket);
  assert.match(got(), /^HTTP\/1\.1 204 /);
  assert.equal((await tracker.admission({ list: 'allow', limit: 1_000 })).sha1s.length, 500);
});

test('answers a client that closes its sending side after the request', linuxOnly, async (t) => {
  const { port, tracker } = await stage(t);
  tracker.answer = async ({ query }) => {
    // Meanwhile the client's FIN arrives.
    for (let turn = 0; turn < 20; turn++) await new Promise(setImmediate);
    return { status: 200, body: Buffer.from(`<${query}>`) };
  };
  const { socket, got } = await connect(t, port);
  socket.end(get('half'));
  await ended(socket);
  assert.deepEqual(bodies(got()), ['half']);
});

test('answers unreadable, oversized and stalled requests with an error, then closes', linuxOnly, async (t) => {
  const { port, connections } = await stage(t);
  // Otherwise a stall could make the server lose patience before it has read the others.
  const impatient = await stage(t, { timeouts: SHORT });
  const huge = 'y'.repeat(20_000);
  const cases: [why: string, bytes: string, status: number][] = [
    ['not HTTP', 'EHLO tracker\r\n\r\n', 400],
    ['TLS', '\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03', 400],
    ['a huge header', `GET / HTTP/1.1\r\nHost: a\r\nX-Huge: ${huge}\r\n\r\n`, 431],
    ['a huge URL', `GET /${huge} HTTP/1.1\r\nHost: a\r\n\r\n`, 431],
    ['a header line without end', `GET / HTTP/1.1\r\nHost: a\r\nX-Huge: ${huge}`, 431],
    ['half a request', 'GET /announce?half HTTP/1.1\r\nHo', 408],
    [
      'half a body',
      `PUT /api/v1/admission/mode HTTP/1.1\r\n${AS_OPERATOR}Content-Type: application/json\r\nContent-Length: 100\r\n\r\n{`,
      408,
    ],
  ];
  for (const [why, bytes, status] of cases) {
    const { socket, got } = await connect(t, status === 408 ? impatient.port : port);
    socket.write(bytes, 'latin1');
    await ended(socket);
    const [head, body] = got().split('\r\n\r\n');
    assert.ok(head.startsWith(`HTTP/1.1 ${status} `), `${why}: ${head}`);
    ErrorSchema.parse(JSON.parse(body));
  }
  await waitFor('the connections to be gone', () => connections.size + impatient.connections.size === 0);
});

test('closes connections that are silent from the start or become silent', linuxOnly, async (t) => {
  const ofSilent = await stage(t, { minimumHead: 0, timeouts: SHORT });
  // Its connections are handed over together with their first request, which therefore cannot be late.
  const ofOthers = await stage(t, { timeouts: SHORT });
  const silent = await connect(t, ofSilent.port);
  const once = await connect(t, ofOthers.port);
  once.socket.write(get('once'));
  await Promise.all([ended(silent.socket), ended(once.socket)]);
  assert.deepEqual(bodies(once.got()), ['once']);
  for (const { connections } of [ofSilent, ofOthers]) {
    await waitFor('the connections to be gone', () => connections.size === 0);
  }
});

test('answers a request that waits for the tables longer than a connection may be silent', linuxOnly, async (t) => {
  const { tracker, server, port } = await stage(t, { timeouts: { ...SHORT, silenceMs: 200 } });
  const wasSilent = new Promise((resolve) => server.once('request', ({ socket }) => socket.once('timeout', resolve)));
  const contents = tracker.contents.bind(tracker);
  tracker.contents = (query) => wasSilent.then(() => contents(query));
  const { socket, got } = await connect(t, port);
  socket.write('GET /api/v1/contents HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n');
  await ended(socket);
  assert.match(got(), /^HTTP\/1.1 200 /);
});

test('closes connections above the limit, and serves new ones when there is room', linuxOnly, async (t) => {
  const { port, connections } = await stage(t, { maxConnections: 2 });
  const first = await connect(t, port);
  const second = await connect(t, port);
  for (const { socket, got } of [first, second]) {
    socket.write(get('in'));
    await waitFor('an answer', () => bodies(got()).length === 1);
  }
  const third = await connect(t, port);
  third.socket.write(get('out'));
  await waitFor('the third to be closed', () => third.socket.closed || third.socket.readableEnded);
  assert.equal(third.got(), '');
  first.socket.destroy();
  await waitFor('room', () => connections.size === 1);
  const fourth = await connect(t, port);
  fourth.socket.write(get('in again'.replaceAll(' ', '+')));
  await waitFor('an answer', () => bodies(fourth.got()).length === 1);
});

test('leaks no descriptor, however connections end', linuxOnly, async (t) => {
  const { port, connections } = await stage(t);
  const descriptors = () => readdirSync('/proc/self/fd').length;
  const round = async () => {
    await Promise.all(
      Array.from({ length: 60 }, async (_, n) => {
        const { socket } = await connect(t, port);
        if (n % 3 === 0) socket.write(get('x', 'Connection: close\r\n'));
        else if (n % 3 === 1) socket.write('garbage\r\n\r\n');
        else {
          // Reset in the middle of a request.
          socket.write('GET /announce?');
          await waitFor('the hand-over', () => connections.size > 0);
          socket.resetAndDestroy();
          return;
        }
        await ended(socket);
        socket.destroy();
      }),
    );
    await waitFor('the connections to be gone', () => connections.size === 0);
  };
  await round();
  const before = descriptors();
  for (let n = 0; n < 5; n++) await round();
  await waitFor(`at most ${before} descriptors`, () => descriptors() <= before);
});

test('closes and reports a descriptor that is not a connection', linuxOnly, async (t) => {
  const { connections, errors } = await stage(t);
  const fd = openSync('/dev/null', 'r');
  connections.accept({ fd, head: new Uint8Array() });
  assert.equal(errors.length, 1);
  assert.throws(() => closeSync(fd), { code: 'EBADF' });
  assert.equal(connections.size, 0);
});

test(
  'closes idle connections at the end, finishes replies in progress, and serves no new connection',
  linuxOnly,
  async (t) => {
    const { port, connections, tracker } = await stage(t);
    const idle = await connect(t, port);
    idle.socket.write(get('idle'));
    await waitFor('an answer', () => bodies(idle.got()).length === 1);
    let finish!: () => void;
    const finished = new Promise<void>((resolve) => {
      finish = resolve;
    });
    tracker.answer = async ({ query }) => {
      await finished;
      return { status: 200, body: Buffer.from(`<${query}>`) };
    };
    const busy = await connect(t, port);
    busy.socket.write(get('busy'));
    await waitFor('the request', () => tracker.asked.length === 2);
    const closed = connections.close();
    // Immediately, because requests in progress get only a second.
    finish();
    await ended(idle.socket);
    const late = await connect(t, port);
    late.socket.write(get('late'));
    await closed;
    await waitFor('the answer', () => bodies(busy.got()).length === 1);
    await waitFor('the late one to be closed', () => late.socket.closed || late.socket.readableEnded);
    assert.equal(late.got(), '');
  },
);
