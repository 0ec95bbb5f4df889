// Needs its own process: the OpenAPI document lists every schema that the process has loaded.

import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { MemoryTracker, otherMember } from '../../../test/harness/memory-tracker.ts';
import { temporaryFolder } from '../../../test/harness/start-swarmkeeper.ts';
import { NotMasterError, RemovalError } from '../../cluster/replicated-log.ts';
import { ClusterSchema, ContentDetailSchema, ContentsSchema, ErrorSchema, SettingsSchema } from '../schemas.ts';
import { AS_OPERATOR, appOf, operatorsAppOf } from '../testing/test-app.ts';

const sha1Of = (n: number) => n.toString(16).padStart(40, '0');

test('sends log indexes as numbers in the cluster status', async () => {
  const tracker = new MemoryTracker();
  tracker.add(sha1Of(1));
  await using app = await appOf(tracker);
  const reply = await app.inject('/api/v1/cluster');
  assert.equal(reply.statusCode, 200);
  const cluster = ClusterSchema.parse(reply.json());
  assert.equal(cluster.commitIndex, 1);
  assert.equal(cluster.master, cluster.self);
  assert.deepEqual(
    cluster.members.map(({ name, role, clientPort }) => ({ name, role, clientPort })),
    [{ name: 'one', role: 'master', clientPort: 6969 }],
  );
});

test('tells load balancers whether requests here get replies', async () => {
  const tracker = new MemoryTracker();
  await using app = await appOf(tracker);
  const health = async () => {
    const reply = await app.inject({ url: '/healthz', headers: { host: 'balancer.example' } });
    return [reply.statusCode, reply.json().status ?? ErrorSchema.parse(reply.json()).error.code];
  };
  assert.deepEqual(await health(), [200, 'ok']);
  tracker.mayAnswer = false;
  assert.deepEqual(await health(), [503, 'NO_MASTER'], 'a master without a lease');
  const master = otherMember({ id: 'two', role: 'master' });
  const status = { ...tracker.status(), role: 'slave' as const, master: 'two' };
  tracker.status = () => ({ ...status, members: [...status.members, master] });
  assert.deepEqual(await health(), [200, 'ok'], 'a slave that reaches the master');
  tracker.status = () => ({ ...status, members: [...status.members, { ...master, alive: false }] });
  assert.deepEqual(await health(), [503, 'NO_MASTER'], 'a slave that does not');
});

test('tells whether the next instance may be restarted', async () => {
  const tracker = new MemoryTracker();
  await using app = await appOf(tracker);
  const ready = async () => {
    const reply = await app.inject('/readyz');
    return reply.statusCode === 200 ? 'ready' : ErrorSchema.parse(reply.json()).error.message;
  };
  assert.equal(await ready(), 'ready');
  const status = tracker.status();
  const master = otherMember({ id: 'two', role: 'master', appliedIndex: 50_000n });
  const [own] = status.members;
  const asSlave = (told: Partial<typeof own>) => {
    tracker.status = () => ({ ...status, role: 'slave', master: 'two', members: [{ ...own, ...told }, master] });
  };
  asSlave({ appliedIndex: 49_900n });
  assert.equal(await ready(), 'ready', 'under load a slave is always a little behind');
  asSlave({ appliedIndex: 40_000n });
  assert.match(await ready(), /10000 changes behind the master/);
  asSlave({ appliedIndex: 50_000n, problems: ['disk-hangs'] });
  assert.match(await ready(), /waiting for its disk/);
  tracker.status = () => ({ ...status, master: undefined, awaited: 2 });
  assert.equal(await ready(), 'waiting for 2 more instances to form the cluster');
});

test('fails rather than sending a log index that JSON cannot represent', async () => {
  const tracker = new MemoryTracker();
  const status = tracker.status();
  tracker.status = () => ({ ...status, commitIndex: 2n ** 53n });
  await using app = await appOf(tracker);
  const reply = await app.inject('/api/v1/cluster');
  assert.equal(reply.statusCode, 500);
  assert.equal(ErrorSchema.parse(reply.json()).error.code, 'INTERNAL');
});

