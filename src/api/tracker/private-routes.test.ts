import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { MemoryTracker } from '../../../test/harness/memory-tracker.ts';
import { MAX_MEMBER_MESSAGE_BYTES } from '../../cluster/engine/message-flow.ts';
import { encodeRequest } from '../../tracker/forwarding/forward-messages.ts';
import { hashPasskey } from '../../tracker/users/passkeys.ts';
import { SHA1 } from '../../tracker/users/testing/memory-users.ts';
import { FeedSchema, MAX_CHANGES, SiteSchema, UserDetailSchema, UsersSchema } from '../private-schemas.ts';
import { appOf } from '../testing/test-app.ts';

const KEY = 'k'.repeat(32);

async function start(t: TestContext) {
  const tracker = new MemoryTracker();
  const app = await appOf(tracker);
  t.after(() => app.close());
  const post = (path: string, payload: object) => app.inject({ method: 'POST', url: `/api/v1/${path}`, payload });
  const change = async (path: string, payload: object) => {
    const { statusCode, body } = await post(path, payload);
    assert.equal(statusCode, 204, body);
  };
  const get = async (path: string) => (await app.inject(`/api/v1/${path}`)).json();
  return { tracker, app, post, change, get };
}

test('a site manages settings, users and contents, reads totals, and never gets a passkey back', async (t) => {
  const { tracker, change, get } = await start(t);
  assert.deepEqual(await get('users'), { users: [], next: null });
  await change('site', { isPrivate: true, clientPrefixes: ['-qB'] });
  await change('site', { downloadFactor: 0 });
  await change('users', { users: [{ id: 'ann', passkey: KEY }, { id: 'anna' }, { id: 'bob', mayLeech: false }] });
  await change('users', { users: [{ id: 'ann', uploadFactor: 2 }] });
  await change('site/contents', { contents: [{ sha1: SHA1, uploadFactor: 3 }, { sha1: 'b'.repeat(40) }] });
  tracker.users.report({ user: 'ann' }, { user: 'ann', uploaded: 10, downloaded: 7 });

  const site = { isPrivate: true, uploadFactor: 1, downloadFactor: 0, peersPerContent: 0, clientPrefixes: ['-qB'] };
  assert.deepEqual(SiteSchema.parse(await get('site')), { ...site, users: 3 });
  assert.deepEqual((await get('site/contents')).contents, [{ sha1: SHA1, uploadFactor: 3, downloadFactor: 1 }]);
  assert.equal(tracker.users.parts.state.admission.allow.size, 2);
  const first = UsersSchema.parse(await get('users?prefix=an&limit=1'));
  const second = UsersSchema.parse(await get(`users?prefix=an&after=${first.next}`));
  assert.deepEqual(
    [...first.users, ...second.users].map(({ id, hasPasskey }) => `${id} ${hasPasskey}`),
    ['ann true', 'anna false'],
  );
  const sums = { uploaded: 10, downloaded: 7, creditedUpload: 60, creditedDownload: 0 };
  const totals = [{ user: 'ann', sha1: SHA1, ...sums, seedingSeconds: 0, completions: 0 }];
  assert.deepEqual(UserDetailSchema.parse(await get('users/ann')).totals, totals);
  assert.deepEqual(FeedSchema.parse(await get('totals')).totals, totals);
  const shown = JSON.stringify([await get('users'), await get('users/ann')]);
  assert.ok(!shown.includes(KEY) && !shown.includes(hashPasskey(KEY)));

  await change('users', { users: [{ id: 'ann', passkey: null }], remove: ['bob'] });
  assert.equal((await get('users/ann')).hasPasskey, false);
  assert.equal((await get('users/bob')).error.code, 'NOT_FOUND');
  assert.equal((await get('totals?cursor=x')).error.code, 'BAD_REQUEST');
  assert.equal((await get(`totals?cursor=${'0'.repeat(16)}-1`)).error.code, 'FOREIGN_CURSOR');
});

test('a wrong change is refused whole, without repeating a passkey', async (t) => {
  const { post, get } = await start(t);
  const many = Array.from({ length: MAX_CHANGES + 1 }, (_, id) => ({ id: String(id) }));
  const cases: [users: object[], status: number, message: RegExp][] = [
    [[{ id: 'a' }, { id: 'b', enabled: false }], 400, /users\.1 must be an object with no other fields than id, pass/],
    [[{ id: 5 }], 400, /id must be a text/],
    [[{ id: 'a', passkey: `${KEY}/` }], 400, /passkey must be 16 to 64/],
    [[{ id: 'a', uploadFactor: -1 }], 400, /from 0 to 100/],
    [many, 400, /at most 500/],
    [['a', 'b'].map((id) => ({ id, passkey: KEY })), 409, /b would have the same passkey as a/],
  ];
  for (const [users, status, message] of cases) {
    const { statusCode, body } = await post('users', { users });
    assert.equal(statusCode, status, body);
    assert.match(body, message);
    assert.ok(!body.includes(KEY));
  }
  assert.equal((await get('site')).users, 0);
});

test('the longest change fits into a message to the master', async (t) => {
  const { tracker, change } = await start(t);
  const ids = Array.from({ length: MAX_CHANGES }, (_, id) => String(id).padStart(64, '0'));
  const factor = 0.000_001_234_567_890_123_456_7;
  const rules = { isEnabled: false, mayLeech: false, expiresAt: Number.MAX_SAFE_INTEGER, peersPerContent: null };
  let bytes = 0;
  tracker.users.change = async (change) => {
    bytes = encodeRequest(1, { type: 'change-private', change }).length;
  };
  const users = ids.map((id) => ({ id, passkey: id, ...rules, uploadFactor: factor, downloadFactor: factor }));
  await change('users', { users, remove: ids });
  assert.ok(bytes > 0 && bytes < MAX_MEMBER_MESSAGE_BYTES, `${bytes} bytes`);
});

test('strangers never see users, and see nothing else of a private tracker', async (t) => {
  const { tracker, app } = await start(t);
  const statusOf = async (url: string, method: 'GET' | 'POST' = 'GET') =>
    (await app.inject({ method, url, remoteAddress: '198.51.100.1', headers: { host: '192.0.2.9' } })).statusCode;
  for (const path of ['site', 'site/contents', 'users', 'users/ann', 'totals']) {
    assert.equal(await statusOf(`/api/v1/${path}`), 401, path);
  }
  for (const path of ['site', 'site/contents', 'users']) assert.equal(await statusOf(`/api/v1/${path}`, 'POST'), 401);
  for (const url of ['/api/v1/contents', '/api/v1/admission?list=allow', '/api/v1/cluster', '/metrics']) {
    tracker.isPrivate = false;
    assert.equal(await statusOf(url), 200, url);
    tracker.isPrivate = true;
    assert.equal(await statusOf(url), 401, url);
  }
  assert.equal(await statusOf('/healthz'), 200);
});
