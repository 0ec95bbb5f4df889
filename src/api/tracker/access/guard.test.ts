import assert from 'node:assert/strict';
import { openSync, readFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { HandingOverTracker } from '../../../../test/harness/handing-over-tracker.ts';
import { MemoryTracker, OPERATOR_TOKEN, otherMember } from '../../../../test/harness/memory-tracker.ts';
import { TrustedProxies } from '../../../net/proxies/trusted-proxies.ts';
import { Logger, SILENT } from '../../../runtime/logger.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { addressBehind } from '../../access/client-address.ts';
import { MAX_WRONG_TRIES } from '../../access/wrong-tries.ts';
import { createApp } from '../../create-app.ts';
import { ErrorSchema } from '../../schemas.ts';
import { AS_OPERATOR } from '../../testing/test-app.ts';
import { API_DEFAULTS } from '../api-settings.ts';
import { type AppOptions, buildApp } from '../app.ts';
import { ClusterRules } from './cluster-rules.ts';
import { Guard } from './guard.ts';

const TOKEN = 'correct-horse-battery';
const SHA1 = '0'.repeat(40);
const CHANGES = [
  ['PUT', '/api/v1/admission/mode', { mode: 'open' }],
  ['POST', '/api/v1/admission/allow', { sha1s: [SHA1] }],
  ['DELETE', '/api/v1/admission/allow', { sha1s: [SHA1] }],
] as const;

const NEIGHBOUR = { remoteAddress: '10.231.7.7' };

type Headers = Record<string, string>;

async function startApp(
  t: TestContext,
  options: Partial<AppOptions> = {},
  tracker: MemoryTracker = new HandingOverTracker(),
) {
  const app = await buildApp(tracker, { ...API_DEFAULTS, logger: new Logger(SILENT), ...options });
  t.after(() => app.close());
  const ask = async (method: 'GET' | 'PUT' | 'POST' | 'DELETE', url: string, headers: Headers = {}, more = {}) => {
    const reply = await app.inject({ method, url, headers: { host: '127.0.0.1:6969', ...headers }, ...more });
    const code = reply.statusCode < 400 ? undefined : ErrorSchema.parse(reply.json()).error.code;
    return { status: reply.statusCode, code };
  };
  return { app, ask };
}

test('requires a token for every change, even from this machine', async (t) => {
  const { ask } = await startApp(t, { adminToken: TOKEN, viewerToken: 'a-token-for-viewers', viewers: ['127.0.0.1'] });
  const right = { authorization: `Bearer ${TOKEN}` };
  const cases: [why: string, from: string, headers: Headers, status: number][] = [
    ['loopback', '127.0.0.1', {}, 401],
    ['IPv6 loopback', '::1', { host: '[::1]:6969' }, 401],
    ['its own page', '127.0.0.1', { origin: 'http://127.0.0.1:6969', 'sec-fetch-site': 'same-origin' }, 401],
    ['another machine', '192.0.2.1', {}, 401],
    ['the token, from here', '127.0.0.1', right, 204],
    ["the operator's token", '192.0.2.1', AS_OPERATOR, 204],
    ['the token, from elsewhere by a name', '192.0.2.1', { host: 'tracker.example', ...right }, 204],
    ['the token, through a proxy', '127.0.0.1', { 'x-forwarded-for': '192.0.2.1', ...right }, 204],
    ['the viewer token', '127.0.0.1', { authorization: 'Bearer a-token-for-viewers' }, 401],
    ['a wrong token', '127.0.0.1', { authorization: 'Bearer correct-horse' }, 401],
    ['an empty token', '127.0.0.1', { authorization: 'Bearer ' }, 401],
    ['no token at all', '127.0.0.1', { authorization: 'Basic Og==' }, 401],
  ];
  for (const [why, remoteAddress, headers, status] of cases) {
    for (const [method, url, payload] of CHANGES) {
      assert.equal((await ask(method, url, headers, { payload, remoteAddress })).status, status, why);
    }
  }
});

test('refuses to serve a route whose rights nobody has decided', async () => {
  const app = createApp(new Logger(SILENT));
  const rules = new ClusterRules(new MemoryTracker(), {});
  const proxies = new TrustedProxies([]);
  const addressOf = addressBehind(proxies);
  new Guard({ rules, proxies, addressOf, runToken: undefined, clientHosts: () => [], statsPath: '/stats' }).protect(
    app,
  );
  assert.throws(() => app.get('/api/v1/secrets', async () => 'secret'), /no row for GET \/api\/v1\/secrets/);
  await app.close();
});

test('blocks a source for a while after too many wrong tokens, and no other source', async (t) => {
  const { ask } = await startApp(t, { adminToken: TOKEN });
  const stepDown = async (remoteAddress: string, token: string) =>
    (await ask('POST', '/api/v1/cluster/step-down', { authorization: `Bearer ${token}` }, { remoteAddress })).status;
  for (let i = 0; i < MAX_WRONG_TRIES; i++) assert.equal(await stepDown(`2001:db8::${i}`, `guess-${i}`), 401);
  assert.equal(await stepDown('2001:db8::abcd', TOKEN), 429, 'even the right one, from the same network');
  assert.equal(await stepDown('2001:db8:0:1::1', TOKEN), 200);
});

test('does not block a page that repeats its wrong token while its user looks for the right one', async (t) => {
  const { ask } = await startApp(t, { viewerToken: TOKEN });
  const read = async (token: string) =>
    (await ask('GET', `/api/v1/cluster?access_token=${token}`, {}, { remoteAddress: '192.0.2.1' })).status;
  for (let i = 0; i <= MAX_WRONG_TRIES; i++) assert.equal(await read('typing-error'), 401);
  assert.equal(await read(TOKEN), 200);
});

test('accepts the tokens that instances made even from a blocked address', async (t) => {
  const { ask } = await startApp(t, {
    adminToken: TOKEN,
    run: { token: 'of-this-run', file: '/data/swarmkeeper-run.json' },
  });
  const status = async (token: string) =>
    (
      await ask(
        'POST',
        '/api/v1/cluster/step-down',
        { authorization: `Bearer ${token}` },
        { remoteAddress: '192.0.2.1' },
      )
    ).status;
  for (let i = 0; i < MAX_WRONG_TRIES; i++) assert.equal(await status(`guess-${i}`), 401);
  assert.deepEqual([await status(TOKEN), await status('of-this-run'), await status(OPERATOR_TOKEN)], [429, 200, 200]);
});

test('answers the API and the metrics only under known host names, however the path is written', async (t) => {
  const { ask } = await startApp(t, { allowHosts: ['tracker.example'] });
  const known = ['127.0.0.1:6969', '[::1]:6969', '10.0.0.1', 'localhost', 'a.localhost:6969', hostname()];
  for (const path of ['/api/v1/cluster', '/api/v1/contents', '/api/v1/settings', '/api/v1/openapi.json', '/metrics']) {
    for (const host of [...known, 'tracker.example:6969'])
      assert.equal((await ask('GET', path, { host }, NEIGHBOUR)).status, 200, host);
    for (const host of ['evil.example:6969', 'tracker.example.evil.example', 'localhost.evil.example', 'a b']) {
      const { status, code } = await ask('GET', path, { host }, NEIGHBOUR);
      assert.deepEqual([status, code], [403, 'UNKNOWN_HOST'], host);
    }
  }
  assert.equal((await ask('GET', '/%61pi/v1/cluster', { host: 'evil.example' }, NEIGHBOUR)).status, 403);
  assert.equal((await ask('GET', '/api/v1/events', { host: 'evil.example' }, NEIGHBOUR)).status, 403);
  assert.equal((await ask('GET', '/api/v1/cluster', { host: 'evil.example' })).status, 401, 'on this machine');
});

test('lets pages of other members open event streams, but not pages of other sites', async (t) => {
  const tracker = new MemoryTracker();
  tracker.others = [otherMember({ address: '192.0.2.8', clientPort: 6970 })];
  const { app } = await startApp(t, {}, tracker);
  const listen = async (headers: Headers) => {
    const reply = await app.inject({ url: '/api/v1/events', headers, payloadAsStream: true });
    reply.stream().destroy();
    return reply.statusCode;
  };
  const events = { accept: 'text/event-stream' };
  const cases: [headers: Headers, status: number][] = [
    [{}, 200],
    [{ ...events, 'sec-fetch-site': 'same-origin' }, 200],
    [{ ...events, 'accept-language': 'en' }, 200],
    [{ ...events, 'sec-fetch-site': 'cross-site', origin: 'http://192.0.2.8:6970' }, 200],
    [{ ...events, 'sec-fetch-site': 'cross-site', origin: 'http://evil.example' }, 403],
    [{ ...events, 'sec-fetch-site': 'cross-site', origin: 'https://tracker.example', ...AS_OPERATOR }, 200],
    [{ 'sec-fetch-site': 'cross-site', 'sec-fetch-dest': 'image' }, 403],
    [{ 'accept-language': 'en', accept: 'image/avif,image/webp,*/*;q=0.8' }, 403],
  ];
  for (const [headers, status] of cases) assert.equal(await listen(headers), status, JSON.stringify(headers));
});

test('refuses announces from browsers, but not from clients that resemble one', async (t) => {
  const firefox = 'Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0';
  const tracker = new MemoryTracker();
  const { ask } = await startApp(t, {}, tracker);
  for (const headers of [
    { 'sec-fetch-site': 'cross-site' },
    { 'sec-fetch-dest': 'image' },
    { 'accept-language': 'en-GB,en;q=0.9', 'user-agent': firefox },
    { 'accept-language': '*', 'user-agent': firefox },
    { origin: 'http://evil.example' },
  ]) {
    assert.equal((await ask('GET', '/announce?info_hash=x', headers as Headers)).status, 403);
  }
  assert.deepEqual(tracker.asked, []);
  for (const headers of [
    { 'accept-language': '*' },
    { 'accept-language': 'en-US,*', 'user-agent': 'Mozilla/5.0' },
    { 'user-agent': firefox },
  ]) {
    assert.equal((await ask('GET', '/announce.php?info_hash=x', headers as Headers)).status, 200);
  }
});

test('lets a page of another origin read replies only if it has a token or belongs to a member', async (t) => {
  const tracker = new MemoryTracker();
  tracker.others = [otherMember({ address: '10.0.0.8', clientPort: 6970 })];
  const { app } = await startApp(t, {}, tracker);
  const mayRead = async (origin: string, headers: Headers = {}) => {
    const reply = await app.inject({ url: '/api/v1/cluster', headers: { origin, ...headers } });
    return reply.headers['access-control-allow-origin'] === origin;
  };
  assert.equal(await mayRead('http://10.0.0.8:6970'), true);
  assert.equal(await mayRead('https://tracker.example', AS_OPERATOR), true);
  assert.equal(await mayRead('http://evil.example'), false);
  assert.equal(await mayRead('http://evil.example', { authorization: 'Bearer guessed' }), false);
  const preflight = await app.inject({ method: 'OPTIONS', url: '/api/v1/users', remoteAddress: '192.0.2.1' });
  assert.match(String(preflight.headers['access-control-allow-headers']), /authorization/);
  assert.equal(preflight.headers['access-control-allow-credentials'], undefined);
});

test('logs no token of a request that fails', async (t) => {
  const file = join(temporaryFolder(), 'log');
  const tracker = new MemoryTracker();
  const logger = new Logger({ level: 'error', format: 'json', fd: openSync(file, 'a') });
  const { ask } = await startApp(t, { logger, adminToken: TOKEN }, tracker);
  const status = tracker.status();
  tracker.status = () => ({ ...status, commitIndex: 2n ** 53n });
  assert.equal((await ask('GET', `/api/v1/cluster?access_token=${TOKEN}`)).status, 500);
  const log = readFileSync(file, 'utf8');
  assert.match(log, /request failed/);
  assert.doesNotMatch(log, new RegExp(TOKEN));
});
