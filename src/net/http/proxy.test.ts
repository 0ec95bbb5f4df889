import assert from 'node:assert/strict';
import { test } from 'node:test';
import { proxyFor } from './proxy.ts';

const hostFor = (url: string, variables: Record<string, string>) => proxyFor(new URL(url), variables)?.host;

test('each protocol has its variable, lower case comes first, and all_proxy comes last', () => {
  const variables = {
    http_proxy: 'a:1',
    HTTP_PROXY: 'b:1',
    https_proxy: ' ',
    HTTPS_PROXY: 'https://c:1/',
    all_proxy: 'd:1',
  };
  assert.equal(hostFor('http://example.org', variables), 'a:1');
  assert.equal(hostFor('https://example.org', variables), 'c:1');
  assert.equal(hostFor('https://example.org', { http_proxy: 'a:1', ALL_PROXY: 'd:1' }), 'd:1');
  assert.equal(hostFor('https://example.org', { http_proxy: 'a:1' }), undefined);
});

test('no_proxy names domains, ports, addresses and networks', () => {
  for (const [no_proxy, excepted, other] of [
    ['example.org', 'a.example.org', 'badexample.org'],
    ['x, .Example.org', 'example.org.', 'example.com'],
    ['*.example.org,', 'a.b.example.org', 'org'],
    ['example.org:80', 'example.org', 'example.org:81'],
    ['192.0.2.1', '192.0.2.1:81', '192.0.2.10'],
    ['192.0.2.1:81', '192.0.2.1:81', '192.0.2.1'],
    ['192.0.2.1/', '192.0.2.1', '192.0.2.2'],
    ['192.0.2.0/25 192.0.2.0/99', '192.0.2.127', '192.0.2.128'],
    ['[::1],2001:db8::/32', '[2001:db8::5]', '[2001:db9::5]'],
  ]) {
    assert.equal(hostFor(`http://${excepted}`, { http_proxy: 'a:1', no_proxy }), undefined, no_proxy);
    assert.equal(hostFor(`http://${other}`, { http_proxy: 'a:1', no_proxy }), 'a:1', no_proxy);
  }
  assert.equal(hostFor('http://example.org', { http_proxy: 'a:1', NO_PROXY: '*' }), undefined);
});

test('a proxy that cannot be used is an error, which names only its variable', () => {
  for (const all_proxy of ['ftp://ann:secret@a:1', 'http://ann:secret@', 'socks5://']) {
    const message = 'cannot be reached, because $all_proxy is not the URL of an HTTP or SOCKS proxy';
    assert.throws(() => hostFor('http://example.org', { all_proxy }), { code: 'UNREACHABLE', message });
  }
});
