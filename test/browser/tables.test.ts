import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatInfoHash } from '../../src/bittorrent/info-hash.ts';
import { announceContents } from '../harness/announce-contents.ts';
import { startSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { newInfoHash, UdpClient } from '../harness/udp-client.ts';
import { assertAccessible, browserMissing, TestBrowser } from './browser.ts';

test('the rows of one content among many are one click away, and lead to each other', {
  skip: browserMissing,
}, async () => {
  await using browser = await TestBrowser.start();
  await using instance = await startSwarmkeeper();
  const contents = Array.from({ length: 300 }, (_, i) => ({ infoHash: newInfoHash(), name: `film ${i}`, size: 1 }));
  await announceContents(instance.clientPort, contents);
  const { infoHash } = contents[250];
  const sha1 = formatInfoHash(infoHash);
  await using client = await UdpClient.open('127.0.0.1', instance.clientPort);
  await client.announce({ infoHash, port: 7_000 });
  await browser.visit(await new TrackerApi(instance).link(`/contents/${sha1}`), {}, async (page) => {
    const rowsOf = (table: string) => page.getByRole('table', { name: `Rows of ${table}` }).locator('tbody tr');
    const shows = async (peerInfo: string, inContents: string) => {
      await page.getByText(`The address of each peer. ${peerInfo} after`).waitFor();
      await page.getByText(`Which peer has which content. ${inContents} after`).waitFor();
    };
    const filter = page.getByRole('searchbox', { name: 'Filter the rows' });
    await page.getByRole('link', { name: 'Rows in the tables' }).click();
    await shows('2 matching rows', '2 matching rows');
    assert.equal(await rowsOf('CONTENTS').filter({ hasText: sha1 }).count(), 2);
    await assertAccessible(page);

    await rowsOf('CONTENTS').first().getByRole('link').last().click();
    await shows('1 matching row', '300 matching rows');
    await page.getByText('1–10 of 300').waitFor();
    await filter.fill('127.0.0.1:7000');
    await shows('1 matching row', '1 matching row');
    await filter.fill('film');
    await page.getByText('This is no info hash, address or id').waitFor();
    await shows('2 rows', '301 rows');
    await filter.fill(`magnet:?xt=urn:btih:${sha1}`);
    await page.getByRole('link', { name: 'Page of this content' }).click();
    await page.getByRole('heading', { level: 1, name: 'film 250' }).waitFor();
  });
});
