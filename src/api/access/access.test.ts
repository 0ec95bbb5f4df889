import assert from 'node:assert/strict';
import { openSync, readFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { HandingOverTracker } from '../../../test/harness/handing-over-tracker.ts';
import { MemoryTracker, otherMember } from '../../../test/harness/memory-tracker.ts';
import { Logger, SILENT } from '../../runtime/logger.ts';
import { temporaryFolder } from '../../runtime/testing/storage-faults.ts';
import { ErrorSchema } from '../schemas.ts';
import { API_DEFAULTS } from '../tracker/api-settings.ts';
import { type AppOptions, buildApp } from '../tracker/app.ts';
import { MAX_WRONG_TRIES } from './wrong-tries.ts';

const TOKEN = 'correct-horse-battery';
const SHA1 = '0'.repeat(40);
const CHANGES = [
  ['PUT', '/api/v1/admission/mode', { mode: 'open' }],
  ['POST', '/api/v1/admission/allow', { sha1s: [SHA1] }],
  ['DELETE', '/api/v1/admission/allow', { sha1s: [SHA1] }],
] as const;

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

test('requires the admin token for every change if one is set, even from this machine', async (t) => {
  const { ask } = await startApp(t, { adminToken: TOKEN });
  const right = { authorization: `Bearer ${TOKEN}` };
  const cases: [why: string, from: string, headers: Headers, status: number][] = [
    ['loopback', '127.0.0.1', {}, 401],
    ['IPv6 loopback', '::1', { host: '[::1]:6969' }, 401],
    ['its own page', '127.0.0.1', { origin: 'http://127.0.0.1:6969', 'sec-fetch-site': 'same-origin' }, 401],
    ['another machine', '192.0.2.1', {}, 401],
    ['the token, from here', '127.0.0.1', right, 204],
    ['the token, from elsewhere by a name', '192.0.2.1', { host: 'tracker.example', ...right }, 204],
    ['the token, through a proxy', '127.0.0.1', { 'x-forwarded-for': '192.0.2.1', ...right }, 204],
    ['a wrong token', '127.0.0.1', { authorization: 'Bearer correct-horse' }, 401],
    ['no token at all', '127.0.0.1', { authorization: 'Basic Og==' }, 401],
  ];
  for (const [why, remoteAddress, headers, status] of cases) {
    for (const [method, url, payload] of CHANGES) {
      assert.equal((await ask(method, url, headers, { payload, remoteAddress })).status, status, why);
    }
  }
});

test('accepts changes without a token only from this machine, not through a proxy or from pages of other sites', async (t) => {
  const tracker = new MemoryTracker({ clientHosts: ['192.0.2.7', '2001:db8::7'] });
  const { ask } = await startApp(t, { allowHosts: ['Tracker.example'] }, tracker);
  const proxied = {
    'x-forwarded-for': '192.0.2.1',
    forwarded: 'for=192.0.2.1',
    via: '1.1 a',
    'x-real-ip': '192.0.2.1',
  };
  const cases: [why: string, from: string, headers: Headers, status: number][] = [
    ['loopback', '127.0.0.1', {}, 204],
    ['loopback by name', '127.0.0.1', { host: 'localhost:6969' }, 204],
    ['IPv6 loopback', '::1', { host: '[::1]:6969' }, 204],
    ['mapped loopback', '::ffff:127.0.0.1', {}, 204],
    ['its own address', '127.0.0.1', { host: '192.0.2.7:6969' }, 204],
    ['its own IPv6 address', '127.0.0.1', { host: '[2001:DB8::7]:6969' }, 204],
    ['the name of the machine', '127.0.0.1', { host: `${hostname()}:6969` }, 204],
    ['a name that was allowed', '127.0.0.1', { host: 'tracker.example:6969' }, 204],
    ['its own page', '127.0.0.1', { host: 'localhost:6969', origin: 'http://localhost:6969' }, 204],
    ['another machine', '192.0.2.1', { host: '192.0.2.7:6969' }, 401],
    ['another machine that claims to be local', '192.0.2.1', {}, 401],
    ...Object.entries(proxied).map(([name, value]): [string, string, Headers, number] => [
      `a proxy that says ${name}`,
      '127.0.0.1',
      { [name]: value },
      401,
    ]),
    ['a proxy that passes on the address it was asked by', '127.0.0.1', { host: '198.51.100.1' }, 403],
    ['a rebound name', '127.0.0.1', { host: 'evil.example:6969' }, 403],
    ['a name that looks local', '127.0.0.1', { host: '127.0.0.1.evil.example' }, 403],
    ['another site', '127.0.0.1', { origin: 'http://evil.example' }, 403],
    ['another site, as the browser says', '127.0.0.1', { 'sec-fetch-site': 'cross-site' }, 403],
    ['another local server', '127.0.0.1', { origin: 'http://127.0.0.1:3000' }, 403],
    ['another local server, as the browser says', '127.0.0.1', { 'sec-fetch-site': 'same-site' }, 403],
    ['a sandboxed page', '127.0.0.1', { origin: 'null' }, 403],
    ['a token where none is set', '192.0.2.1', { authorization: `Bearer ${TOKEN}` }, 401],
  ];
  for (const [why, remoteAddress, headers, status] of cases) {
    for (const [method, url, payload] of CHANGES) {
      assert.equal((await ask(method, url, headers, { payload, remoteAddress })).status, status, why);
    }
  }
});

test('blocks a source for a while after too many wrong tokens, and no other source', async (t) => {
  const { ask } = await startApp(t, { adminToken: TOKEN });
  const stepDown = async (remoteAddress: string, token: string) =>
    (await ask('POST', '/api/v1/cluster/step-down', { authorization: `Bearer ${token}` }, { remoteAddress })).status;
  for (let i = 0; i < MAX_WRONG_TRIES; i++) assert.equal(await stepDown(`2001:db8::${i}`, `guess-${i}`), 401);
  assert.equal(await stepDown('2001:db8::abcd', TOKEN), 429, 'even the right one, from the same network');
  assert.equal(await stepDown('2001:db8:0:1::1', TOKEN), 200);
  // Strangers behind a proxy on this machine have its address.
  for (let i = 0; i < MAX_WRONG_TRIES; i++) assert.equal(await stepDown('127.0.0.1', `guess-${i}`), 401);
  assert.equal(await stepDown('127.0.0.1', TOKEN), 200);
});

test('does not block a page that repeats its wrong token while its user looks for the right one', async (t) => {
  const { ask } = await startApp(t, { viewerToken: TOKEN });
  const read = async (token: string) =>
    (await ask('GET', `/api/v1/cluster?access_token=${token}`, {}, { remoteAddress: '192.0.2.1' })).status;
  for (let i = 0; i <= MAX_WRONG_TRIES; i++) assert.equal(await read('typing-error'), 401);
  assert.equal(await read(TOKEN), 200);
});

test('accepts the local token like the admin token, even from a blocked address', async (t) => {
  const { ask } = await startApp(t, { adminToken: TOKEN, localToken: 'of-this-run' });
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
  assert.deepEqual([await status(TOKEN), await status('of-this-run')], [429, 200]);
});

test('answers the API and the metrics only under known host names, however the path is written', async (t) => {
  const { ask } = await startApp(t, { allowHosts: ['tracker.example'] });
  const known = ['127.0.0.1:6969', '[::1]:6969', '192.0.2.7', 'localhost', 'a.localhost:6969', hostname()];
  for (const path of ['/api/v1/cluster', '/api/v1/contents', '/api/v1/settings', '/api/v1/openapi.json', '/metrics']) {
    for (const host of [...known, 'tracker.example:6969'])
      assert.equal((await ask('GET', path, { host })).status, 200, host);
    for (const host of ['evil.example:6969', 'tracker.example.evil.example', 'localhost.evil.example', 'a b']) {
      const { status, code } = await ask('GET', path, { host });
      assert.deepEqual([status, code], [403, 'UNKNOWN_HOST'], host);
    }
  }
  assert.equal((await ask('GET', '/%61pi/v1/cluster', { host: 'evil.example' })).status, 403);
  assert.equal((await ask('GET', '/api/v1/events', { host: 'evil.example' })).status, 403);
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

test('gives backups only to those who may make changes', async (t) => {
  const { ask } = await startApp(t, { adminToken: TOKEN, viewerToken: 'a-token-for-viewers' });
  const backup = (token?: string) =>
    ask('GET', '/api/v1/backup', token === undefined ? {} : { authorization: `Bearer ${token}` });
  assert.deepEqual(await backup(), { status: 401, code: 'UNAUTHORIZED' });
  assert.equal((await backup('a-token-for-viewers')).status, 401);
  assert.equal((await backup(TOKEN)).status, 200);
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
