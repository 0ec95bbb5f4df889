import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import { CodedError } from '../../runtime/coded-error.ts';
import { Emitter } from '../../runtime/emitter.ts';
import { testScope } from '../../runtime/testing/test-scope.ts';
import { type HttpTarget, httpRequest } from './http-client.ts';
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
