// Follows a visitor who looks for the design on the cluster's pages. Each test continues where the last one ended.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatInfoHash } from '../../src/bittorrent/info-hash.ts';
import { OpenClient } from '../cluster/open-client.ts';
import { announceContents } from '../harness/announce-contents.ts';
import { startCluster } from '../harness/start-cluster.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { newInfoHash } from '../harness/udp-client.ts';
import { assertAccessibleIn, browserMissing, TestBrowser, waitOnPage } from './browser.ts';

const VIEWS = [
  { colorScheme: 'dark', width: 390 },
  { colorScheme: 'light', width: 1_280 },
] as const;

const count = (selector) => `document.querySelectorAll('${selector}').length`;

test('the design on the pages of a slave', { skip: browserMissing }, async (t) => {
  await using browser = await TestBrowser.start();
  await using cluster = await startCluster();
  await using client = await OpenClient.open();
  const master = await cluster.master();
  const [slave] = await cluster.slaves();
  const infoHash = new Uint8Array(20).fill(0xff);
  const servers = cluster.instances.map(({ url }) => url);

  await browser.visit(await new TrackerApi(slave).link(), { servers, serversMayGo: true }, async (page) => {
    const card = ({ listening }) =>
      page.getByRole('list', { name: 'Instances' }).getByRole('listitem').filter({ hasText: listening.name });

    await t.test('an empty overview says what to try, and names the components', async () => {
      await page.getByText('Nothing is shared yet').waitFor();
      for (const instance of cluster.instances) await card(instance).getByText('multicast requests 0').waitFor();
      assert.equal(await page.locator('.picture-request').count(), 1, 'no request has reached a slave');
      await page.getByText('The components in this picture').click();
      await page.getByText('Master Election System').waitFor();
      await assertAccessibleIn(page, VIEWS);
    });

    await t.test(
      'multicast requests reach every instance, the master answers, and changes pass three steps',
      async () => {
        const { connectionId } = (await client.connect(cluster.group)).reply;
        let isSeen = false;
        const announce = async () => {
          // The peer changes between seeder and leecher.
          for (let i = 0n; !isSeen; i++) await client.announce(cluster.group, { connectionId, infoHash, left: i % 2n });
        };
        const moving = [
          `${count('.picture-request .picture-flow')} === 3`,
          `${count('.picture-reply .picture-flow')} === 1`,
          `${count('.picture-moves .picture-arrow')} === 6`,
        ];
        const seen = waitOnPage(page, moving.join(' && ')).finally(() => {
          isSeen = true;
        });
        await Promise.all([announce(), seen]);
        const { commitIndex } = await (await fetch(`${master.url}/api/v1/cluster`)).json();
        for (const instance of cluster.instances) {
          await card(instance)
            .getByText(/multicast requests [1-9]/)
            .waitFor();
          await card(instance)
            .getByText(instance === master ? /replies [1-9]/ : /replies 0/)
            .waitFor();
          for (const step of ['prepare', 'ready', 'commit']) {
            await card(instance)
              .getByText(`${step} ${commitIndex.toLocaleString('en')}`, { exact: true })
              .waitFor();
          }
        }
        await waitOnPage(page, `${count('.picture-flow, .picture-moves')} === 0`);
        await page.getByText('Nothing is shared yet').waitFor({ state: 'detached' });
      },
    );

    await t.test('the tables show their rows, follow changes, and have pages', async () => {
      await page.getByRole('link', { name: 'Tables' }).click();
      await page.getByText('All instances agree').waitFor();
      const peers = page.getByRole('table', { name: 'Rows of PEER_INFO' });
      await peers.getByRole('row', { name: `127.0.0.1 ${client.localPort}` }).waitFor();
      const last = page.getByRole('table', { name: 'Rows of CONTENTS' }).getByText(formatInfoHash(infoHash));
      await last.waitFor();
      const more = Array.from({ length: 10 }, () => ({ infoHash: newInfoHash(), name: 'more', size: 1 }));
      await announceContents(master.clientPort, more);
      await last.waitFor({ state: 'detached' });
      await assertAccessibleIn(page, VIEWS);
      await page.getByRole('button', { name: 'Next' }).click();
      await last.waitFor();
    });

    await t.test('the pages say why the overview counts more peers than PEER_INFO has rows', async () => {
      await page.getByText('The overview counts these rows as peers.').waitFor();
      await page.getByText('A peer has one row here, even if it has several contents.').waitFor();
      const rows = page.getByRole('table', { name: 'Rows of PEER_INFO' }).locator('tbody tr');
      assert.equal(await rows.count(), 2);
      await page.getByRole('link', { name: 'Overview' }).click();
      await page.locator('.picture-peers', { hasText: /11 peers.*A peer with two contents counts twice/ }).waitFor();
    });

    await t.test('while the election is replayed, the picture takes no counters from the present', async () => {
      await page.getByRole('link', { name: 'Overview' }).click();
      await card(master)
        .getByText(/replies [1-9]/)
        .waitFor();
      await page.evaluate(`{
        const { fetch } = globalThis;
        globalThis.askedInReplay = 0;
        globalThis.fetch = (url, options) => {
          if (url.endsWith('/activity')) askedInReplay += ${count('.picture-replay .picture-candidate')};
          return fetch(url, options);
        };
      }`);
      await Promise.all([waitOnPage(page, count('.picture-replay .picture-candidate')), master.stop('SIGKILL')]);
      await page.locator('.picture-master').waitFor();
      assert.equal(await page.evaluate('askedInReplay'), 0);
    });

    await t.test('a dead master brings one sentence, whose commands open on a click and can be copied', async () => {
      await page.getByRole('link', { name: 'Tables' }).click();
      await page.getByText('The living instances agree').waitFor();
      const cause = `${master.listening.name} is dead`;
      const warning = page.getByRole('status').filter({ hasText: cause });
      await warning.getByText(cause, { exact: true }).waitFor();
      assert.equal(await warning.locator('p:visible, code:visible').count(), 1);
      await warning.getByText('What to do').click();
      await page.context().grantPermissions(['clipboard-read', 'clipboard-write']);
      await warning.getByRole('button', { name: 'Copy command 1' }).click();
      const copied = await page.evaluate('navigator.clipboard.readText()');
      assert.equal(copied, await warning.locator('code').first().textContent());
      assert.ok(copied.includes(master.dataDir), copied);
      await assertAccessibleIn(page, VIEWS);
    });
  });
});