test('lists every content once and in order with any page size', async () => {
  await fc.assert(
    fc.asyncProperty(
      fc.uniqueArray(fc.integer({ min: 0, max: 2 ** 31 }), { maxLength: 40 }),
      fc.integer({ min: 1, max: 50 }),
      async (numbers, limit) => {
        const tracker = new MemoryTracker();
        for (const n of numbers) tracker.add(sha1Of(n), { name: `content ${n}`, size: n });
        await using app = await appOf(tracker);
        const seen: string[] = [];
        let next: string | null = null;
        do {
          const query: Record<string, string> = { limit: String(limit), ...(next !== null && { after: next }) };
          const page = ContentsSchema.parse((await app.inject({ url: '/api/v1/contents', query })).json());
          assert.ok(page.contents.length <= limit);
          seen.push(...page.contents.map(({ sha1 }) => sha1));
          next = page.next;
        } while (next !== null);
        assert.deepEqual(seen, numbers.map(sha1Of).sort());
      },
    ),
    { numRuns: 20 },
  );
});

test('returns a content with its counts and its peers page by page', async () => {
  const tracker = new MemoryTracker();
  const peers = Array.from({ length: 1_500 }, (_, i) => ({
    host: i % 2 === 0 ? '192.0.2.1' : '2001:db8::1',
    port: i + 1,
    left: i % 3,
    lastSeen: 1_000 + i,
  }));
  tracker.add('ab'.repeat(20), { name: 'a film', size: 5, completed: 7, peers });
  await using app = await operatorsAppOf(tracker);
  // Capitals in the sha1 are accepted.
  const url = `/api/v1/contents/${'AB'.repeat(20)}`;
  const first = ContentDetailSchema.parse((await app.inject(url)).json());
  assert.deepEqual(
    { ...first, peers: undefined, next: undefined },
    {
      sha1: 'ab'.repeat(20),
      name: 'a film',
      size: 5,
      seeders: 500,
      leechers: 1_000,
      completed: 7,
      sharedAt: null,
      appliedIndex: 1,
      peersHidden: false,
      peers: undefined,
      next: undefined,
    },
  );
  assert.equal(first.peers.length, 1_000);
  assert.ok(first.next !== null);
  const second = ContentDetailSchema.parse((await app.inject({ url, query: { after: first.next } })).json());
  assert.equal(second.next, null);
  assert.deepEqual([...first.peers, ...second.peers], peers);
});

test('says what is wrong with a bad request', async () => {
  await using app = await operatorsAppOf(new MemoryTracker());
  const cases: [url: string, status: number, message: RegExp][] = [
    [`/api/v1/contents/${sha1Of(9)}`, 404, /there is no content 0{39}9; no peer has announced it/],
    ['/api/v1/contents/xyz', 400, /params: sha1 must be the 40 hexadecimal digits of a sha1/],
    [`/api/v1/contents/${'0'.repeat(41)}`, 400, /sha1 must be the 40/],
    [`/api/v1/contents/${'0'.repeat(2_000)}`, 414, /length|long/i],
    [`/api/v1/contents/${sha1Of(9)}?limit=1001`, 400, /limit must be a whole number from 1 to 1000/],
    ['/api/v1/contents?limit=0', 400, /query: limit must be a whole number from 1 to 1000/],
    ['/api/v1/contents?limit=', 400, /limit must be a whole number/],
    ['/api/v1/contents?limit=1.5', 400, /limit must be a whole number/],
    ['/api/v1/contents?limit=ten', 400, /limit must be a whole number/],
    ['/api/v1/contents?limit=1&limit=2', 400, /limit must be a whole number/],
    ['/api/v1/contents?after=1', 400, /after must be the 40/],
    ['/api/v1/contents/%zz', 400, /%zz/],
    ['/api/v1/admission', 400, /list must be allow or deny/],
    ['/api/v1/nothing?x', 404, /there is no GET \/api\/v1\/nothing;/],
  ];
  for (const [url, status, message] of cases) {
    const reply = await app.inject(url);
    assert.equal(reply.statusCode, status, url);
    assert.match(reply.headers['content-type'] as string, /^application\/json/);
    assert.match(ErrorSchema.parse(reply.json()).error.message, message);
  }
});

test('lets authorised clients make the master hand over, and reports the outcome', async () => {
  const tracker = new MemoryTracker({ clientHosts: ['192.0.2.7'] });
  await using app = await appOf(tracker, { adminToken: 'correct-horse-battery' });
  const ask = (remoteAddress: string, headers: Record<string, string> = {}) =>
    app.inject({ method: 'POST', url: '/api/v1/cluster/step-down', remoteAddress, headers });

  const token = { authorization: 'Bearer correct-horse-battery' };
  const done = await ask('127.0.0.1', token);
  assert.equal(done.statusCode, 200);
  assert.equal(ClusterSchema.parse(done.json()).cluster, 'test');
  assert.equal((await ask('192.0.2.1', token)).statusCode, 200);
  for (const from of ['127.0.0.1', '192.0.2.1']) assert.equal((await ask(from)).statusCode, 401);
  assert.equal(tracker.stepDowns, 2);

  const nobody = Object.assign(new Error('no other instance can take it'), { code: 'HANDOVER_FAILED' });
  for (const [reason, status] of [
    [nobody, 409],
    [new NotMasterError(undefined), 503],
  ] as const) {
    tracker.failChangesWith = reason;
    const reply = await ask('127.0.0.1', token);
    assert.equal(reply.statusCode, status);
    const { code, message } = reason;
    assert.deepEqual(ErrorSchema.parse(reply.json()).error, { code, message });
  }
});

