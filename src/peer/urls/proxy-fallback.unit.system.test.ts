// In these tests, one address belongs to two servers: `near` on the direct route, and `far` behind the proxy.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { type TestContext, test } from 'node:test';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { TestSite } from './testing/test-site.ts';
import { UrlUser } from './testing/url-user.ts';
import { realWeb } from './web.ts';

const WITH_TOKEN = { headers: { authorization: 'Bearer token' } };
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

for (const [what, kind, replies, options] of [
  ['503 through SOCKS', 'socks4', [[503], [503]]],
  ['a dropped connection through SOCKS', 'socks4', ['drop', 'drop']],
  ['a forwarded 503', 'http', [[503, { via: '1.1 proxy' }], [503], [503]]],
  ['one 503 of unknown origin', 'http', [[503]]],
  ['several 503 of unknown origin, with a token', 'http', [[503], [503], [503]], WITH_TOKEN],
  ['a redirect that fails', 'http', [[302, { location: '/next' }], [503], [503]]],
]) {
  test(`a download stays with the proxy after ${what}`, async (t) => {
    const { near, far, user, assertOnlyFar } = await twoServers(t, kind);
    answerWith(far, ...replies);
    await user.get(near.url(), options);
    assertOnlyFar();
  });
}

test('only a request without secrets leaves a SOCKS proxy that does not connect', async (t) => {
  const { near, tunnel, user } = await twoServers(t, 'socks4');
  tunnel.isUp = false;
  await assert.rejects(user.get(near.url(), WITH_TOKEN), /through the proxy .*add 127\.0\.0\.1 to no_proxy/);
  await assert.rejects(user.get(near.url('file.bin?key=1')), /through the proxy/);
  assert.equal(near.connections, 0);
  await user.get(near.url());
  user.assertHas(near);
});

for (const [failure, reply] of [
  ['is down'],
  ['asks for a login', [407]],
  ['does not reach the server', [503, NOT_CONNECTED]],
  ['forbids the server', [403, { server: 'tinyproxy' }]],
]) {
  test(`a token, a login or a query never bypasses an HTTP proxy that ${failure}`, async (t) => {
    const { near, far, variables, user } = await twoServers(t, 'http');
    if (reply) far.answer = (_request, response) => response.writeHead(...reply).end();
    else variables.all_proxy = await closedProxy();
    for (const [url, options] of [
      [near.url(), WITH_TOKEN],
      [near.url().replace('//', '//anna:secret@')],
      [near.url('file.bin?key=1')],
      [near.url('file.bin?download')],
    ]) {
      await assert.rejects(user.get(url, options), /add 127\.0\.0\.1 to no_proxy/);
    }
    assert.equal(near.connections, 0);
  });
}

test('a query does not follow its list of digests around the proxy', async (t) => {
  const { near, far, user } = await twoServers(t, 'http');
  far.answer = (_request, response) => response.writeHead(407).end();
  near.answer = (_request, response) => response.end(near.sha256);
  await assert.rejects(user.get(near.url('file.bin?key=1'), { sha256: near.url('SUMS') }), /407/);
  assert.equal(near.requests.length, 1);
});

test('a download that has left the proxy does not return to it', async (t) => {
  const { near, far, user } = await twoServers(t, 'http');
  answerWith(far, [503, NOT_CONNECTED]);
  near.stops.push('cut');
  await user.get(near.url());
  user.assertHas(near);
  assert.equal(far.requests.length, 1);
});

test('a download that breaks off waits for the server behind the proxy', async (t) => {
  const { near, far, user, assertOnlyFar } = await twoServers(t, 'http');
  far.stops.push('cut');
  answerWith(far, 'file', [503, NOT_CONNECTED]);
  await user.get(near.url());
  assertOnlyFar();
});

test('a file takes the route of its list of digests', async (t) => {
  const { near, far, user } = await twoServers(t, 'http');
  far.answer = ({ url }, response) =>
    url!.endsWith('SUMS') ? response.end(far.sha256) : response.writeHead(407).end();
  await assert.rejects(user.get(near.url(), { sha256: near.url('SUMS') }), /407/);
  assert.equal(near.connections, 0);
});

for (const paused of [false, true]) {
  test(`a restarted peer keeps the route of a ${paused ? 'paused' : 'begun'} download`, async (t) => {
    const { near, far, tunnel, user, assertOnlyFar } = await twoServers(t, 'socks4', 'everything');
    const { sha1 } = await (paused ? user.peer.get(near.url(), { paused }) : user.getHalf(far, {}, near.url()));
    tunnel.isUp = false;
    await user.restart();
    if (paused) await user.peer.resume(sha1);
    await waitFor('a refusal', () => tunnel.refusals > 0);
    tunnel.isUp = true;
    await waitFor('the file', () => user.has() && user.names.length === 1);
    assertOnlyFar();
  });
}

test('a repeated command completes its part only through the proxy', async (t) => {
  const { near, far, tunnel, user } = await twoServers(t, 'socks4');
  await user.getHalf(far, {}, near.url());
  await user.restart();
  tunnel.isUp = false;
  const repeated = user.get(near.url());
  await waitFor('two refusals', () => tunnel.refusals > 1);
  tunnel.isUp = true;
  await repeated;
  user.assertHas(far);
  assert.equal(far.askedRanges.at(-1), `bytes=${far.half}-`);
});

test('equal validators do not join the bytes of two routes', async (t) => {
  const { near, far, variables, user } = await twoServers(t, 'http');
  await user.getHalf(far, {}, near.url());
  await user.restart();
  variables.no_proxy = '*';
  await user.get(near.url());
  user.assertHas(near);
});
