// The machine b has several addresses on one card, and the system prefers the ones that its peer must not use. A filter
// counts what leaves b.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import { formatInfoHash } from '../../src/bittorrent/info-hash.ts';
import { authority } from '../../src/net/address.ts';
import { testContent } from '../../src/peer/store/testing/test-content.ts';
import { sendRange } from '../../src/peer/swarm/web/testing/test-web-seed.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { findProgram, missingPrograms } from '../harness/programs.ts';
import { SWARMKEEPER } from '../harness/start-swarmkeeper.ts';
import { CLIENT, type Lan, missingForLan } from './lan.ts';
import { openMachines, said } from './two-machines.ts';

const skip = missingForLan() || missingPrograms('nft');
const IPV4 = { prefix: '10.69.0.', suffix: '/24', match: 'ip' };
const IPV6 = { prefix: 'fd00:69::', suffix: '/64 nodad preferred_lft 0', match: 'ip6' };
const CONTENT = testContent([{ path: [], length: 50_000 }], { pieceLength: 16_384 });

/** Returns a function that lists the senders and destinations of TCP and UDP packets from other addresses than the source. */
function watch(lan: Lan, exception: string): () => string[] {
  const nft = (command: string) =>
    lan.host('b').namespace.within(() => execFileSync(findProgram('nft')!, [command], { encoding: 'utf8' }));
  const note = (ip: string) => `meta l4proto { tcp, udp } add @${ip}_seen { ${ip} saddr . ${ip} daddr . th dport }`;
  const set = (ip: string, type: string) => `set ${ip}_seen { type ${type} . ${type} . inet_service; flags dynamic; }`;
  const rules = ['type filter hook postrouting priority 0', 'oif lo accept', exception, note('ip'), note('ip6')];
  nft('add table inet watch; delete table inet watch');
  nft(
    `table inet watch { ${set('ip', 'ipv4_addr')}; ${set('ip6', 'ipv6_addr')}; chain out { ${rules.join('; ')}; }; }`,
  );
  return () => nft('list table inet watch').match(/[\da-f.:]+ \. [\da-f.:]+ \. \d+/g) ?? [];
}

/** Starts a web server, tracker and proxy on the test's own host. Returns its port, and what it was asked for. */
async function serveAll(t: TestContext) {
  const asked = new Set<string>();
  const server = createServer((request, response) => {
    const path = request.url!.split('?')[0];
    asked.add(path);
    if (path === '/announce') response.end('d8:intervali1800e5:peers0:e');
    else if (path === '/x.torrent') response.end(CONTENT.metainfo);
    else if (path.startsWith('/seed/')) sendRange(CONTENT, request, response);
    else response.end(Buffer.alloc(1_000));
  });
  await once(server.listen(0, '::'), 'listening');
  t.after(() => server.close().closeAllConnections());
  return { port: (server.address() as AddressInfo).port, asked };
}

test('the peer of `up` listens on loopback, but downloads from other machines', { skip }, async (t) => {
  const { path, run } = await openMachines(t);
  const { port } = await serveAll(t);
  await said(run('b', 'up', '--peer', '--instances', '1'), 'peer-listening');
  const get = run('b', 'get', `http://${IPV4.prefix}4:${port}/file`, '--background', '-o', path('out'));
  assert.equal((await get.ended()).code, 0, get.stderr);
  await waitFor('the file', () => existsSync(path('out/file')));
});

for (const [option, own, other] of [
  ['--interface', IPV4, IPV6],
  ['--host', IPV6, IPV4],
] as const) {
  const source = `${own.prefix}12`;

  test(`with ${option} ${source}, nothing leaves from another address, nor while that one is gone`, {
    skip,
  }, async (t) => {
    const { lan, path, run, share, gets, tracker } = await openMachines(t);
    for (const [i, name] of [...lan.names, CLIENT].entries()) {
      lan.ip(name, `addr add ${IPV6.prefix}${i + 1}/64 dev eth0 nodad`);
    }
    const addSource = () => lan.ip('b', `addr add ${source}${own.suffix} dev eth0`);
    addSource();
    const { port, asked } = await serveAll(t);
    const at = (machine: number, to: number, { prefix } = own) => authority(`${prefix}${machine}`, to);
    const web = `http://${at(4, port)}`;
    const chosen = [option, source];
    const key = ['--key-file', path('key')];
    const fetchUrl = (url: string, variable = 'no_proxy=*') =>
      lan
        .run('b', 'env', [variable, SWARMKEEPER, 'get', url, '-o', path('urls'), '--data', path('b-urls'), ...chosen])
        .ended();
    const leaks = watch(lan, `${own.match} saddr ${source} accept`);

    // Neighbours, a cluster, and both transports.
    const seeder = await share();
    await gets('big.iso', '--transport', 'utp', '--peer', at(1, seeder.port, other), ...chosen);
    await tracker('c', '--host', `${own.prefix}3`);
    await gets(seeder.sha1, '--transport', 'tcp', '--tracker', at(3, 6969), '--peer', at(1, seeder.port), ...chosen);

    // A URL, directly and through proxies. The test's server speaks neither SOCKS nor CONNECT, but gets their connections.
    assert.equal((await fetchUrl(`${web}/direct`)).code, 0);
    assert.equal((await fetchUrl('http://files.invalid/proxied', `http_proxy=${web}`)).code, 0);
    assert.match((await fetchUrl('http://files.invalid/a', `all_proxy=socks5h://${at(4, port)}`)).stderr, /no_proxy/);
    assert.match((await fetchUrl(`http://${at(4, port, other)}/other`)).stderr, /sends only from/);

    // Offers, and a caller at the wrong address.
    const peer = run('b', 'peer', '--api-port', '0', '--port', '7000', '--downloads', path('in'), ...key, ...chosen);
    await said(peer, 'listening');
    const sent = await run('a', 'send', path('big.iso'), '--to', source, ...key).ended();
    assert.equal(sent.code, 0, sent.stderr);
    assert.deepEqual(leaks(), []);
    const caller = lan.run('a', 'bash', ['-c', `echo > /dev/tcp/${own.prefix}2/7000`]);
    assert.match((await caller.ended()).stderr, /refused/);

    // A magnet link with every kind of source arrives while the address is gone.
    lan.ip('b', `addr del ${source}${own.suffix.split(' ')[0]} dev eth0`);
    const whileGone = watch(lan, 'tcp flags rst accept');
    const trackers = [own, other].flatMap((ip) => [`http://${at(4, port, ip)}/announce`, `udp://${at(3, 6969, ip)}`]);
    const sources = [`xs=${web}/x.torrent`, `ws=${web}/seed/`, ...trackers.map((url) => `tr=${url}`)];
    const link = `magnet:?xt=urn:btih:${formatInfoHash(CONTENT.info.infoHash)}&${sources.join('&')}`;
    assert.equal((await run('b', 'get', link, '--background', '-o', path('linked')).ended()).code, 0);
    const stall = await said(peer, 'stalled');
    assert.equal(stall.code, 'NO_ADDRESS');
    assert.deepEqual(whileGone(), []);

    const laterLeaks = watch(lan, `${own.match} saddr ${source} accept`);
    addSource();
    await waitFor('the download', () => existsSync(path('linked', CONTENT.info.name)) && asked.has('/announce'));
    assert.deepEqual(laterLeaks(), []);
  });
}