test('refuses content types that pages of other sites can send without a preflight request', async () => {
  await using app = await operatorsAppOf(new MemoryTracker());
  for (const type of ['text/plain', 'application/x-www-form-urlencoded', 'multipart/form-data']) {
    const reply = await app.inject({
      method: 'PUT',
      url: '/api/v1/admission/mode',
      headers: { 'content-type': type },
      payload: '{"mode":"open"}',
    });
    assert.equal(reply.statusCode, 415, type);
    assert.equal(ErrorSchema.parse(reply.json()).error.code, 'UNSUPPORTED_MEDIA_TYPE');
    assert.match(reply.body, /Content-Type: application\/json/);
  }
});

test('passes the query of an announce and the bytes of the reply on unchanged', async () => {
  const tracker = new MemoryTracker();
  const body = Buffer.from([0x64, 0x00, 0xff, 0x65]);
  tracker.answer = ({ path }) => ({ status: path === '/announce' ? 200 : 503, body });
  await using app = await appOf(tracker);
  const query = 'info_hash=%FF%00%zz+a&info_hash=%41&numwant=-1&&=?x=y';
  const announce = await app.inject({ url: `/announce?${query}`, remoteAddress: '::ffff:192.0.2.9' });
  assert.equal(announce.statusCode, 200);
  assert.equal(announce.headers['content-type'], 'text/plain');
  assert.deepEqual(announce.rawPayload, body);
  const scrape = await app.inject({ url: '/scrape', remoteAddress: '2001:db8::9' });
  assert.equal(scrape.statusCode, 503);
  assert.deepEqual(tracker.asked, [
    { path: '/announce', query, remoteAddress: '192.0.2.9' },
    { path: '/scrape', query: '', remoteAddress: '2001:db8::9' },
  ]);
});

test('describes every route of the API in the OpenAPI document', async () => {
  await using app = await appOf(new MemoryTracker());
  const document = (await app.inject('/api/v1/openapi.json')).json();
  assert.match(document.openapi, /^3\.1\./);
  const operations = Object.entries(document.paths as Record<string, object>).flatMap(([path, methods]) =>
    Object.keys(methods).map((method) => `${method.toUpperCase()} ${path}`),
  );
  assert.deepEqual(operations.filter((operation) => !operation.startsWith('HEAD')).sort(), [
    'DELETE /api/v1/admission/networks',
    'DELETE /api/v1/admission/{list}',
    'DELETE /api/v1/cluster/members/{id}',
    'DELETE /api/v1/torrents/{sha1}',
    'GET /api/v1/admission',
    'GET /api/v1/admission/busiest-networks',
    'GET /api/v1/admission/summary',
    'GET /api/v1/announce-urls',
    'GET /api/v1/backup',
    'GET /api/v1/caller',
    'GET /api/v1/clients',
    'GET /api/v1/cluster',
    'GET /api/v1/cluster/activity',
    'GET /api/v1/cluster/agreement',
    'GET /api/v1/contents',
    'GET /api/v1/contents/{sha1}',
    'GET /api/v1/contents/{sha1}/clients',
    'GET /api/v1/downloads',
    'GET /api/v1/downloads.csv',
    'GET /api/v1/events',
    'GET /api/v1/identity',
    'GET /api/v1/settings',
    'GET /api/v1/site',
    'GET /api/v1/site/contents',
    'GET /api/v1/tables/CONTENTS',
    'GET /api/v1/tables/PEER_INFO',
    'GET /api/v1/torrents',
    'GET /api/v1/torrents/{sha1}',
    'GET /api/v1/totals',
    'GET /api/v1/users',
    'GET /api/v1/users/{id}',
    'GET /api/v1/users/{id}/clients',
    'GET /healthz',
    'GET /readyz',
    'POST /api/v1/admission/networks',
    'POST /api/v1/admission/preview',
    'POST /api/v1/admission/{list}',
    'POST /api/v1/admission/{list}/import',
    'POST /api/v1/cluster/step-down',
    'POST /api/v1/site',
    'POST /api/v1/site/contents',
    'POST /api/v1/torrents',
    'POST /api/v1/torrents/wait',
    'POST /api/v1/totals',
    'POST /api/v1/users',
    'POST /api/v1/users/{id}/clients/remove',
    'PUT /api/v1/admission/mode',
    'PUT /api/v1/announce-urls',
  ]);
  const limit = document.paths['/api/v1/contents'].get.parameters.find(
    ({ name }: { name: string }) => name === 'limit',
  );
  assert.deepEqual(limit.schema, { default: 100, type: 'integer', minimum: 1, maximum: 1_000 });
  assert.equal(limit.required, false);
  const refs = [...JSON.stringify(document).matchAll(/"#\/components\/schemas\/(\w+)"/g)].map(([, name]) => name);
  assert.ok(refs.length > 10);
  assert.deepEqual(new Set(refs), new Set(Object.keys(document.components.schemas)));
  assert.deepEqual(document.components.schemas.Content.required, [
    'sha1',
    'name',
    'size',
    'seeders',
    'leechers',
    'completed',
    'sharedAt',
  ]);
});

