import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type BencodeInput, decode, encode } from './bencode.ts';
import { MAX_WEB_SEEDS, readWebSeeds, webPaths, webSeedUrl } from './bep19.ts';

const read = (list: BencodeInput) => readWebSeeds(decode(encode(list))).webSeeds;

test('reads one URL or a list, and skips what is no web address', () => {
  assert.deepEqual(read('http://a.example/a b'), ['http://a.example/a%20b']);
  assert.deepEqual(read(''), []);
  assert.deepEqual(readWebSeeds(undefined).webSeeds, []);
  const odd = ['/1/items/', 'ftp://a.example/', 'file:///etc/', 7, [], `http://a.example/${'x'.repeat(3_000)}`];
  assert.deepEqual(read([...odd, 'HTTPS://a.example', 'https://a.example/']), ['https://a.example/']);
});

test('counts the web seeds beyond the limit', () => {
  const urls = Array.from({ length: MAX_WEB_SEEDS + 7 }, (_, i) => `http://a.example/${i}`);
  assert.deepEqual(readWebSeeds(decode(encode([...urls, urls[0], 'ftp://a.example/']))), {
    webSeeds: urls.slice(0, MAX_WEB_SEEDS),
    omittedWebSeeds: 7,
  });
});

test('escapes the bytes of names, and never leaves the folder of the seed', () => {
  const paths = [['a b', '#?%+.txt'], ['é'], [Uint8Array.of(0xe9)], ['..', '', 'a/../b'], ['%2e%2e', '\\']];
  const files = [...paths.map((path) => ({ path })), { attr: 'p' }, { path: ['?'], 'path.utf-8': ['ü'] }];
  assert.deepEqual(webPaths(encode({ name: 'n&m', files })), [
    'n%26m/a%20b/%23%3F%25%2B.txt',
    'n%26m/%C3%A9',
    'n%26m/%E9',
    'n%26m/a/b',
    'n%26m/%252e%252e/%5C',
    'n%26m/',
    'n%26m/%C3%BC',
  ]);
  assert.deepEqual(webPaths(encode({ name: 'a b', length: 1 })), ['a%20b']);
});

test('adds the path to the seed, except for a seed that names the single file', () => {
  const url = (seed: string, isFolder: boolean) => webSeedUrl(seed, 'a%20b', isFolder).href;
  assert.equal(url('http://a.example/pub/', false), 'http://a.example/pub/a%20b');
  assert.equal(url('http://a.example/other.iso', false), 'http://a.example/other.iso');
  assert.equal(url('http://a.example/pub', true), 'http://a.example/pub/a%20b');
  assert.equal(url('http://a.example/pub/?key=1', true), 'http://a.example/pub/a%20b?key=1');
});
