import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { get } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { newCertificate, writeCertificate } from '../harness/certificate.ts';
import { announceQuery, httpGet, scrapeQuery } from '../harness/http-tracker.ts';
import { exchange } from '../harness/raw-connection.ts';
import { listenTo } from '../harness/server-sent-events.ts';
import { type SwarmkeeperInstance, startSwarmkeeper, temporaryFolder } from '../harness/start-swarmkeeper.ts';
import { testNetwork } from '../harness/test-network.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { newInfoHash, UdpClient } from '../harness/udp-client.ts';
import { Site } from './site.ts';

const KEY = 'c0ffee'.repeat(5);
const WRONG_KEY = 'decade'.repeat(5);
const SHAPES = ['?torrent_pass=KEY', '?key=KEY', '/bt/announce.php?uk=KEY', 'https://example.org/sq/KEY/announce'];
const URLS = ['/announce?torrent_pass=KEY', '/announce.php?key=KEY', '/bt/announce.php?uk=KEY', '/sq/KEY/announce'];
const ARGS = ['--private', '--log-level', 'trace', ...SHAPES.flatMap((shape) => ['--announce-url', shape])];
const certificate = newCertificate();
const site = new Site();

type Ask = (port: number, target: string) => Promise<string>;

const byFastPath: Ask = async (port, target) => {
  const { headers, body } = await exchange(port, httpGet(target));
  assert.ok(!headers.has('cache-control'), 'the main thread answered');
  return body.toString('latin1');
};

const byMainThread: Ask = async (port, target) => {
  const { headers, body } = await exchange(port, httpGet(target).replace('\r\n', '\r\nContent-Length: 0\r\n'));
  assert.ok(headers.has('cache-control'), 'the fast path answered');
  return body.toString('latin1');
};

const byHttps: Ask = async (port, path) => {
  const [reply] = await once(get({ host: '127.0.0.1', port, path, ca: certificate.cert, agent: false }), 'response');
  return text(reply as IncomingMessage);
};

/** Announces and scrapes with each shape. Each announce must count for the user, and a wrong passkey must be refused. */
async function useShapes(instance: SwarmkeeperInstance, ask: Ask): Promise<void> {
  const { clientPort } = instance;
  const before = (await site.user(instance, 'ann')).uploaded;
  const infoHash = newInfoHash();
  let uploaded = -100;
  for (const url of URLS) {
    for (const mark of '?&') {
      const target = (key: string, query: string) => url.replace('KEY', key) + mark + query;
      uploaded += 100;
      const query = announceQuery(infoHash, 7, { uploaded, key: '1A2B3C4D' });
      assert.match(await ask(clientPort, target(KEY, query)), /^d8:complete/, url);
      assert.match(await ask(clientPort, target(WRONG_KEY, query)), /failure reason.*passkey/, url);
      const scrape = target(KEY, scrapeQuery([infoHash])).replace('announce', 'scrape');
      assert.match(await ask(clientPort, scrape), /^d5:files.*10:incompletei1e/s, url);
    }
  }
  assert.equal((await site.user(instance, 'ann')).uploaded, before + uploaded);
}

test('further shapes of announce URL work at a master and a slave', async (t) => {
  await using folder = await temporaryFolder();
  const { certFile, keyFile } = writeCertificate(folder.path, certificate);
  const tls = ['--tls-cert', certFile, '--tls-key', keyFile];
  const config = join(folder.path, 'swarmkeeper.toml');
  await writeFile(config, `[tracker]\nlog-level = "trace"\nannounce-url = ${JSON.stringify(SHAPES)}\n`);
  const network = testNetwork();
  await using master = await startSwarmkeeper({ network, args: [...ARGS, ...tls] });
  await using slave = await startSwarmkeeper({ network, args: ['--expect', '2', '--config', config, ...tls] });
  await site.change(slave, 'users', { users: [{ id: 'ann', passkey: KEY }] });
  const instances = [master, slave];
  const events = await Promise.all(
    instances.map(async (each) =>
      listenTo(t, `${each.url}/api/v1/events?access_token=${await new TrackerApi(each).token()}`),
    ),
  );

  for (const [way, ask] of Object.entries({
    'the fast path': byFastPath,
    'the main thread': byMainThread,
    HTTPS: byHttps,
  })) {
    await t.test(`by ${way}`, async () => {
      for (const instance of instances) await useShapes(instance, ask);
    });
  }

  await t.test('by UDP', async () => {
    const infoHash = newInfoHash();
    for (const { clientPort } of instances) {
      await using client = await UdpClient.open('127.0.0.1', clientPort);
      for (const url of URLS) {
        await client.announce({ infoHash, urlData: url.replace('KEY', KEY) });
        await assert.rejects(client.announce({ infoHash, urlData: url.replace('KEY', WRONG_KEY) }), /passkey/);
      }
    }
  });

  await t.test('no error page, file, log, event or metric shows a passkey', async () => {
    assert.ok(events.every((heard) => heard.length > 0));
    for (const instance of instances) {
      const texts = [JSON.stringify(events)];
      for (const url of URLS.map((each) => each.replace('KEY', KEY))) {
        const requests = [
          ...['POST', 'NONSENSE'].map((method) => httpGet(url).replace('GET', method)),
          ...[url, `/typo${url}`, `/%zz${url}`, `/typo${url.replace('?', '&')}`].map(httpGet),
          httpGet(url).replace('\r\n', '\r\nOrigin: https://example.org\r\n'),
        ];
        for (const request of requests) {
          const { headers, body } = await exchange(instance.clientPort, request);
          texts.push(`${[...headers]} ${body}`);
        }
      }
      texts.push((await new TrackerApi(instance).request('GET', '/metrics')).body.toString());
      const files = (await readdir(instance.dataDir)).filter((name) => name.includes('.db'));
      for (const name of files) texts.push(await readFile(join(instance.dataDir, name), 'latin1'));
      texts.push(instance.process.stdout, instance.process.stderr);
      for (const each of texts) assert.ok(!each.includes(KEY) && !each.includes(WRONG_KEY), each.slice(0, 1_000));
    }
  });
});
