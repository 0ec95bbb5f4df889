import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { type TestContext, test } from 'node:test';
import { proxyFor } from '../../net/http/proxy.ts';
import { TestSite } from './testing/test-site.ts';
import { UrlUser } from './testing/url-user.ts';
import { realWeb } from './web.ts';

const BASIC = `Basic ${btoa('ann:p@ss%')}`;

function ask(t: TestContext, url: string, proxy?: TestSite) {
  return realWeb({ http_proxy: proxy?.url('') })({ url, headers: {}, isConfined: false }, {}, t.signal);
}

async function answering(t: TestContext, status: number, headers = {}): Promise<TestSite> {
  const site = await TestSite.start(t);
  site.answer = (_request, response) => response.writeHead(status, headers).end();
  return site;
}

test('credentials follow redirects only while these stay at their origin', async (t) => {
  const home = await TestSite.start(t);
  const cdn = await TestSite.start(t);
  const next: Record<string, string> = { '/a': '/b', '/b': home.url('c'), '/c': cdn.url() };
  home.answer = (request, response) =>
    request.url! in next ? response.writeHead(302, { location: next[request.url!] }).end() : response.end(home.bytes);
  cdn.answer = (_request, response) => response.writeHead(302, { location: home.url('back') }).end();
  const user = await UrlUser.open(t);
  await user.get(home.url('a').replace('//', '//ann:p%40ss%@'), { headers: { 'X-Key': 'key' } });
  const seen = ({ requests }: TestSite) => requests.map(({ headers }) => [headers.authorization, headers['x-key']]);
  const none = [undefined, undefined];
  assert.deepEqual(seen(home), [[BASIC, 'key'], [BASIC, 'key'], [BASIC, 'key'], none]);
  assert.deepEqual(seen(cdn), [none]);
});

test('a list on another server gets no credentials', async (t) => {
  const site = await TestSite.start(t);
  const lists = await TestSite.start(t);
  lists.bytes = Buffer.from(site.sha256);
  const user = await UrlUser.open(t);
  const { web } = await user.get(site.url(), { sha256: lists.url(), headers: { cookie: 'a' }, share: true });
  assert.deepEqual([site.requests[0].headers.cookie, lists.requests[0].headers.cookie], ['a', undefined]);
  assert.equal(web?.isShared, true);
});

test('the login of a proxy needs no escapes, and an escape is one byte', async (t) => {
  const proxy = await answering(t, 200);
  const literal = [...' !"#$%&\'()*+,-./:;<=>?@[\\]^_`{|}~ä€'].map((each) => `x${each}y:1${each}z`);
  const logins = new Map(literal.map((login) => [login, Buffer.from(login)]));
  logins.set('x%5Cy:%e4%2541', Buffer.from('x\\y:ä%41', 'latin1'));
  for (const [typed, bytes] of logins) {
    for (const scheme of ['http://', '']) {
      const variables = { http_proxy: proxy.url('').replace('http://', () => `${scheme}${typed}@`) };
      const url = 'http://files.invalid/a';
      assert.equal(proxyFor(new URL(url), variables)?.hostname, '127.0.0.1', typed);
      await realWeb(variables)({ url, headers: {}, isConfined: false }, {}, AbortSignal.any([t.signal]));
      assert.equal(proxy.requests.pop()?.headers['proxy-authorization'], `Basic ${bytes.toString('base64')}`, typed);
    }
  }
});

test('a certificate must be trusted', async (t) => {
  const site = await TestSite.start(t, { isSecure: true });
  await assert.rejects(ask(t, site.url()), { message: /does not trust/ });
});

test('an answer of the server through the proxy counts', async (t) => {
  const site = await TestSite.start(t);
  for (const [status, headers] of [[404], [401], [429], [503, { 'retry-after': '9' }]] as const) {
    assert.equal((await ask(t, site.url(), await answering(t, status, headers))).status, status);
  }
  assert.deepEqual(site.requests, []);
});

test('a proxy that is busy for a tunnel counts as a busy server', async (t) => {
  for (const [head, isBusy] of [
    ['503 Busy\r\nRetry-After: 1', true],
    ['504 Late', true],
    ['503 Unknown host', false],
  ]) {
    const proxy = createServer((socket) => socket.on('error', () => {}).end(`HTTP/1.1 ${head}\r\n\r\n`));
    await once(proxy.listen(0, '127.0.0.1'), 'listening');
    t.after(() => proxy.close());
    const web = realWeb({ https_proxy: `127.0.0.1:${proxy.address().port}` });
    const asked = web({ url: 'https://files.invalid/a', headers: {}, isConfined: false }, {}, t.signal);
    assert.equal(
      await asked.then(
        ({ status }) => status,
        ({ code }) => code,
      ),
      isBusy ? Number.parseInt(head, 10) : 'UNREACHABLE',
    );
  }
});
