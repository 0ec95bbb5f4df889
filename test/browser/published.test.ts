import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EVENT_COMPLETED } from '../../src/bittorrent/bep15.ts';
import { madeUpTorrent } from '../harness/made-up-torrent.ts';
import { startSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { UdpClient } from '../harness/udp-client.ts';
import { CatalogueApi } from '../publishing/catalogue-api.ts';
import { assertAccessibleIn, browserMissing, TestBrowser } from './browser.ts';

const VIEWS = [
  { colorScheme: 'dark', width: 360 },
  { colorScheme: 'light', width: 1_280 },
] as const;

test('an operator publishes and retires in the pages, and a visitor finds the torrent', {
  skip: browserMissing,
}, async () => {
  await using browser = await TestBrowser.start();
  await using instance = await startSwarmkeeper();
  const api = new CatalogueApi(instance);
  const torrent = madeUpTorrent(`<b>release</b>-${'1'.repeat(80)}.iso`, 20, { comment: 'The <i>first</i> one' });
  const chosen = (name, bytes) => ({ name, mimeType: 'application/x-bittorrent', buffer: Buffer.from(bytes) });
  await browser.visit(await api.link('/published'), { badInput: true }, async (page) => {
    await page.getByRole('button', { name: 'Choose torrent files' }).waitFor();
    const files = [
      chosen('bad.torrent', 'hello'),
      chosen('good.torrent', torrent.file),
      chosen('b.torrent', madeUpTorrent('other').file),
    ];
    await page.locator('input[type=file]').setInputFiles(files);
    await page.getByText('Published 2 torrents').waitFor();
    await page.getByText('bad.torrent').waitFor();
    await page.getByText('2 published torrents have no seeder').waitFor();
    await page.getByRole('link', { name: torrent.name }).waitFor();
    await assertAccessibleIn(page, VIEWS);

    await page.getByRole('link', { name: 'Public page' }).click();
    await page.getByText('2 torrents, the newest first.').waitFor();
    await assertAccessibleIn(page, VIEWS);
    await page.getByRole('searchbox').fill('RELEASE');
    await page.getByRole('button', { name: 'Search' }).click();
    await page.getByText('Found 1 torrent.').waitFor();
    await page.getByText('The <i>first</i> one').waitFor();
    const [download] = await Promise.all([
      page.waitForEvent('download'),
      page.getByRole('link', { name: 'Torrent file' }).click(),
    ]);
    assert.match(download.suggestedFilename(), /release.*\.iso\.torrent$/);

    await using client = await UdpClient.open('127.0.0.1', instance.clientPort);
    await client.announce({ infoHash: torrent.infoHash, event: EVENT_COMPLETED, left: 0n });
    await page.goto(`${instance.url}/contents/${torrent.sha1}`);
    await page.getByRole('img', { name: /between 0 and 1$/ }).waitFor();
    await assertAccessibleIn(page, VIEWS);
    await page.getByRole('button', { name: 'Retire' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Retire' }).click();
    await page.getByRole('heading', { name: 'Retired' }).waitFor();
    await page.getByText('1 download in all').waitFor();
    assert.equal(await api.file(torrent.sha1), undefined);

    const plain = await page.context().browser().newPage({ javaScriptEnabled: false });
    await plain.goto(instance.url, { waitUntil: 'commit' });
    await plain.getByRole('heading', { name: 'other' }).waitFor();
  });
});
