import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FeedSite, PASSKEY, rss } from '../../src/sharing/feeds/testing/feed-site.ts';
import { Stage } from '../peer/stage.ts';
import { assertAccessible, browserMissing, TestBrowser } from './browser.ts';
import { PeerDaemon } from './peer-daemon.ts';

test('the first page shows a feed with its problems, and pauses, resumes and removes it', {
  skip: browserMissing,
}, async (t) => {
  const site = await FeedSite.start(t);
  site.files.set('/feed', rss('<item><title>Nightly</title><link>/missing.torrent</link></item>'));
  const daemon = await PeerDaemon.start(await Stage.open(t), 'daemon');
  const reply = await fetch(`${daemon.url}api/v1/feeds`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ source: site.url(`/feed?passkey=${PASSKEY}`) }),
  });
  assert.equal(reply.status, 201, await reply.text());
  await using browser = await TestBrowser.start();
  await browser.visit(daemon.url, {}, async (page) => {
    const card = page.getByRole('region', { name: 'Feeds' });
    await card.getByText('Torrents with a problem: 1').click();
    await card.getByText(/is not added: .* 404/).waitFor();
    await card.getByRole('button', { name: 'Pause' }).click();
    site.fault = 'unavailable';
    await card.getByRole('button', { name: 'Resume' }).click();
    await card.getByText(/cannot be read: .* 503/).waitFor();
    await assertAccessible(page);
    assert.ok(!(await page.content()).includes(PASSKEY));
    await card.getByRole('button', { name: 'Stop following' }).click();
    await card.waitFor({ state: 'detached' });
  });
});
