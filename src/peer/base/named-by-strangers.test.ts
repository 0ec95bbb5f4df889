import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { encode } from '../../bittorrent/bencode.ts';
import { waitFor } from '../../runtime/testing/wait-for.ts';
import { SYSTEM_NETWORK } from '../discovery/network/machine-network.ts';
import { peersOfLink } from '../discovery/peers-of-link.ts';
import { announceTo } from '../discovery/testing/announce-to.ts';
import { AnnouncedTestContent } from '../discovery/testing/test-content.ts';
import { TestUdpTracker } from '../discovery/trackers/testing/test-udp-tracker.ts';
import { type AnnounceOptions, TrackerClient } from '../discovery/trackers/tracker-client.ts';
import { clusterMayTellOf, mayAdvertise, mayTellOf, refusalToAsk, refusalToFetch } from './named-by-strangers.ts';

// The private one is unlikely to be this machine's own.
const [HERE, NEAR, FAR] = ['127.0.0.1', '192.168.213.77', '192.0.2.1'];

const KEY = '0123456789abcdefghij0123';

/** Whether a tracker with this path is contacted at a loopback address, a private one, and on the internet. */
const PATHS: [path: string, here: boolean, near: boolean, far: boolean][] = [
  ['/announce', true, true, true],
  ['/announce?passkey=0123abcd', true, true, true],
  ['/0123abcd/announce', true, true, true],
  [`/announce/${KEY}`, true, true, true],
  ['/announce.php?passkey=0123abcd', true, true, true],
  ['/announce?do=delete', false, false, true],
  ['/announce?passkey=1&do=delete', false, false, true],
  [`/admin?do=delete&key=${KEY}`, false, false, true],
  ['/admin', false, false, true],
  ['/reboot.cgi/announce', false, false, true],
  ['/a/b/announce', false, false, true],
  ['/', false, false, true],
];

test('a torrent may name any tracker on the internet, but nearby ones only with an announce path', () => {
  const asks = (path: string, address: string) =>
    refusalToAsk({ protocol: 'http', path, namesUser: false }, address) === undefined;
  const found = PATHS.map(([path]) => [path, asks(path, HERE), asks(path, NEAR), asks(path, FAR)]);
  assert.deepEqual(found, PATHS);
  for (const address of [HERE, NEAR, FAR]) {
    assert.equal(refusalToAsk({ protocol: 'udp', path: '', namesUser: false }, address), undefined);
    const withUser = refusalToAsk({ protocol: 'http', path: '/announce', namesUser: true }, address);
    assert.equal(withUser === undefined, address === FAR, address);
  }
  for (const address of ['0.0.0.0', '::', '239.255.77.69', '255.255.255.255']) {
    assert.match(refusalToAsk({ protocol: 'udp', path: '/announce', namesUser: false }, address) ?? '', /no tracker/);
  }
});

test('a redirect must not lead nearer to this machine than the tracker that sends it', () => {
  const hosts = [HERE, NEAR, FAR];
  for (const [from, redirectedBy] of hosts.entries()) {
    for (const [to, address] of hosts.entries()) {
      const query = '?info_hash=x&event=started';
      const follows = (path: string) =>
        refusalToAsk({ protocol: 'http', path, namesUser: false }, address, redirectedBy) === undefined;
      assert.equal(follows(`/announce${query}`), to >= from, `${redirectedBy} to ${address}`);
      assert.equal(follows(`/x${query}`), address === FAR, `${redirectedBy} to ${address}`);
    }
  }
});

test('peers are ignored if they are nearer to this machine than the host that names them', () => {
  const senders = [HERE, NEAR, FAR, undefined];
  const told = (host: string) => senders.map((sender) => mayTellOf({ host, port: 6881 }, sender));
  assert.deepEqual(told('127.0.0.1'), [true, false, false, false]);
  assert.deepEqual(told('::1'), [true, false, false, false]);
  assert.deepEqual(told('10.213.7.7'), [true, true, false, false]);
  assert.deepEqual(told('fd00::7'), [true, true, false, false]);
  assert.deepEqual(told('203.0.113.7'), [true, true, true, true]);
  for (const host of ['0.0.0.0', '224.0.0.1', '::', 'ff02::1', 'localhost']) {
    assert.deepEqual(told(host), [false, false, false, false], host);
  }
  assert.equal(mayTellOf({ host: '203.0.113.7', port: 0 }, HERE), false);
});

test('a cluster instance may name peers in private networks, and on this machine only if it runs here', () => {
  const told = (host: string) => [HERE, NEAR, FAR].map((instance) => clusterMayTellOf({ host, port: 1 }, instance));
  assert.deepEqual(told('127.0.0.1'), [true, false, false]);
  assert.deepEqual(told('10.213.7.7'), [true, true, true]);
  assert.deepEqual(told('0.0.0.0'), [false, false, false]);
});

test('a magnet link may name only peers on the internet, which are contacted at the address of the first look-up', async () => {
  const addresses: Record<string, string> = { 'seed.example': FAR, 'evil.example': HERE, 'lan.example': NEAR };
  const lookUp = async (name: string) => {
    if (!addresses[name]) throw new Error('ENOTFOUND');
    return [{ address: addresses[name], family: 4 }];
  };
  const at = (host: string) => ({ host, port: 6379 });
  const named = [
    'seed.example',
    'evil.example',
    'lan.example',
    'unknown.example',
    '203.0.113.7',
    '127.0.0.1',
    '10.213.7.7',
  ];
  const { peers, refused } = await peersOfLink(named.map(at), lookUp);
  assert.deepEqual(new Set(peers), new Set([at(FAR), at('203.0.113.7')]));
  assert.deepEqual(new Set(refused), new Set(['evil.example', 'lan.example', '127.0.0.1', '10.213.7.7'].map(at)));
});

