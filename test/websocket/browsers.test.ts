import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { type Page, TestBrowser } from '../browser/browser.ts';
import { enterPrivateNetwork } from '../clients/private-network.ts';
import { findProgram, missingPrograms, missingWebtorrent } from '../harness/programs.ts';
import { startCluster } from '../harness/start-cluster.ts';
import type { SwarmkeeperInstance } from '../harness/start-swarmkeeper.ts';
import { TrackerApi } from '../harness/tracker-api.ts';

const skip = missingPrograms('chromium') || missingWebtorrent() || enterPrivateNetwork();

const LIBRARY = join(import.meta.dirname, '../../bench/rivals/node_modules/webtorrent/dist/webtorrent.min.js');

/** Without STUN servers, the browsers offer each other only their own addresses. */
const PAGE = `<!doctype html><link rel="icon" href="data:,"><script type="module">
  import WebTorrent from './webtorrent.js';
  const client = new WebTorrent({ tracker: { rtcConfig: { iceServers: [] } } });
  window.digests = {};
  window.seed = async (name, tracker) => {
    const file = new File([await (await fetch(name)).blob()], name);
    return new Promise((resolve) => client.seed(file, { announceList: [[tracker]] }, ({ infoHash }) => resolve(infoHash)));
  };
  window.get = (infoHash, tracker) => {
    const torrent = client.add(infoHash, { announce: [tracker] });
    torrent.on('done', async () => {
      const digest = await crypto.subtle.digest('SHA-256', await torrent.files[0].arrayBuffer());
      digests[infoHash] = [...new Uint8Array(digest)].map((byte) => byte.toString(16).padStart(2, '0')).join('');
    });
  };
</script>`;

/** WebRTC ignores the loopback device. Both ends of this link are in the private network. */
const LINK = [
  'link add near type veth peer name far',
  'addr add 10.70.0.1/24 dev near',
  'link set far up',
  'link set near up',
  'route del ::/0',
  'route replace 0.0.0.0/0 dev near',
];

test('WebTorrent in two pages at different instances exchanges files, also after the master is killed', {
  skip,
}, async (t) => {
  execFileSync(findProgram('ip')!, ['-batch', '-'], { input: LINK.join('\n') });
  const files: Record<string, Buffer> = { first: randomBytes(300_000), second: randomBytes(300_000) };
  const site = createServer(({ url = '' }, response) => {
    response.setHeader('content-type', url.endsWith('.js') ? 'text/javascript' : 'text/html');
    response.end(url === '/' ? PAGE : url === '/webtorrent.js' ? readFileSync(LIBRARY) : files[url.slice(1)]);
  });
  await once(site.listen(0, '127.0.0.1'), 'listening');
  t.after(() => site.close());
  const url = `http://127.0.0.1:${(site.address() as AddressInfo).port}/`;
  await using cluster = await startCluster();
  // Chromium would hide its addresses behind names of multicast DNS.
  await using browser = await TestBrowser.start({ without: ['WebRtcHideLocalIpsWithMdns'] });
  const master = await cluster.master();
  const [one, two] = await cluster.slaves();

  async function handOver(name: string, from: Visitor, to: Visitor): Promise<void> {
    const api = new TrackerApi(from.instance);
    const peers = await api.metric('websocket_peers');
    const infoHash = await from.page.evaluate(`seed('${name}', '${trackerOf(from)}')`);
    await waitFor('the announce of the seeder', async () => (await api.metric('websocket_peers')) > peers);
    await to.page.evaluate(`get('${infoHash}', '${trackerOf(to)}')`);
    const digest = await waitFor(`the ${name} file`, () => to.page.evaluate(`digests['${infoHash}']`));
    assert.equal(digest, createHash('sha256').update(files[name]).digest('hex'));
  }

  await browser.visit(url, {}, (firstPage) =>
    browser.visit(url, {}, async (secondPage) => {
      const [first, second] = [
        { page: firstPage, instance: one },
        { page: secondPage, instance: two },
      ];
      let opened = 0;
      for (const { page } of [first, second]) page.on('websocket', () => opened++);
      await handOver('first', first, second);
      await master.stop('SIGKILL');
      await handOver('second', second, first);
      assert.equal(opened, 2, 'each page keeps its socket');
    }),
  );
  await cluster.waitForMaster();
  assert.deepEqual(await new TrackerApi(one).contents(), [], 'browsers are not stored');
});

interface Visitor {
  readonly page: Page;
  readonly instance: SwarmkeeperInstance;
}

function trackerOf({ instance }: Visitor): string {
  return `ws://127.0.0.1:${instance.clientPort}/announce`;
}
