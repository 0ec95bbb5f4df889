import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { after, before, describe, test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { descriptorLimit } from '../../src/net/descriptor-limit.ts';
import { hasBatchedCalls } from '../../src/net/platform.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { STALL_TURN_MS } from '../../src/runtime/threads/stall-watch.ts';
import { RUN_LENGTH } from '../../src/tracker/front-ends/http/https-entrances.ts';
import { httpsLimits } from '../../src/tracker/threads/https/https-limits.ts';
import { newCertificate, writeCertificate } from '../harness/certificate.ts';
import { clientHello } from '../harness/client-hello.ts';
import { announceQuery, httpAnnounce, httpGet, readAnnounceReply, scrapeQuery } from '../harness/http-tracker.ts';
import { suspend } from '../harness/processes.ts';
import { encodeProxyHeader } from '../harness/proxy-header.ts';
import { exchange, RawConnection, type RawConnectionOptions } from '../harness/raw-connection.ts';
import { type SwarmkeeperInstance, startSwarmkeeper, temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { newInfoHash } from '../harness/udp-client.ts';

const PROXY = '127.0.0.9';
const THREADS = 2;

const get = (target: string, headers = '') => `GET ${target} HTTP/1.1\r\nHost: localhost\r\n${headers}\r\n`;

function threadsOf(pid: number): string[] {
  return readdirSync(`/proc/${pid}/task`).map((task) => readFileSync(`/proc/${pid}/task/${task}/comm`, 'utf8').trim());
}

test('a tracker without a certificate has no HTTPS thread', { skip: !hasBatchedCalls }, async () => {
  await using tracker = await startSwarmkeeper();
  await using connection = await RawConnection.open(tracker.clientPort);
  connection.send(await clientHello());
  assert.equal((await connection.reply()).status, 400);
  assert.deepEqual(
    threadsOf(tracker.pid).filter((name) => name.includes('https')),
    [],
  );
});

describe('The HTTPS threads', { skip: !hasBatchedCalls }, () => {
  const cleanup = new AsyncDisposableStack();
  const certificate = newCertificate();
  const tls = { ca: certificate.cert };
  let tracker: SwarmkeeperInstance;
  let api: TrackerApi;
  before(async () => {
    const { certFile, keyFile } = writeCertificate(cleanup.use(await temporaryFolder()).path, certificate);
    const args = ['--tls-cert', certFile, '--tls-key', keyFile, '--trusted-proxy', PROXY];
    tracker = cleanup.use(await startSwarmkeeper({ args: [...args, '--serve-threads', `${THREADS}`] }));
    api = new TrackerApi(tracker);
  });
  after(() => cleanup.disposeAsync());

  const open = (options: RawConnectionOptions = {}) => RawConnection.open(tracker.clientPort, { tls, ...options });
  const ask = (request: string, options: RawConnectionOptions = {}) =>
    exchange(tracker.clientPort, request, { tls, ...options });
  const announce = (infoHash: Uint8Array, port = 7_000) => `/announce?${announceQuery(infoHash, port)}`;
  const hostsOf = async (infoHash: Uint8Array) => (await api.content(infoHash))?.peers.map(({ host }) => host);

  test('answer announces and scrapes without the general server, also in parts and on a kept connection', async () => {
    const infoHash = newInfoHash();
    const handedOver = await api.metric('http_handed_over_total');
    await httpAnnounce(tracker.clientPort, announceQuery(infoHash, 7_001), { tls });
    await using connection = await open();
    for (const part of get(announce(infoHash, 7_002)).match(/.{1,40}/gs)!) {
      await new Promise((resolve) => connection.tls.write(part, resolve));
    }
    assert.equal(readAnnounceReply(await connection.reply(), 4).peers[0].port, 7_001);
    connection.send(get(`/scrape?${scrapeQuery([infoHash])}`));
    assert.match((await connection.replies(2))[1].body.toString(), /10:incompletei2e/);
    connection.send(httpGet(announce(infoHash, 7_003)));
    assert.equal((await connection.replies(3))[2].headers.get('connection'), 'close');
    await connection.untilEnded();
    assert.equal(await api.metric('http_handed_over_total'), handedOver + 1, 'only the request for the metric');
  });

  test('pass a connection on when it asks for something else, or for several things together', async () => {
    await using connection = await open();
    connection.send(get(announce(newInfoHash())));
    await connection.reply();
    connection.send(get(announce(newInfoHash())) + get('/healthz') + get('/api/v1/openapi.json'));
    const replies = await connection.replies(4);
    assert.deepEqual(
      replies.map(({ status }) => status),
      [200, 200, 200, 200],
    );
    assert.ok(JSON.parse(replies[3].body.toString()).paths);
  });

  test('list a client with its own address, or with the one that a trusted proxy names', async () => {
    const forwarded = 'X-Forwarded-For: 203.0.113.7\r\n';
    const cases: [expected: string, headers: string, options: RawConnectionOptions][] = [
      ['127.0.0.8', '', { localAddress: '127.0.0.8' }],
      ['127.0.0.8', forwarded, { localAddress: '127.0.0.8' }],
      ['203.0.113.7', forwarded, { localAddress: PROXY }],
      ['203.0.113.8', '', { localAddress: PROXY, proxyHeader: encodeProxyHeader(1, '203.0.113.8') }],
      ['2001:db8::8', '', { localAddress: PROXY, proxyHeader: encodeProxyHeader(2, '2001:db8::8') }],
    ];
    for (const [expected, headers, options] of cases) {
      // The general server answers a request that announces a body.
      for (const unusual of ['', 'Content-Length: 0\r\n']) {
        const infoHash = newInfoHash();
        await ask(get(announce(infoHash), headers + unusual), options);
        assert.deepEqual(await hostsOf(infoHash), [expected], headers + unusual);
      }
    }
  });

  test('pass on the admin token, and give no rights through a proxy', async () => {
    const body = '{"mode":"open"}';
    const headers = `Content-Type: application/json\r\nContent-Length: ${body.length}\r\n`;
    const change = get('/api/v1/admission/mode', headers).replace('GET', 'PUT') + body;
    assert.equal((await ask(change)).status, 401);
    const token = await api.token();
    assert.equal((await ask(change.replace('\r\n', `\r\nAuthorization: Bearer ${token}\r\n`))).status, 204);
    const proxyHeader = encodeProxyHeader(2, '127.0.0.1');
    assert.equal((await ask(get('/api/v1/contents'))).status, 200);
    assert.equal((await ask(get('/api/v1/contents'), { localAddress: PROXY, proxyHeader })).status, 401);
  });

  test('refuse the connections of an address that floods them, and serve another one meanwhile', {
    skip: descriptorLimit < 4_096 && 'needs a higher limit on open files',
  }, async () => {
    const { opening } = httpsLimits(THREADS);
    const hello = await clientHello();
    await using flood = new AsyncDisposableStack();
    const openFiles = () => readdirSync(`/proc/${tracker.pid}/fd`).length;
    const before = openFiles();
    // The limit applies to each thread, and the flood may start the second one.
    const count = THREADS * opening.perSource + 50;
    let other: Promise<unknown>;
    try {
      await suspend(tracker.pid);
      for (let sent = 0; sent < count; sent++) {
        flood.use(await RawConnection.open(tracker.clientPort, { localAddress: '127.0.0.66' })).send(hello);
      }
      other = httpAnnounce(tracker.clientPort, announceQuery(newInfoHash(), 7_000), { tls });
    } finally {
      tracker.process.kill('SIGCONT');
    }
    await other;
    await waitFor('refusals', async () => (await api.metric('https_refused_total')) > 0);
    await flood.disposeAsync();
    await waitFor('the connections to be closed', () => openFiles() < before + 50);
  });

  test('become more under load, and each resumes the sessions of the others', async () => {
    const https = () => threadsOf(tracker.pid).filter((name) => name.includes('https'));
    await waitFor('a second thread', async () => {
      await Promise.all(Array.from({ length: 32 }, () => ask(httpGet(announce(newInfoHash())))));
      return https().length === THREADS;
    });
    await using first = await open();
    let session: Buffer | undefined;
    first.tls.on('session', (ticket) => {
      session = ticket;
    });
    first.send(get(announce(newInfoHash())));
    await waitFor('a ticket', () => session);
    for (let again = 0; again < RUN_LENGTH * THREADS; again++) {
      await using connection = await open({ tls: { ...tls, session } });
      assert.equal(connection.tls.isSessionReused(), true);
    }
    assert.deepEqual(https().toSorted(), ['sk-https-1', 'sk-https-2']);
  });

  test('sleep while they have no connections', async () => {
    const wakeUps = () =>
      readdirSync(`/proc/${tracker.pid}/task`)
        .map((task) => readFileSync(`/proc/${tracker.pid}/task/${task}/status`, 'utf8'))
        .filter((status) => status.includes('sk-https'))
        .reduce((sum, status) => sum + Number(/^voluntary_ctxt_switches:\s*(\d+)/m.exec(status)![1]), 0);
    await waitFor('three turns without a wake-up', async () => {
      const before = wakeUps();
      await pause(3 * STALL_TURN_MS);
      return before > 0 && wakeUps() === before;
    });
  });

  test('end with the instance, whatever their connections are doing', async () => {
    await using silent = await open();
    await using kept = await open();
    await using passedOn = await open();
    kept.send(get(announce(newInfoHash())));
    passedOn.send(get('/healthz'));
    await Promise.all([kept.reply(), passedOn.reply()]);
    assert.equal((await tracker.stop()).code, 0);
    await Promise.all([silent, kept, passedOn].map((connection) => connection.untilEnded()));
  });
});