/** Starts a service on this machine that records its requests. */
async function service(): Promise<AsyncDisposable & { readonly port: number; readonly asked: string[] }> {
  const asked: string[] = [];
  const server = createServer((request, response) => {
    asked.push(`${request.headers.authorization ?? ''}${request.url?.replace(/[?&]info_hash=.*/s, '')}`);
    response.end(encode({ interval: 1800, peers: new Uint8Array(0) }));
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const close = async () => {
    server.closeAllConnections();
    await once(server.close(), 'close');
  };
  return { port: (server.address() as AddressInfo).port, asked, [Symbol.asyncDispose]: close };
}

/** Announces until a tracker replies or is refused. */
async function announce(url: string, options: AnnounceOptions = {}): Promise<AnnouncedTestContent> {
  const lookUp = async () => [{ address: '127.0.0.1', family: 4 }];
  const client = new TrackerClient({ machine: { ...SYSTEM_NETWORK, lookUp } });
  const content = new AnnouncedTestContent(6881);
  announceTo(client, content, [[url]], content, options);
  await waitFor('an answer or a refusal', () => content.answers.length + content.failures.length > 0);
  await client.close();
  return content;
}

test('a service on this machine receives only announces, however a torrent writes its address', async () => {
  await using local = await service();
  const { port } = local;
  const refused = [
    `http://127.0.0.1:${port}/admin?do=delete`,
    `http://127.0.0.1:${port}/announce/../admin`,
    `http://127.0.0.1:${port}/announce/%2e%2e/admin`,
    `http://127.0.0.1:${port}/announce?do=delete`,
    `http://127.0.0.1:${port}`,
    `http://admin:admin@127.0.0.1:${port}/announce`,
    `http://2130706433:${port}/admin`,
    `http://0x7f.1:${port}/admin`,
    `http://0177.0.0.1:${port}/admin`,
    `http://127.1:${port}/admin`,
    `http://[::ffff:127.0.0.1]:${port}/admin`,
    `http://localhost:${port}/admin`,
    `http://tracker.example:${port}/admin`,
    `http://0.0.0.0:${port}/announce`,
    `http://0:${port}/announce`,
  ];
  for (const url of refused) {
    const { failures } = await announce(url);
    assert.deepEqual([url, failures[0]?.code, local.asked], [url, 'NOT_ALLOWED', []]);
  }
  for (const host of ['127.0.0.1', '0x7f.1', 'tracker.example']) await announce(`http://${host}:${port}/announce`);
  // A URL from the user is requested unchanged.
  await announce(`http://127.0.0.1:${port}/my/tracker?x=1`, { areTyped: true });
  const asked = local.asked.filter((path, i) => path !== local.asked[i - 1]);
  assert.deepEqual(asked, ['/announce', '/my/tracker?x=1']);
});

test('a service on this machine gets an unusual announce URL only if it refuses /announce as a tracker does', async () => {
  await using local = await service();
  for (const path of [`/set?password=${KEY}`, `/reboot/${KEY}`, '/announcement']) {
    const { failures } = await announce(`http://127.0.0.1:${local.port}${path}`);
    assert.equal(failures[0]?.code, 'NOT_ALLOWED', path);
  }
  assert.deepEqual(new Set(local.asked), new Set(['/announce']));
});

test('a UDP service on this machine gets the path of a URL only after it has answered as a tracker', async () => {
  await using tracker = await TestUdpTracker.open();
  assert.equal((await announce(`udp://127.0.0.1:${tracker.port}/sq/${KEY}`)).answers.length, 1);
  assert.deepEqual(
    tracker.heard.slice(0, 2).map(({ kind, urlData }) => [kind, urlData]),
    [
      ['connect', undefined],
      ['announce', `/sq/${KEY}`],
    ],
  );
});

test('a web seed may have any URL on the internet, and only a plain path on this machine or in a private network', () => {
  const allows = (url: string, address: string) => refusalToFetch(new URL(url), address) === undefined;
  for (const address of [HERE, NEAR, FAR]) {
    assert.ok(allows('http://x/pub/a.iso', address));
    assert.equal(allows('http://x/a?do=delete', address), address === FAR);
    assert.equal(allows('http://admin:admin@x/a', address), address === FAR);
  }
  for (const address of ['0.0.0.0', '224.0.0.1', '169.254.7.7', '::ffff:169.254.7.7', '64:ff9b::a9fe:707']) {
    assert.ok(!allows('http://x/a', address), address);
  }
});

test('a web server may redirect only to places that are at least as far away as itself', () => {
  const hosts = [HERE, NEAR, FAR];
  for (const [i, from] of hosts.entries()) {
    const allowed = hosts.filter((to) => refusalToFetch(new URL('http://x/a?signature=1'), to, from) === undefined);
    assert.deepEqual(allowed, hosts.slice(i));
  }
});

test('a reflector of multicast DNS may name a tracker of its own site, and nothing else', () => {
  const named = ['10.70.0.1', 'fd00::1', '127.0.0.1', '169.254.0.9', '224.0.0.1', '0.0.0.0', '203.0.113.1'];
  const allowed = (sender: string) => named.filter((host) => mayAdvertise(host, sender));
  assert.deepEqual(allowed('10.69.0.254'), ['10.70.0.1', 'fd00::1']);
  assert.deepEqual(allowed('198.51.100.254'), ['10.70.0.1', 'fd00::1', '203.0.113.1']);
});
