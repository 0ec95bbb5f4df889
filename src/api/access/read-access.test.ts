import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { MemoryTracker } from '../../../test/harness/memory-tracker.ts';
import { Logger, SILENT } from '../../runtime/logger.ts';
import { ContentDetailSchema } from '../schemas.ts';
import { API_DEFAULTS } from '../tracker/api-settings.ts';
import { type AppOptions, buildApp } from '../tracker/app.ts';

const SHA1 = 'ab'.repeat(20);
const ADMIN = { authorization: 'Bearer the-admin-token-1' };
const VIEWER = { authorization: 'Bearer the-viewer-token' };
const HERE = '127.0.0.1';
const STRANGER = '198.51.100.1';

async function startApp(t: TestContext, options: Partial<AppOptions>) {
  const tracker = new MemoryTracker();
  tracker.add(SHA1, { peers: [{ host: '192.0.2.1', port: 1, left: 0, lastSeen: 0 }] });
  const app = await buildApp(tracker, {
    ...API_DEFAULTS,
    logger: new Logger(SILENT),
    adminToken: 'the-admin-token-1',
    ...options,
  });
  t.after(() => app.close());
  return (url: string, remoteAddress: string, headers: Record<string, string> = {}) =>
    app.inject({ url, remoteAddress, headers: { host: '192.0.2.9:6969', ...headers } });
}

test('strangers see how many peers a content has, but not their addresses', async (t) => {
  const ask = await startApp(t, { trustedProxies: [HERE] });
  const cases: [who: string, from: string, headers: Record<string, string>, seesPeers: boolean][] = [
    ['the user of this machine', HERE, {}, true],
    ['a holder of the token', STRANGER, ADMIN, true],
    ['a stranger', STRANGER, {}, false],
    ['a stranger with a wrong token', STRANGER, { authorization: 'Bearer wrong' }, false],
    ['a stranger behind a proxy on this machine', HERE, { 'x-forwarded-for': STRANGER }, false],
    ['a stranger who claims to be on this machine', STRANGER, { 'x-forwarded-for': HERE }, false],
    ['a client on the machine of the proxy', HERE, { 'x-forwarded-for': HERE }, false],
  ];
  for (const [who, from, headers, seesPeers] of cases) {
    const content = ContentDetailSchema.parse((await ask(`/api/v1/contents/${SHA1}`, from, headers)).json());
    assert.equal(content.seeders, 1, who);
    assert.deepEqual([content.peers.length, content.peersHidden], seesPeers ? [1, false] : [0, true], who);
    for (const table of ['PEER_INFO', 'CONTENTS']) {
      const { statusCode } = await ask(`/api/v1/tables/${table}`, from, headers);
      assert.equal(statusCode, seesPeers ? 200 : 401, `${who}: ${table}`);
    }
  }
});

test('only the chosen may read if the operator chose some, but everyone can announce and check the health', async (t) => {
  const paths = [
    '/api/v1/cluster',
    '/api/v1/cluster/activity',
    '/api/v1/cluster/agreement',
    '/api/v1/tables/CONTENTS',
    '/api/v1/contents',
    '/api/v1/openapi.json',
    '/metrics',
  ];
  const limited = await startApp(t, {
    viewers: ['192.0.2.0/24'],
    viewerToken: 'the-viewer-token',
    trustedProxies: [HERE, '192.0.2.8'],
  });
  const cases: [who: string, from: string, headers: Record<string, string>, status: number][] = [
    ['the user of this machine', HERE, {}, 200],
    ['a chosen address', '192.0.2.7', {}, 200],
    ['a chosen address behind a proxy', HERE, { 'x-forwarded-for': '192.0.2.7' }, 200],
    ['a holder of the admin token', STRANGER, ADMIN, 200],
    ['a holder of the viewer token', STRANGER, VIEWER, 200],
    ['a stranger', STRANGER, {}, 401],
    ['a stranger who claims a chosen address', STRANGER, { 'x-forwarded-for': '192.0.2.7' }, 401],
    ['a stranger behind a proxy with a chosen address', '192.0.2.8', { 'x-forwarded-for': STRANGER }, 401],
    ['the same with a forged header', '192.0.2.8', { 'x-forwarded-for': STRANGER, forwarded: 'for=192.0.2.7' }, 401],
    ['a client that such a proxy does not name', '192.0.2.8', { via: '1.1 proxy' }, 401],
  ];
  for (const [who, from, headers, status] of cases) {
    for (const path of paths) assert.equal((await limited(path, from, headers)).statusCode, status, `${who}: ${path}`);
  }
  for (const path of ['/healthz', '/api/v1/identity', '/announce?x', '/scrape?x']) {
    assert.equal((await limited(path, STRANGER)).statusCode, 200, path);
  }
});

test('the viewer token allows no changes', async (t) => {
  const tracker = new MemoryTracker();
  const app = await buildApp(tracker, { ...API_DEFAULTS, logger: new Logger(SILENT), viewerToken: 'the-viewer-token' });
  t.after(() => app.close());
  const url = '/api/v1/admission/mode';
  const change = { method: 'PUT', url, headers: VIEWER, payload: { mode: 'deny' } } as const;
  assert.equal((await app.inject(change)).statusCode, 401);
});

test('strangers get the pages only if they could sign in there', async (t) => {
  const page = { accept: 'text/html' };
  const withToken = await startApp(t, { viewers: ['192.0.2.0/24'] });
  assert.notEqual((await withToken('/', STRANGER, page)).statusCode, 401);
  const without = await startApp(t, { viewers: ['192.0.2.0/24'], adminToken: undefined });
  assert.equal((await without('/', STRANGER, page)).statusCode, 401);
  assert.notEqual((await without('/', '192.0.2.1', page)).statusCode, 401);
});
