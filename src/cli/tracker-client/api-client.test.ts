import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import { z } from 'zod';
import { freePorts } from '../../../test/harness/free-ports.ts';
import { askApi, askChange, askFile, askText } from './api-client.ts';

const schema = z.object({ answer: z.number() });

async function serve(t: TestContext, listener: RequestListener) {
  const server = createServer(listener).listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.after(() => server.close());
  return { host: '127.0.0.1', port: (server.address() as AddressInfo).port };
}

test('validates replies against the schema', async (t) => {
  const address = await serve(t, (request, response) => response.end(`{"answer":42,"url":"${request.url}"}`));
  assert.deepEqual(await askApi(address, '/x?y', schema), { answer: 42 });
});

test("passes on an API error with its code and the tracker's message", async (t) => {
  const address = await serve(t, (_request, response) => {
    response.statusCode = 503;
    response.end('{"error":{"code":"NOT_MASTER","message":"there is no master now; try again"}}');
  });
  await assert.rejects(askApi(address, '/', schema), {
    code: 'NOT_MASTER',
    message: `the tracker at 127.0.0.1:${address.port} replied: there is no master now; try again`,
  });
});

test('rejects replies that are not from a tracker', async (t) => {
  const answers = ['<html>', '{"answer":"42"}', '', '{"error":"of another kind"}'];
  for (const answer of answers) {
    const address = await serve(t, (_request, response) => response.end(answer));
    await assert.rejects(askApi(address, '/', schema), { code: 'NOT_A_TRACKER', message: /check --tracker/ });
  }
  const endless = await serve(t, (_request, response) => {
    const write = () => {
      while (!response.destroyed && response.write('x'.repeat(65_536)));
    };
    response.on('drain', write);
    response.on('error', () => {});
    write();
  });
  await assert.rejects(askApi(endless, '/', schema), { code: 'NOT_A_TRACKER' });
});

test('reports the error page of a reverse proxy as that', async (t) => {
  for (const status of [407, 502, 503, 504]) {
    const address = await serve(t, (_request, response) => response.writeHead(status).end('<html>'));
    const expected = { code: 'UNREACHABLE', message: new RegExp(`^a proxy in front of .* HTTP status ${status}; `) };
    await assert.rejects(askApi(address, '/', schema), expected);
    await assert.rejects(askChange(address, '/', {}), expected);
    await assert.rejects(askText(address, '/'), expected);
    await assert.rejects(askFile(address, '/', {}), expected);
  }
});

test('says what to do when nothing is listening or the connection breaks', async (t) => {
  const [port] = freePorts(1);
  await assert.rejects(askApi({ host: '127.0.0.1', port }, '/', schema), {
    code: 'UNREACHABLE',
    message: /nothing is listening there; start one with its usual command or with `swarmkeeper up --lan`/,
  });
  const breaking = await serve(t, (request) => request.socket.destroy());
  await assert.rejects(askApi(breaking, '/', schema), { code: 'UNREACHABLE' });
});