test('lets pages of other members read without a token, but not write', async () => {
  const tracker = new MemoryTracker();
  tracker.others = [otherMember({ address: '127.0.0.1', clientPort: 6970 })];
  await using app = await appOf(tracker);
  const allowed = async (url: string, origin: string) =>
    (await app.inject({ url, headers: { origin } })).headers['access-control-allow-origin'];
  for (const url of ['/api/v1/cluster', '/api/v1/contents', '/api/v1/settings']) {
    assert.equal(await allowed(url, 'http://127.0.0.1:6970'), 'http://127.0.0.1:6970');
    for (const origin of ['http://127.0.0.1:6971', 'http://example.org', 'null', 'https://127.0.0.1:6971']) {
      assert.equal(await allowed(url, origin), undefined, `${url} ${origin}`);
    }
  }
  assert.equal(await allowed('/metrics', 'http://127.0.0.1:6970'), undefined);
  const headers = { origin: 'http://127.0.0.1:6970', host: '127.0.0.1:6969' };
  const written = await app.inject({ method: 'POST', url: '/api/v1/cluster/step-down', headers });
  assert.equal(written.statusCode, 401);
  assert.equal(tracker.stepDowns, 0);
});

test('searches and sorts contents page by page and returns the total', async () => {
  const tracker = new MemoryTracker();
  tracker.add(sha1Of(1), { name: 'Debian 13', size: 10 });
  tracker.add(sha1Of(2), { name: 'debian 12', size: 30 });
  tracker.add(sha1Of(3), { name: 'Fedora', size: 20 });
  await using app = await appOf(tracker);
  const page = async (query: string) => ContentsSchema.parse((await app.inject(`/api/v1/contents?${query}`)).json());
  const names = ({ contents }: { contents: { name: string | null }[] }) => contents.map(({ name }) => name);
  const plain = await page('limit=2');
  assert.deepEqual([names(plain), plain.total, plain.next], [['Debian 13', 'debian 12'], null, sha1Of(2)]);
  const found = await page('search=DEBIAN&sort=name');
  assert.deepEqual([names(found), found.total, found.next], [['debian 12', 'Debian 13'], 2, null]);
  const first = await page('sort=size&order=desc&limit=2');
  assert.deepEqual([names(first), first.total], [['debian 12', 'Fedora'], 3]);
  const second = await page(`sort=size&order=desc&limit=2&after=${encodeURIComponent(first.next!)}`);
  assert.deepEqual([names(second), second.next], [['Debian 13'], null]);
  for (const [query, message] of [
    ['sort=size&after=nonsense', /query: `after` must be the `next` of the/],
    ['name=a&search=b', /query: name does not work with search or sort/],
    ['sort=colour', /query: sort must be one of sha1, name, size, seeders, leechers, completed/],
    ['sort=name&order=up', /query: order must be asc or desc/],
    [`search=${'x'.repeat(256)}`, /query: search must be at most 255 characters/],
    [`after=${sha1Of(1)}.&limit=1`, /query: after must be the 40 hexadecimal digits/],
  ] as const) {
    const reply = await app.inject(`/api/v1/contents?${query}`);
    assert.equal(reply.statusCode, 400, query);
    assert.match(ErrorSchema.parse(reply.json()).error.message, message);
  }
});

