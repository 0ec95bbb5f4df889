import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MAX_BATCH_BYTES } from '../../cluster/engine/log-messages.ts';
import { MAX_MEMBER_MESSAGE_BYTES } from '../../cluster/engine/message-flow.ts';
import { hashPasskey } from '../../tracker/answering/users/passkeys.ts';
import { encodeRequest } from '../../tracker/base/messages/forward-messages.ts';
import { CORRECTABLE, MAX_CLIENT_PREFIXES, MAX_DOWNLOADS, MAX_REASON_LENGTH } from '../../tracker/base/user-records.ts';
import { SHA1 } from '../../tracker/testing/memory-users.ts';
import { FeedSchema, MAX_CHANGES, SiteSchema, UserDetailSchema, UsersSchema } from '../private-schemas.ts';
import { startSiteApi } from '../testing/site-api.ts';

const KEY = 'k'.repeat(32);

test('a site manages settings, users and contents, reads totals, and never gets a passkey back', async (t) => {
  const { tracker, change, get } = await startSiteApi(t);
  assert.deepEqual(await get('users'), { users: [], next: null });
  await change('site', { isPrivate: true, clientPrefixes: ['-qB'] });
  await change('site', { downloadFactor: 0 });
  await change('users', { users: [{ id: 'ann', passkey: KEY }, { id: 'anna' }, { id: 'bob', mayLeech: false }] });
  await change('users', { users: [{ id: 'ann', uploadFactor: 2 }] });
  await change('site/contents', { contents: [{ sha1: SHA1, uploadFactor: 3 }, { sha1: 'b'.repeat(40) }] });
  tracker.users.report({ user: 'ann' }, { user: 'ann', uploaded: 10, downloaded: 7 });

  const site = { isPrivate: true, uploadFactor: 1, downloadFactor: 0, peersPerContent: 0, clientPrefixes: ['-qB'] };
  assert.deepEqual(SiteSchema.parse(await get('site')), {
    ...site,
    deniedClientPrefixes: [],
    maxDownloads: 0,
    users: 3,
  });
  assert.deepEqual((await get('site/contents')).contents, [
    { sha1: SHA1, uploadFactor: 3, downloadFactor: 1, secondHash: null },
  ]);
  assert.equal(tracker.users.parts.state.admission.allow.size, 2);
  const first = UsersSchema.parse(await get('users?prefix=an&limit=1'));
  const second = UsersSchema.parse(await get(`users?prefix=an&after=${first.next}`));
  assert.deepEqual(
    [...first.users, ...second.users].map(({ id, hasPasskey }) => `${id} ${hasPasskey}`),
    ['ann true', 'anna false'],
  );
  const sums = { uploaded: 10, downloaded: 7, creditedUpload: 60, creditedDownload: 0 };
  const usual = { implausibleUpload: 0, implausibleDownload: 0, uploadFactor: 1, downloadFactor: 1 };
  const totals = [{ user: 'ann', sha1: SHA1, ...sums, seedingSeconds: 0, completions: 0, ...usual }];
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
  const { post, get } = await startSiteApi(t);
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

test('a site sets limits, denies clients, names second hashes and gives reasons', async (t) => {
  const { tracker, post, change, get } = await startSiteApi(t);
  await change('site', { deniedClientPrefixes: ['-XL'], maxDownloads: 3 });
  await change('users', { users: [{ id: 'ann', maxDownloads: 0 }, { id: 'bob' }] });
  assert.partialDeepStrictEqual(await get('site'), { deniedClientPrefixes: ['-XL'], maxDownloads: 3 });
  assert.partialDeepStrictEqual((await get('users')).users, [{ maxDownloads: 0 }, { maxDownloads: null }]);

  const secondAfter = async (secondHash: string | null | undefined) => {
    await change('site/contents', { contents: [{ sha1: SHA1, uploadFactor: 2, secondHash }] });
    return (await get('site/contents')).contents[0].secondHash;
  };
  assert.equal(await secondAfter('B'.repeat(40) + 'c'.repeat(24)), 'b'.repeat(40));
  assert.equal(await secondAfter(undefined), 'b'.repeat(40));
  assert.equal(await secondAfter('d'.repeat(40)), 'd'.repeat(40));
  const half = await post('site/contents', { remove: ['d'.repeat(40)] });
  assert.equal(half.json().error.code, 'HASH_TAKEN');
  await change('site/contents', { remove: ['d'.repeat(40), SHA1] });
  assert.equal(await secondAfter(null), null);

  await change('site/contents', { remove: [SHA1], reason: 'Trumped by № 7' });
  assert.equal(tracker.users.parts.state.users.contents.get('a'.repeat(20))?.removalReason, 'Trumped by № 7');
  const wrong = [
    ...['', 'two\nlines', '\x1b[2J', '\ud800', 'x'.repeat(MAX_REASON_LENGTH + 1)].map((reason) => ({
      remove: [SHA1],
      reason,
    })),
    { contents: [{ sha1: SHA1 }], reason: 'nothing is removed' },
    { contents: [{ sha1: SHA1, secondHash: 'b'.repeat(41) }] },
  ];
  for (const body of wrong) assert.equal((await post('site/contents', body)).statusCode, 400, JSON.stringify(body));
});

test('a site corrects totals and gives tokens, whole or not at all', async (t) => {
  const { tracker, post, change, get } = await startSiteApi(t);
  const pair = { user: 'ann', sha1: SHA1 };
  await change('users', { users: [{ id: 'ann' }] });
  await change('totals', { totals: [{ ...pair, downloadFactor: 0 }] });
  tracker.users.report({ user: 'ann' }, { user: 'ann', uploaded: 2 ** 50, downloaded: 7 });
  const { totals, cursor } = await get('totals');
  const counted = { uploaded: 0, implausibleUpload: 2 ** 50, downloaded: 7, creditedDownload: 0 };
  assert.partialDeepStrictEqual(totals, [{ ...counted, uploadFactor: 1, downloadFactor: 0 }]);
  assert.partialDeepStrictEqual(await get('users/ann'), { ...counted, downloadFactor: 1 });

  const correction = { uploaded: 5, creditedUpload: 6, implausibleUpload: 0 };
  await change('totals', { totals: [{ ...pair, ...correction }] });
  const wrong = [
    [{ user: 'eve' }, 404],
    [{ uploaded: -1 }, 400],
    [{ uploaded: 0.5 }, 400],
    [{ upload: 1 }, 400],
  ] as const;
  for (const [fields, status] of wrong) {
    const body = {
      totals: [
        { ...pair, uploaded: 99 },
        { ...pair, ...fields },
      ],
    };
    assert.equal((await post('totals', body)).statusCode, status);
  }
  assert.deepEqual((await get(`totals?cursor=${cursor}`)).totals, [{ ...totals[0], ...correction }]);
});

test('the longest change of each kind fits into a message to the master, and into the log', async (t) => {
  const { tracker, change } = await startSiteApi(t);
  const many = (length: number, digit = '0') =>
    Array.from({ length: MAX_CHANGES }, (_, at) => String(at).padStart(3, '0').padStart(length, digit));
  const factors = { uploadFactor: 0.000_001_234_567_890_123_456_7, downloadFactor: 0.000_001_234_567_890_123_456_7 };
  const most = Number.MAX_SAFE_INTEGER;
  const rules = {
    isEnabled: false,
    mayLeech: false,
    expiresAt: most,
    peersPerContent: null,
    maxDownloads: MAX_DOWNLOADS,
  };
  const prefixes = Array(MAX_CLIENT_PREFIXES).fill('"'.repeat(20));
  const numbers = Object.fromEntries(CORRECTABLE.map((name) => [name, most]));
  const ids = many(64);
  const changes = {
    site: { clientPrefixes: prefixes, deniedClientPrefixes: prefixes, ...factors },
    users: { users: ids.map((id) => ({ id, passkey: id, ...rules, ...factors })), remove: ids },
    'site/contents': {
      contents: many(40).map((sha1) => ({ sha1, secondHash: `a${sha1.slice(1)}`.padEnd(64, 'b'), ...factors })),
      remove: many(40, 'c'),
      reason: '😀'.repeat(MAX_REASON_LENGTH),
    },
    totals: { totals: ids.map((user) => ({ user, sha1: SHA1, ...numbers, ...factors })) },
  };
  const made = t.mock.method(tracker.users, 'change');
  for (const [path, body] of Object.entries(changes)) {
    await change(path, body);
    const { length } = encodeRequest(1, { type: 'change-private', change: made.mock.calls.at(-1)!.arguments[0] });
    assert.ok(length < MAX_MEMBER_MESSAGE_BYTES, `${path}: ${length} bytes`);
    assert.ok(tracker.users.parts.log.proposed.at(-1)!.length < MAX_BATCH_BYTES, path);
  }
});
