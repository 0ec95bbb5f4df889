import assert from 'node:assert/strict';
import { mkdir, open, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { WAYS } from '../harness/both-ways.ts';
import { freePorts } from '../harness/free-ports.ts';
import { announceQuery, failureReason, httpAnnounce, httpGet } from '../harness/http-tracker.ts';
import { exchange } from '../harness/raw-connection.ts';
import { startCluster } from '../harness/start-cluster.ts';
import { runSwarmkeeper, startSwarmkeeper, temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { newInfoHash, UdpClient } from '../harness/udp-client.ts';

async function serves(port: number, infoHash: Uint8Array): Promise<boolean> {
  return failureReason(await exchange(port, httpGet(`/announce?${announceQuery(infoHash, 0)}`))) === undefined;
}

for (const { name, env } of WAYS) {
  test(`an instance follows the ports and the list of an opentracker, ${name}`, async () => {
    await using folder = await temporaryFolder();
    const [udpPort, tcpPort] = freePorts(2);
    const [first, second] = [newInfoHash(), newInfoHash()];
    const [configuration, list] = [join(folder.path, 'opentracker.conf'), join(folder.path, 'root', 'list')];
    await mkdir(join(folder.path, 'root'));
    await writeFile(list, `${first.toHex()}\n`);
    const lines = [
      'livesync.cluster.node_ip 127.0.0.1',
      'listen.udp.workers 3',
      `listen.udp 127.0.0.2:${udpPort}`,
      `listen.tcp 127.0.0.1:${tcpPort}`,
      'access.whitelist ./list',
      'access.stats_path secret',
      `tracker.rootdir ${folder.path}/root`,
    ];
    await writeFile(configuration, lines.join('\n'));
    const args = ['--opentracker-config', configuration];
    await using instance = await startSwarmkeeper({ args, env: { ...process.env, ...env } });
    const said = (text: RegExp) => instance.process.until(`${text}`, () => text.test(instance.process.stderr));
    await said(/line 1: livesync.cluster.node_ip is not used/);
    const metrics = await (await new TrackerApi(instance).fetch('/metrics')).text();
    assert.equal(metrics.match(/thread="serve-\d+"/g)?.length, name === WAYS[0].name ? 3 : 1);

    await using udp = await UdpClient.open('127.0.0.2', udpPort);
    await udp.announce({ infoHash: first, port: 1 });
    assert.equal((await httpAnnounce(tcpPort, announceQuery(first, 2))).peers.length, 1);
    await assert.rejects(exchange(udpPort, httpGet('/'), { host: '127.0.0.2' }), { code: 'ECONNREFUSED' });
    assert.equal((await new TrackerApi({ clientPort: tcpPort }).request('GET', '/secret')).status, 200);
    assert.equal((await exchange(tcpPort, httpGet('/stats'))).status, 404);
    assert.equal(await serves(tcpPort, second), false);
    // The configuration has no access.stats.
    const asStranger = async (path: string) =>
      (await exchange(tcpPort, `GET ${path} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n`)).status;
    await said(/the statistics, metrics and pages need a token/);
    for (const path of ['/secret', '/metrics', '/api/v1/contents']) assert.equal(await asStranger(path), 401, path);

    await writeFile(`${list}.new`, `${second.toHex()}\nrubbish\n`);
    await rename(`${list}.new`, list);
    await said(/no info-hash on line 2.*\n(?:.*\n)*.*1 in all, 1 added, 1 removed/);
    assert.deepEqual([await serves(tcpPort, first), await serves(tcpPort, second)], [false, true]);

    instance.process.kill('SIGHUP');
    await said(/1 in all, 0 added, 0 removed/);
    await said(/read the configuration again/);
    assert.equal(await asStranger('/secret'), 401);

    await using exported = await open(list, 'w');
    await said(/nothing is removed until/);
    assert.equal(await serves(tcpPort, second), true);
    await exported.write(second.toHex());
    await rm(list);
    await said(/the allow-list stays as it was: .*there is no such file/);
    assert.equal(await serves(tcpPort, second), true);
    assert.equal((await instance.stop()).code, 0);
  });
}

test('a port that another program has is named', async () => {
  await using other = await startSwarmkeeper();
  await using folder = await temporaryFolder();
  const taken = `udp://127.0.0.1:${other.clientPort}`;
  const { code, stderr } = await runSwarmkeeper(['tracker', '--port', '0', '--data', folder.path, '--listen', taken]);
  assert.equal(code, 1);
  assert.ok(stderr.includes(`cannot listen on ${taken}: another program uses that port`), stderr);
});

test('a slave puts its list and its dump into the cluster, and answers on its other ports', async () => {
  await using folder = await temporaryFolder();
  const [port] = freePorts(1);
  const infoHashes = Array.from({ length: 2_500 }, newInfoHash);
  const denied = newInfoHash();
  const [list, dump] = [join(folder.path, 'list'), join(folder.path, 'dump')];
  await writeFile(list, denied.toHex());
  await writeFile(dump, infoHashes.map((infoHash, i) => `${infoHash.toHex()}:29000000:${i}\n`).join(''));
  await using cluster = await startCluster({ instances: 1 });
  const [master] = cluster.instances;
  await cluster.add({ args: ['--listen', `127.0.0.1:${port}`, '--deny-list', list, '--opentracker-state', dump] });
  await using udp = await UdpClient.open('127.0.0.1', port);
  await waitFor('the last count', async () => (await udp.scrape([infoHashes[2_499]])).entries[0].completed === 2_499);
  await waitFor('the list', async () => !(await serves(master.clientPort, denied)));
  await cluster.agree();
});