test('returns in the settings how to start another instance and whether this client may make changes', async () => {
  await using app = await appOf(new MemoryTracker(), { adminToken: 'secret' });
  const settings = async (headers: Record<string, string>, remoteAddress = '127.0.0.1') =>
    SettingsSchema.parse((await app.inject({ url: '/api/v1/settings', headers, remoteAddress })).json());
  const host = '127.0.0.1:6969';
  const local = await settings({ host });
  assert.deepEqual(
    [local.cluster, local.name, local.group, local.memberGroup],
    ['test', 'one', '239.255.77.69:6969', '239.255.77.70:6970'],
  );
  assert.match(local.joinCommand, /^bin\/swarmkeeper tracker --cluster test --name test-2 --port [1-9]/);
  assert.match(local.version, /^\d+\.\d+\.\d+/);
  assert.deepEqual([local.mayWrite, local.tokenSet, local.replaceAfterSeconds], [false, true, 60]);
  assert.equal((await settings({ host, authorization: 'Bearer secret' })).mayWrite, true);
  assert.equal((await settings({ host, authorization: 'Bearer secret' }, '192.0.2.1')).mayWrite, true);
  assert.equal((await settings({ host, authorization: 'Bearer wrong' })).mayWrite, false);
});

test('reveals the address of the peer pages only to clients on this machine', async () => {
  const peerPages = async (
    app: Awaited<ReturnType<typeof appOf>>,
    headers: Record<string, string> = {},
    remoteAddress = '127.0.0.1',
  ) => SettingsSchema.parse((await app.inject({ url: '/api/v1/settings', headers, remoteAddress })).json()).peerPages;
  await using without = await appOf(new MemoryTracker());
  assert.equal(await peerPages(without), null);
  const url = 'http://127.0.0.1:7070/';
  await using app = await appOf(new MemoryTracker(), { peerPages: url });
  assert.equal(await peerPages(app), url);
  assert.equal(await peerPages(app, {}, '::1'), url);
  assert.equal(await peerPages(app, AS_OPERATOR, '192.0.2.1'), null);
  assert.equal(await peerPages(app, { ...AS_OPERATOR, 'x-forwarded-for': '192.0.2.1' }), null);
});

test('removes a member for authorised clients, or says why it must stay', async () => {
  const tracker = new MemoryTracker();
  const gone = otherMember({ alive: false });
  tracker.others = [gone];
  await using app = await appOf(tracker);
  const remove = (id: string, headers: object = AS_OPERATOR) =>
    app.inject({ method: 'DELETE', url: `/api/v1/cluster/members/${id}`, headers });
  assert.equal((await remove(gone.id, {})).statusCode, 401);
  assert.equal((await remove('two')).statusCode, 400);
  for (const [code, status] of [
    ['MEMBER_ALIVE', 409],
    ['MEMBER_NEEDED', 409],
    ['NO_MEMBER', 404],
  ] as const) {
    tracker.failChangesWith = new RemovalError(code, gone.id);
    const reply = await remove(gone.id);
    assert.equal(reply.statusCode, status);
    assert.equal(ErrorSchema.parse(reply.json()).error.code, code === 'NO_MEMBER' ? 'NOT_FOUND' : code);
  }
  tracker.failChangesWith = undefined;
  const reply = await remove(gone.id);
  assert.equal(reply.statusCode, 200);
  assert.equal(ClusterSchema.parse(reply.json()).members.length, 1);
});

test('serves the pages at every path outside the API, also to strangers, and names no member', async () => {
  await using folder = await temporaryFolder();
  await writeFile(join(folder.path, 'index.html'), '<!doctype html><title>pages</title>');
  const tracker = new MemoryTracker();
  tracker.others = [otherMember({ address: '192.0.2.7', clientPort: 6970 })];
  await using app = await appOf(tracker, { pages: folder.path });
  for (const url of ['/', '/contents']) {
    const reply = await app.inject({ url, remoteAddress: '198.51.100.1', headers: { accept: 'text/html' } });
    assert.equal(reply.statusCode, 200);
    assert.match(reply.body, /<title>pages/);
    assert.doesNotMatch(JSON.stringify(reply.headers), /192\.0\.2\.7/);
    assert.equal(reply.headers['x-content-type-options'], 'nosniff');
  }
  const nothing = await app.inject({ url: '/api/v1/nothing', headers: { accept: 'text/html' } });
  assert.equal(nothing.statusCode, 404);
  const posted = await app.inject({ method: 'POST', url: '/contents' });
  assert.equal(posted.statusCode, 404);
});
