import assert from 'node:assert/strict';
import { connect } from 'node:net';
import { hostname } from 'node:os';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { MemoryTracker } from '../../../../test/harness/memory-tracker.ts';
import { proofOf } from '../../../net/run-file.ts';
import { CallerSchema, ContentDetailSchema, type Rights } from '../../schemas.ts';
import { AS_OPERATOR, appOf } from '../../testing/test-app.ts';
import type { AppOptions } from '../app.ts';

const HERE = '127.0.0.1';
const NEIGHBOUR = '10.231.7.7';
const PROXY = '10.231.7.80';
const VISITOR = '198.51.100.1';
const RUN = { token: 'token-of-this-run', file: '/data/swarmkeeper-run.json' };

type Headers = Record<string, string>;
type Case = [who: string, from: string, headers: Headers, rights: Rights];

async function assertRights(options: Partial<AppOptions>, cases: readonly Case[], tracker = new MemoryTracker()) {
  await using app = await appOf(tracker, options);
  for (const [who, remoteAddress, headers, rights] of cases) {
    const reply = await app.inject({ url: '/api/v1/caller', remoteAddress, headers });
    assert.equal(CallerSchema.parse(reply.json()).rights, rights, who);
  }
}

const PROXY_SIGNS = ['x-forwarded-for', 'forwarded', 'via', 'x-real-ip', 'x-forwarded-proto', 'cf-connecting-ip'];

test('by default, this machine and private addresses are viewers, unless a proxy or tunnel shows', async () => {
  await assertRights({ allowHosts: ['tracker.example'], trustedProxies: [PROXY] }, [
    ['loopback', HERE, {}, 'viewer'],
    ['IPv6 loopback', '::1', { host: '[::1]:6969' }, 'viewer'],
    ['mapped loopback', '::ffff:127.0.0.1', {}, 'viewer'],
    ['this machine by its name', HERE, { host: `${hostname()}:6969` }, 'viewer'],
    ['a neighbour', NEIGHBOUR, { host: '10.231.7.1:6969' }, 'viewer'],
    ['a neighbour by IPv6', 'fd00::7', { host: '[fd00::1]:6969' }, 'viewer'],
    ['a neighbour by an allowed name', NEIGHBOUR, { host: 'tracker.example' }, 'viewer'],
    ['a visitor', VISITOR, {}, 'stranger'],
    ['a visitor by IPv6', '2001:db8::7', {}, 'stranger'],
    ['a visitor who claims to be a neighbour', VISITOR, { 'x-forwarded-for': NEIGHBOUR }, 'stranger'],
    ['a tunnel on this machine, by name', HERE, { host: 'tracker.example' }, 'stranger'],
    ['a tunnel on this machine, by address', HERE, { host: '10.231.7.1:80' }, 'stranger'],
    ['a tunnel or NAT in the network', NEIGHBOUR, { host: '203.0.113.1:6969' }, 'stranger'],
    ['a visitor behind the trusted proxy', PROXY, { 'x-forwarded-for': VISITOR }, 'stranger'],
    ['a neighbour behind the trusted proxy', PROXY, { 'x-forwarded-for': NEIGHBOUR }, 'stranger'],
    ['a client that the trusted proxy does not name', PROXY, {}, 'stranger'],
    ...PROXY_SIGNS.map((name): Case => [`a proxy that says ${name}`, HERE, { [name]: NEIGHBOUR }, 'stranger']),
    ['the operator, from anywhere', VISITOR, AS_OPERATOR, 'administrator'],
  ]);
});

