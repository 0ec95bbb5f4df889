import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { Scope } from '../../../runtime/scope.ts';
import { httpGet } from '../trackers/http-get.ts';
import { listNamed } from './cluster-api.ts';

test('collects all pages for a name, and refuses pages that never end', async () => {
  const first = '1'.repeat(40);
  const second = '2'.repeat(40);
  const counts = { size: 1, seeders: 1, leechers: 0, completed: 0, sharedAt: null };
  let last: string | null = null;
  await using server = createServer(({ url }, response) => {
    const [sha1, next] = url!.includes(`after=${first}`) ? [second, last] : [first, first];
    response.end(JSON.stringify({ contents: [{ sha1, name: 'film', ...counts }], next }));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const instance = { host: '127.0.0.1', port: (server.address() as AddressInfo).port };
  const finder = {
    scope: Scope.root(),
    httpGet,
    signal: new AbortController().signal,
    locate: async () => instance,
    forget() {},
  };
  const found = (await listNamed(finder, 'film')).map(({ sha1, name }) => `${sha1} ${name}`);
  assert.deepEqual(found, [`${first} film`, `${second} film`]);
  assert.deepEqual(await listNamed(finder, 'fi'), []);
  last = first;
  await assert.rejects(listNamed(finder, 'film'), { code: 'MALFORMED_REPLY' });
});
