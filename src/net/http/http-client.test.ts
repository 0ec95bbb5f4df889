import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { Readable } from 'node:stream';
import { type TestContext, test } from 'node:test';
import { CodedError } from '../../runtime/coded-error.ts';
import { Emitter } from '../../runtime/emitter.ts';
import { testScope } from '../../runtime/testing/test-scope.ts';
import { ConnectionPool } from './connection-pool.ts';
import { type HttpTarget, httpRequest, keepAliveAgent } from './http-client.ts';
import { readBody } from './reply-body.ts';
import { withTimeLimits } from './time-limits.ts';

const HOST = '127.0.0.1';

async function serve(t: TestContext, listener?: RequestListener) {
  const server = createServer(listener);
  await once(server.listen(0, HOST), 'listening');
  t.after(() => server.close().closeAllConnections());
  return { server, url: new URL(`http://${HOST}:${(server.address() as AddressInfo).port}/`) };
}

test('the guard chooses the address of each server, and can refuse a redirect', async (t) => {
  const asked: unknown[] = [];
  const { url } = await serve(t, (request, response) => {
    asked.push(request.url);
    response.writeHead(302, { location: `${request.url}x` }).end();
  });
  url.hostname = 'only-the-guard-knows.invalid';
  const redirectors: unknown[] = [];
  const guard = async (target: HttpTarget) => {
    redirectors.push(target.redirectedBy);
    if (target.url.pathname === '/xx') throw new CodedError('NOT_ALLOWED', 'no');
    return { addresses: [{ address: HOST, family: 4 }] };
  };
  await assert.rejects(httpRequest({ url }, { signal: t.signal, maxRedirects: 5, guard }), { code: 'NOT_ALLOWED' });
  assert.deepEqual(asked, ['/', '/x']);
  assert.deepEqual(redirectors, [undefined, HOST, HOST]);
});

test('a redirect is not followed unless the caller asks for that', async (t) => {
  const { url } = await serve(t, (request, response) => request.pipe(response.writeHead(307, { location: '/' })));
  const body = Buffer.from('secret');
  const { status, response } = await httpRequest({ url }, { signal: t.signal, method: 'DELETE', body });
  assert.equal(status, 307);
  assert.deepEqual(await readBody(response, body.length), body);
});

test('only a GET is repeated if its kept connection breaks', async (t) => {
  const asked: unknown[] = [];
  const used = new Set<unknown>();
  const { url } = await serve(t, ({ method, socket }, response) => {
    asked.push(method);
    if (used.has(socket)) socket.destroy();
    else response.end();
    used.add(socket);
  });
  const agent = keepAliveAgent(url);
  const ask = async (method: string) => {
    const { response } = await httpRequest({ url }, { signal: t.signal, method, agent });
    await readBody(response, 0);
  };
  await ask('GET');
  await ask('GET');
  await assert.rejects(ask('POST'), { code: 'DROPPED' });
  assert.deepEqual(asked, ['GET', 'GET', 'GET', 'POST']);
});

test('a body that cannot be read fails the request with its own error', async (t) => {
  const { url } = await serve(t);
  const cause = new Error('unreadable');
  const body = { stream: new Readable({ read: () => body.stream.destroy(cause) }), length: 1 };
  await assert.rejects(httpRequest({ url }, { signal: t.signal, method: 'POST', body }), { cause });
});

test('a server with new addresses gets new connections, and a running reply continues', async (t) => {
  const { url, server } = await serve(t);
  const addresses = [{ address: HOST, family: 4 }];
  const pool = new ConnectionPool({ lookUp: async () => [...addresses] });
  t.after(() => pool.close());
  const guard = () => pool.routeTo(url, t.signal);
  const reply = httpRequest({ url }, { signal: t.signal, guard });
  const [{ socket }, response] = await once(server, 'request');
  const first = await guard();
  assert.equal(await guard(), first);
  addresses.push({ address: '127.0.0.2', family: 4 });
  assert.notEqual((await guard()).agent, first.agent);
  server.keepAliveTimeout = 0;
  response.end('whole');
  assert.equal(String(await readBody((await reply).response, 100)), 'whole');
  await once(socket, 'close');
});

for (const { drops, message } of [
  { drops: 3, message: 'sent nothing for 10 seconds' },
  { drops: 6, message: 'did not answer within 55 seconds' },
]) {
  test(`a request fails if the server ${message}`, async (t) => {
    const { scope, clock } = testScope(t);
    const { url, server } = await serve(t);
    const arrivals = new Emitter();
    const body = withTimeLimits(scope, { timeoutMs: 55_000, silenceMs: 10_000 }, async (signal, onData) => {
      arrivals.on(onData);
      const { response } = await httpRequest({ url }, { signal });
      return await readBody(response, 100, () => arrivals.emit());
    });
    const [{ socket }] = await once(server, 'request');
    // Without a length, the end of the connection looks like the end of the body.
    socket.write('HTTP/1.0 200 OK\r\n\r\n');
    for (let i = 0; i < drops; i++) {
      clock.tick(9_000);
      socket.write('x');
      await new Promise<void>((resolve) => arrivals.on(resolve));
    }
    clock.tick(10_000);
    await assert.rejects(body, { code: 'TIMED_OUT', message });
    assert.equal(clock.pendingTimers, 0);
  });
}

test('closing the scope ends a request and its connection', async (t) => {
  const { scope } = testScope(t);
  const { url, server } = await serve(t);
  const reply = withTimeLimits(scope, { timeoutMs: 1_000 }, (signal) => httpRequest({ url }, { signal }));
  const [, response] = await once(server, 'request');
  await Promise.all([scope.close(), assert.rejects(reply, { name: 'AbortError' }), once(response, 'close')]);
});
