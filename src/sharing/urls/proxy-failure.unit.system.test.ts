// In these tests, one address belongs to two servers: `near` on the direct route, and `far` behind the proxy.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { type TestContext, test } from 'node:test';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { TestSite } from './testing/test-site.ts';
import { UrlUser } from './testing/url-user.ts';
import { realWeb } from './web.ts';

const NOT_CONNECTED = { via: '1.1 squid', 'x-squid-error': 'ERR_CONNECT_FAIL 111' };

async function twoServers(t: TestContext, kind: 'http' | 'socks4', keeps?: 'everything') {
  const near = await TestSite.start(t);
  const far = await TestSite.start(t);
  const tunnel = { isUp: true, refusals: 0 };
  const socks = createServer((client) => {
    client.on('error', () => {});
    client.once('data', () => {
      client.write(Uint8Array.of(0, tunnel.isUp ? 90 : 91, 0, 0, 0, 0, 0, 0));
      if (!tunnel.isUp) return void tunnel.refusals++;
      const onward = connect(Number(new URL(far.url()).port), '127.0.0.1').on('error', () => client.destroy());
      client.pipe(onward).pipe(client);
    });
  });
  await once(socks.listen(0, '127.0.0.1'), 'listening');
  t.after(() => socks.close());
  const { port } = socks.address() as AddressInfo;
  const variables = { all_proxy: kind === 'http' ? far.url('') : `socks4://127.0.0.1:${port}`, no_proxy: '' };
  const user = await UrlUser.open(t, keeps, { web: realWeb(variables) });
  const assertOnlyFar = () => {
    user.assertHas(far);
    assert.equal(near.connections, 0);
  };
  return { near, far, tunnel, variables, user, assertOnlyFar };
}

async function closedProxy(): Promise<string> {
  await using server = createServer();
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** Sets the next replies. After them, the site sends its file. */
function answerWith(site: TestSite, ...replies: ('file' | 'drop' | [number, Record<string, string>?])[]): void {
  site.answer = (request, response) => {
    const reply = replies.shift() ?? 'file';
    if (reply === 'file') site.send(request, response);
    else if (reply === 'drop') response.destroy();
    else response.writeHead(...reply).end();
  };
}

for (const [failure, kind, reply] of [
  ['is down', 'http'],
  ['is no URL', 'http'],
  ['refuses the tunnel', 'socks4'],
  ['drops the connection', 'http', 'drop'],
  ['asks for a login', 'http', [407]],
  ['fails', 'http', [503]],
  ['does not reach the server', 'http', [503, NOT_CONNECTED]],
  ['forbids the server', 'http', [403, { server: 'tinyproxy' }]],
]) {
  test(`nothing bypasses a proxy that ${failure}, until no_proxy says so`, async (t) => {
    const { near, far, tunnel, variables, user } = await twoServers(t, kind);
    tunnel.isUp = false;
    if (reply) answerWith(far, ...Array(100).fill(reply));
    if (failure === 'is down') variables.all_proxy = await closedProxy();
    if (failure === 'is no URL') variables.all_proxy = 'ftp://proxy';
    for (const options of [{}, { sha256: near.sha256 }, { sha256: near.url('SUMS') }]) {
      await assert.rejects(user.get(near.url(), options), /add 127\.0\.0\.1 to no_proxy/);
    }
    assert.equal(near.connections, 0);
    variables.no_proxy = '127.0.0.1';
    await user.get(near.url());
    user.assertHas(near);
  });
}

test('a download that breaks off waits for the server behind the proxy', async (t) => {
  const { near, far, user, assertOnlyFar } = await twoServers(t, 'http');
  far.stops.push('cut');
  answerWith(far, 'file', [503, NOT_CONNECTED]);
  await user.get(near.url());
  assertOnlyFar();
});

test("the proxy of a request replaces the peer's own, also after a restart and for its list of digests", async (t) => {
  const { near, far, variables, user, assertOnlyFar } = await twoServers(t, 'http', 'everything');
  const proxies = { http_proxy: variables.all_proxy };
  variables.all_proxy = '';
  far.answer = (request, response) =>
    request.url!.endsWith('SUMS') ? response.end(far.sha256) : far.send(request, response);
  await user.getHalf(far, { proxies, sha256: near.url('SUMS') }, near.url());
  await user.restart();
  await waitFor('the file', () => user.has() && user.names.length === 1);
  assertOnlyFar();
  await assert.rejects(user.peer.get(near.url(), { proxies, isConfined: true }), /only the peer's own user/);
});