test('--viewer and the viewer token replace the default viewers', async () => {
  const token = { authorization: 'Bearer the-viewer-token' };
  await assertRights({ viewerToken: 'the-viewer-token' }, [
    ['loopback', HERE, {}, 'stranger'],
    ['a neighbour', NEIGHBOUR, {}, 'stranger'],
    ['a holder of the token', VISITOR, token, 'named-viewer'],
  ]);
  await assertRights({ viewers: ['192.0.2.0/24', HERE], trustedProxies: [PROXY, '192.0.2.8'] }, [
    ['a named address', HERE, {}, 'named-viewer'],
    ['a named network', '192.0.2.7', {}, 'named-viewer'],
    ['the same behind the trusted proxy', PROXY, { 'x-forwarded-for': '192.0.2.7' }, 'named-viewer'],
    ['a neighbour', NEIGHBOUR, {}, 'stranger'],
    ['a visitor who claims a named address', VISITOR, { 'x-forwarded-for': '192.0.2.7' }, 'stranger'],
    ['a visitor behind a proxy with a named address', '192.0.2.8', { 'x-forwarded-for': VISITOR }, 'stranger'],
    [
      'the same with a forged header',
      '192.0.2.8',
      { 'x-forwarded-for': VISITOR, forwarded: 'for=192.0.2.7' },
      'stranger',
    ],
    ['a client that such a proxy does not name', '192.0.2.8', { via: '1.1 proxy' }, 'stranger'],
    ['a client that it does not name in any header', '192.0.2.8', {}, 'stranger'],
    ['a visitor behind a proxy that is not trusted', HERE, { 'x-forwarded-for': VISITOR }, 'stranger'],
    ['a visitor in a tunnel that ends at a named address', HERE, { host: 'tracker.example' }, 'stranger'],
  ]);
  await assertRights({ viewers: ['local', VISITOR] }, [
    ['a neighbour', NEIGHBOUR, {}, 'viewer'],
    ['the named visitor', VISITOR, {}, 'named-viewer'],
  ]);
  await assertRights({ viewers: ['0.0.0.0/0', '::/0'] }, [
    ['anybody', VISITOR, {}, 'named-viewer'],
    ['anybody behind any proxy', HERE, { via: '1.1 proxy' }, 'named-viewer'],
  ]);
});

test('HTTP/1.0, as nginx uses it by default, hides the client, and the refusal does not advise to name the proxy', async () => {
  for (const options of [{}, { viewers: [HERE] }]) {
    await using app = await appOf(new MemoryTracker(), options);
    const { port } = new URL(await app.listen({ host: HERE, port: 0 }));
    const socket = connect(Number(port), HERE);
    socket.write(`GET /api/v1/contents HTTP/1.0\r\nHost: ${HERE}\r\n\r\n`);
    assert.match(await text(socket), /^HTTP\/1.1 401 .*through a proxy.*--trusted-proxy/s);
  }
});

test('a private tracker has only named viewers', async () => {
  const tracker = Object.assign(new MemoryTracker(), { isPrivate: true });
  await assertRights({}, [['loopback', HERE, {}, 'stranger']], tracker);
  await assertRights({ viewers: [NEIGHBOUR] }, [['a named address', NEIGHBOUR, {}, 'named-viewer']], tracker);
  await assertRights({ viewers: ['local'] }, [['a default viewer', NEIGHBOUR, {}, 'stranger']], tracker);
});

test('default viewers see how many peers a content has, but not their addresses', async () => {
  const sha1 = 'ab'.repeat(20);
  const tracker = new MemoryTracker();
  tracker.add(sha1, { peers: [{ host: '192.0.2.1', port: 1, left: 0, lastSeen: 0 }] });
  await using app = await appOf(tracker, { viewers: ['local', VISITOR] });
  const peersFor = async (remoteAddress: string, headers: Headers = {}) => {
    const reply = await app.inject({ url: `/api/v1/contents/${sha1}`, remoteAddress, headers });
    const { seeders, peers, peersHidden } = ContentDetailSchema.parse(reply.json());
    return { seeders, peers: peers.length, peersHidden };
  };
  assert.deepEqual(await peersFor(HERE), { seeders: 1, peers: 0, peersHidden: true });
  assert.deepEqual(await peersFor(VISITOR), { seeders: 1, peers: 1, peersHidden: false });
  assert.deepEqual(await peersFor(HERE, AS_OPERATOR), { seeders: 1, peers: 1, peersHidden: false });
});

test('only programs on this machine learn where the tokens are, and a wrong token is refused', async () => {
  await using app = await appOf(new MemoryTracker(), { run: RUN });
  const ask = (remoteAddress: string, headers: Headers = {}) =>
    app.inject({ url: '/api/v1/caller?challenge=x', remoteAddress, headers });
  assert.partialDeepStrictEqual((await ask(HERE)).json(), { runFile: RUN.file, proof: proofOf(RUN.token, 'x') });
  assert.equal((await ask(NEIGHBOUR)).json().proof, null);
  assert.equal((await ask(NEIGHBOUR, AS_OPERATOR)).json().runFile, null);
  assert.equal((await ask(HERE, { via: '1.1 proxy' })).json().runFile, null);
  assert.equal((await ask(HERE, { host: 'tracker.example' })).json().runFile, null);
  assert.equal((await ask(HERE, { authorization: 'Bearer wrong' })).statusCode, 401);
});
