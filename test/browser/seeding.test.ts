import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertFiles } from '../../src/peer/content/testing/test-managers.ts';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { TorrentSite } from '../../src/sharing/items/testing/torrent-site.ts';
import { Stage } from '../peer/stage.ts';
import { assertAccessibleIn, browserMissing, TestBrowser } from './browser.ts';
import { PeerDaemon } from './peer-daemon.ts';

const PASSKEY = '0123456789abcdef';

test('the page of an item sets its limits, and removes one of two torrents', { skip: browserMissing }, async (t) => {
  const stage = await Stage.open(t);
  const site = await TorrentSite.start(t);
  const peer = await PeerDaemon.start(stage, 'seeder');
  const add = async ({ bytes, sha1 }) => {
    const headers = { 'content-type': 'application/x-bittorrent' };
    await fetch(new URL('/api/v1/torrents', peer.url), { method: 'POST', headers, body: bytes });
    return await waitFor('seeding', async () =>
      (await peer.contents()).find((each) => each.sha1 === sha1 && each.state === 'seeding'),
    );
  };
  const first = await add(site.torrent({ passkeys: [PASSKEY] }));
  await using browser = await TestBrowser.start();
  await browser.visit(new URL(`/downloads/${first.id}`, peer.url).href, {}, async (page) => {
    const button = (name) => page.getByRole('button', { name, exact: true });
    await page.getByText('Details', { exact: true }).click();
    assert.doesNotMatch(await page.getByRole('link', { name: 'Open in another client' }).getAttribute('href'), /tr=/);
    await page.getByLabel('Stop seeding after (hours)').fill('0.0003');
    await button('Save limits').click();
    await page.getByText('Finished seeding').waitFor();
    const second = await add(site.torrent({ isPrivate: true, passkeys: [`other${PASSKEY}`] }));
    await button('Remove this torrent').nth(1).waitFor();
    await assertAccessibleIn(page, [{ colorScheme: 'light', width: 390 }]);
    assert.equal(await page.getByText('Finished seeding').count(), 0);
    await button('Remove this torrent').first().click();
    await page.getByRole('dialog').getByRole('button', { name: 'Remove' }).click();
    await page.getByText('Torrent removed').waitFor();
    assert.deepEqual(
      (await peer.contents()).map(({ sha1 }) => sha1),
      [second.sha1],
    );
    assertFiles(first.folder, site.content);
  });
});
