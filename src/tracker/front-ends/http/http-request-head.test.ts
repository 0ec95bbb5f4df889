import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseRequestHead } from './http-request-head.ts';

const parse = (text: string) => parseRequestHead(Buffer.from(text, 'latin1'));

test('recognises a request in one packet', () => {
  const expected = { path: '/announce', query: 'left=1', httpVersion: '1.1', isKeepAlive: true, proxied: '' };
  assert.deepEqual(parse('GET /announce?left=1 HTTP/1.1\r\nHost: x\r\n\r\n'), expected);
  assert.deepEqual(parse('GET /announce.php?left=1 HTTP/1.1\r\nAccept-Language: en,*\r\n\r\n'), expected);
  const old = parse('GET /announce?left=1 HTTP/1.0\r\n\r\n');
  assert.deepEqual({ ...old, proxied: '' }, { ...expected, httpVersion: '1.0', isKeepAlive: false });
  assert.notEqual(old?.proxied, '', 'only proxies use HTTP/1.0');
});

test('keeps the headers of a request from a proxy', () => {
  const head = 'GET /announce?left=1 HTTP/1.1\r\nHost: x\r\nX-Forwarded-For: 192.0.2.1\r\n';
  assert.match(parse(`${head}\r\n`)?.proxied ?? '', /192\.0\.2\.1/);
  assert.equal(parse(`${head}Content-Length: 0\r\n\r\n`), undefined);
});

test('leaves a request with an incomplete first line to the general server', () => {
  for (const end of ['\r', '\n', '\r\n']) assert.equal(parse(`GET /scrape?a${end} HTTP/1.1\r\n\r\n`), undefined);
});
