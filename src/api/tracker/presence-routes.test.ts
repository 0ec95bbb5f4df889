import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EVENT_STOPPED } from '../../bittorrent/bep15.ts';
import { SHA1, UNIX_START } from '../../tracker/testing/memory-users.ts';
import { type Client, ClientsFeedSchema, ClientsSchema } from '../private-schemas.ts';
import { startSiteApi } from '../testing/site-api.ts';

const OTHER = { content: 'b'.repeat(20), sha1: '62'.repeat(20) };
const USERS = { users: [{ id: 'ann' }, { id: 'bob' }] };
const nameOf = ({ user, sha1, addresses }: Client) => `${user} ${sha1.slice(0, 2)} ${addresses[0].port - 256}`;

test('the clients of a user and of a content are listed page by page', async (t) => {
  const { tracker, change, get } = await startSiteApi(t);
  await change('users', USERS);
  const peerId = `-qB5020-${'\0\x1b\xff"'.repeat(3)}`;
  const most = Number.MAX_SAFE_INTEGER;
  tracker.users.report(
    { user: 'ann', peerId, left: 7 },
    { user: 'ann', peerId, isIpv6: true, time: 5, left: 3, uploaded: 1, downloaded: 4 },
    { user: 'ann', content: OTHER.content, client: 1, left: most, uploaded: most, downloaded: most },
    { user: 'bob', client: 2 },
    { user: 'bob', client: 3 },
  );
  const pages = async (path: string) => {
    const found: string[][] = [];
    for (let after = ''; ;) {
      const { clients, next } = ClientsSchema.parse(await get(`${path}/clients?limit=1${after}`));
      found.push(clients.map(nameOf));
      if (next === null) return found;
      after = `&after=${next}`;
    }
  };
  assert.deepEqual(await pages('users/ann'), [['ann 61 0'], ['ann 62 1']]);
  assert.deepEqual(await pages(`contents/${SHA1}`), [['ann 61 0'], ['bob 61 2', 'bob 61 3']]);
  assert.deepEqual(await pages(`contents/${'0'.repeat(40)}`), [[]]);
  assert.deepEqual((await get('users/ann/clients')).clients[0], {
    user: 'ann',
    sha1: SHA1,
    peerId: Buffer.from(peerId, 'latin1').toString('hex'),
    client: 'qBittorrent 5.0.2',
    addresses: ['127.0.0.1', '::1'].map((host) => ({ host, port: 256 })),
    left: 3,
    uploaded: 1,
    downloaded: 4,
    firstAnnounceAt: UNIX_START * 1_000,
    lastAnnounceAt: (UNIX_START + 5) * 1_000,
  });
  assert.equal((await get('users/eve/clients')).error.code, 'NOT_FOUND');
  assert.equal((await get(`contents/${SHA1}/clients?after=x`)).error.code, 'BAD_REQUEST');
});

test('the feed reports arrivals, departures, removed ghosts and removed users', async (t) => {
  const { tracker, post, change, get } = await startSiteApi(t);
  let cursor = '0';
  const news = async () => {
    const page = ClientsFeedSchema.parse(await get(`clients?cursor=${cursor}`));
    cursor = page.cursor;
    return [...page.removedUsers, ...page.pairs.map(({ clients }) => clients.map(nameOf))];
  };
  await change('users', USERS);
  await change('site/contents', { contents: [{ sha1: OTHER.sha1, secondHash: 'c'.repeat(40) }] });
  const ann = [1, 2, 3].map((client) => ({ user: 'ann', client }));
  tracker.users.report(...ann, { user: 'ann', content: OTHER.content }, { user: 'bob' });
  assert.deepEqual(await news(), [['ann 61 1', 'ann 61 2', 'ann 61 3'], ['ann 62 0'], ['bob 61 0']]);
  assert.deepEqual(await news(), []);
  assert.deepEqual((await get(`contents/${'c'.repeat(40)}/clients`)).clients.map(nameOf), ['ann 62 0']);

  tracker.users.report({ ...ann[2], event: EVENT_STOPPED });
  assert.deepEqual(await news(), [['ann 61 1', 'ann 61 2']]);
  const [{ peerId }] = (await get(`contents/${SHA1}/clients`)).clients;
  assert.equal((await post('users/ann/clients/remove', { peer_id: peerId })).statusCode, 400);
  assert.equal((await post('users/eve/clients/remove', {})).statusCode, 404);
  await change('users/ann/clients/remove', { peerId: peerId.toUpperCase() });
  assert.deepEqual(await news(), [['ann 61 2']]);
  await change('users/ann/clients/remove', { sha1: 'c'.repeat(40) });
  assert.deepEqual(await news(), [[]]);
  assert.deepEqual((await get('users/ann/clients')).clients.map(nameOf), ['ann 61 2']);
  await change('users/ann/clients/remove', {});
  await change('users', { remove: ['bob'] });
  assert.deepEqual(await news(), ['bob', []]);
  assert.equal((await get(`clients?cursor=${'0'.repeat(16)}-1`)).error.code, 'FOREIGN_CURSOR');
});

test('only an administrator reads anything that connects a user with an address', async (t) => {
  const [adminToken, viewerToken, viewer] = ['the-admin-token', 'the-viewer-token', '198.51.100.1'];
  const { tracker, app } = await startSiteApi(t, { adminToken, viewerToken, viewers: [viewer] });
  await tracker.users.change(USERS);
  tracker.users.report({ user: 'ann', address: '\xcb\x00\x71\x4d\x01\x00' });
  const ask = (url: string, remoteAddress: string, token?: string) =>
    app.inject({ url, remoteAddress, headers: token === undefined ? {} : { authorization: `Bearer ${token}` } });

  const { paths } = (await ask('/api/v1/openapi.json', viewer)).json();
  const readable = Object.entries(paths).flatMap(([path, methods]) => (methods?.get ? path : []));
  for (const path of [...readable, '/metrics']) {
    if (path.endsWith('/events')) continue;
    const url = path.replace('{id}', 'ann').replace('{sha1}', SHA1);
    for (const { body } of [await ask(url, viewer), await ask(url, '198.51.100.2', viewerToken)]) {
      assert.ok(!body.includes('203.0.113.77'), path);
    }
    if (path.endsWith('/clients')) assert.match((await ask(url, viewer, adminToken)).body, /"ann".*"203\.0\.113\.77"/);
  }
});
