import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { Logger, SILENT } from '../runtime/logger.ts';
import { waitFor } from '../runtime/testing/wait-for.ts';
import { createApp } from './create-app.ts';
import { createHttpServer } from './http-server.ts';
import { LazyApp, NOT_LOADED } from './lazy-app.ts';

/** Serves routes that echo the body. The test decides when each load ends. */
async function serve(t) {
  const logger = new Logger(SILENT);
  const seen = { loads: [], arrived: [], routed: [], closes: 0 };
  const lazy = new LazyApp(async () => {
    const load = Promise.withResolvers();
    seen.loads.push(load);
    await load.promise;
    const app = createApp(logger);
    app.addHook('onRequest', async ({ url }) => void seen.routed.push(url));
    app.addHook('onClose', async () => void seen.closes++);
    app.post('/*', async ({ body }) => body);
    return await app.ready();
  }, logger);
  const server = createHttpServer().on('request', lazy.answer);
  server.on('request', (request) => seen.arrived.push(request));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  const { port } = server.address();
  const post = async (body) => {
    const headers = { 'content-type': 'application/json' };
    const reply = await fetch(`http://127.0.0.1:${port}/`, { method: 'POST', headers, body: JSON.stringify(body) });
    return { status: reply.status, body: await reply.json() };
  };
  return { lazy, seen, port, post };
}

const request = (path, connection = 'keep-alive') =>
  `POST ${path} HTTP/1.1\r\nHost: a\r\nConnection: ${connection}\r\nContent-Type: application/json\r\nContent-Length: 2\r\n\r\n{}`;

test('requests that arrive during the load keep their bodies and their order', async (t) => {
  const { seen, port, post } = await serve(t);
  const socket = connect(port, '127.0.0.1');
  socket.write(request('/1') + request('/2', 'close'));
  await waitFor('two requests', () => seen.arrived.length === 2);
  const body = { long: 'x'.repeat(60_000) };
  const third = post(body);
  await waitFor('the third', () => seen.arrived.length === 3);
  seen.loads[0].resolve();
  assert.deepEqual(await third, { status: 200, body });
  assert.equal((await text(socket)).match(/ 200 OK/g).length, 2);
  assert.equal((await post({})).status, 200);
  assert.deepEqual([seen.routed, seen.loads.length], [['/1', '/2', '/', '/'], 1]);
});

test('a request whose client leaves during the load reaches no route', async (t) => {
  const { seen, port, post } = await serve(t);
  const socket = connect(port, '127.0.0.1');
  socket.write(request('/left'));
  await waitFor('the request', () => seen.arrived.length === 1);
  socket.resetAndDestroy();
  await waitFor('the end of its connection', () => seen.arrived[0].socket.destroyed);
  seen.loads[0].resolve();
  await post({});
  assert.deepEqual(seen.routed, ['/']);
});

test('a stop during the load answers the waiting request, and closes the routes', async (t) => {
  const { lazy, seen, post } = await serve(t);
  const reply = post({ a: 1 });
  await waitFor('the load', () => seen.loads.length === 1);
  const closed = lazy.close();
  seen.loads[0].resolve();
  await closed;
  assert.deepEqual([await reply, seen.closes], [{ status: 200, body: { a: 1 } }, 1]);
});

test('nothing is loaded after a stop', async (t) => {
  const { lazy, seen, post } = await serve(t);
  await lazy.close();
  const { status, body } = await post({});
  assert.deepEqual([status, body.error.code, seen.loads.length], [503, 'CLOSED', 0]);
});

test('a request during a stop is refused in the same way if the routes are loaded', async (t) => {
  const { lazy, seen, post } = await serve(t);
  const first = post({});
  await waitFor('the load', () => seen.loads.length === 1);
  seen.loads[0].resolve();
  await first;
  await lazy.close();
  const { status, body } = await post({});
  assert.deepEqual([status, body.error.code], [503, 'CLOSED']);
});

test('a load that fails is reported to the client, and tried again for the next', async (t) => {
  const { seen, post } = await serve(t);
  const refused = post({});
  await waitFor('the load', () => seen.loads.length === 1);
  seen.loads[0].reject(new Error('the file is gone'));
  const { status, body } = await refused;
  assert.deepEqual([status, body.error.code], [503, NOT_LOADED]);
  const served = post({});
  await waitFor('the second load', () => seen.loads.length === 2);
  seen.loads[1].resolve();
  assert.equal((await served).status, 200);
});
