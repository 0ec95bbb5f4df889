import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { CLIENT_HOSTS, enterPrivateNetwork, TRACKER_NAME } from '../clients/private-network.ts';
import { newCertificate, writeCertificate } from '../harness/certificate.ts';
import { runSwarmkeeper, startSwarmkeeper, temporaryFolder } from '../harness/start-swarmkeeper.ts';

const skip = enterPrivateNetwork();
const SWARMKEEPER_ADMIN_TOKEN = 'a'.repeat(40);
/** In this network it leads to loopback, but no interface has it. So it looks like another machine. */
const ELSEWHERE = '10.69.0.77';
const OWN = CLIENT_HOSTS[0][4];
/** Only the proxy knows this name. */
const FAR_NAME = 'tracker.invalid';

/** Starts a proxy that leads every tunnel to the same port of this machine, unless `refusal` is set. */
async function startProxy(t: TestContext) {
  const proxy = { url: '', asked: [] as string[], seen: '', refusal: 0 };
  const server = createServer((request, response) => {
    proxy.asked.push(request.url!);
    response.writeHead(500).end();
  });
  server.on('connect', (request, client) => {
    proxy.asked.push(request.url!);
    proxy.seen += request.rawHeaders.join();
    client.on('error', () => {});
    if (proxy.refusal !== 0) return void client.end(`HTTP/1.1 ${proxy.refusal} No\r\n\r\n`);
    const tracker = connect(Number(request.url!.split(':')[1]), '127.0.0.1').on('error', () => {});
    client.write('HTTP/1.1 200 OK\r\n\r\n');
    client.on('data', (bytes) => {
      proxy.seen += bytes.toString('latin1');
    });
    client.pipe(tracker).pipe(client);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close());
  proxy.url = `http://ann:secret@127.0.0.1:${(server.address() as AddressInfo).port}`;
  return proxy;
}

test("the operator's commands and https_proxy", { skip }, async (t) => {
  await using folder = await temporaryFolder();
  const hosts = [FAR_NAME, ELSEWHERE, OWN, '127.0.0.1', TRACKER_NAME[4]];
  const { certFile, keyFile } = writeCertificate(folder.path, newCertificate({ hosts }));
  const listen = ['--listen', `tcp://${ELSEWHERE}:7000`, '--listen', `tcp://${OWN}:7000`];
  const args = ['--tls-cert', certFile, '--tls-key', keyFile, ...listen];
  await using tracker = await startSwarmkeeper({ env: { SWARMKEEPER_ADMIN_TOKEN }, args });
  const port = tracker.clientPort;
  const proxy = await startProxy(t);
  const run = (address: string, more: NodeJS.ProcessEnv = {}, command = ['admission', 'mode', 'open']) => {
    const proxies = { https_proxy: proxy.url, http_proxy: proxy.url, all_proxy: proxy.url };
    const env = { SWARMKEEPER_ADMIN_TOKEN, SSL_CERT_FILE: certFile, ...proxies, ...more };
    return runSwarmkeeper([...command, '--tracker', address], { env });
  };

  await t.test('plain HTTP, this machine and the hosts of no_proxy are asked directly', async () => {
    const cases: [string, NodeJS.ProcessEnv?][] = [
      [`${ELSEWHERE}:7000`],
      [`https://127.0.0.1:${port}`, { https_proxy: 'ftp://wrong' }],
      [`https://${TRACKER_NAME[4]}:${port}`],
      [`https://${OWN}:7000`],
      [`https://${ELSEWHERE}:7000`, { no_proxy: '10.0.0.0/8' }],
    ];
    for (const [address, env] of cases) {
      const { code, stderr } = await run(address, env);
      assert.deepEqual([code, proxy.asked], [0, []], `${address}: ${stderr}`);
    }
  });

  await t.test('another machine is asked through a tunnel, which hides the token', async () => {
    const changed = await run(`https://${FAR_NAME}:${port}`);
    assert.equal(changed.code, 0, changed.stderr);
    const saved = await run(`https://${ELSEWHERE}:${port}`, {}, ['backup', join(folder.path, 'backup')]);
    assert.equal(saved.code, 0, saved.stderr);
    assert.deepEqual([...new Set(proxy.asked)], [`${FAR_NAME}:${port}`, `${ELSEWHERE}:${port}`]);
    assert.ok(!proxy.seen.includes(SWARMKEEPER_ADMIN_TOKEN));
    assert.match((await run(`https://10.69.0.78:${port}`)).stderr, /certificate .* is for another host/);
  });

  await t.test("a proxy's failure is reported as that, without its password", async () => {
    const cases: [refusal: number, url: string, error: RegExp][] = [
      [502, proxy.url, /the proxy 127\.0\.0\.1:\d+ replied with HTTP status 502 .* add 10\.69\.0\.77 to no_proxy/],
      [407, proxy.url, /HTTP status 407 .* give its login in https_proxy/],
      [
        0,
        'http://ann:secret@127.0.0.1:1',
        /through the proxy \(ECONNREFUSED\); check it and the proxy 127\.0\.0\.1:1\./,
      ],
      [0, 'ftp://ann:secret@127.0.0.1', /\$https_proxy is not the URL of an HTTP or SOCKS proxy/],
    ];
    for (const [refusal, url, error] of cases) {
      proxy.refusal = refusal;
      const { code, stderr } = await run(`https://${ELSEWHERE}:${port}`, { https_proxy: url });
      assert.equal(code, 1);
      assert.match(stderr, error);
      assert.doesNotMatch(stderr, /secret/);
    }
  });
});
