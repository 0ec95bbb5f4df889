import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Stage } from '../peer/stage.ts';
import { assertAccessible, browserMissing, TestBrowser } from './browser.ts';
import { PeerDaemon } from './peer-daemon.ts';

test('the list and the page of a download say why it waits, until it continues', {
  skip: browserMissing,
}, async (t) => {
  const stage = await Stage.open(t);
  await stage.write('nightly.tar', 50_000);
  const { process, shared } = await stage.share(stage.path('nightly.tar'));
  await process[Symbol.asyncDispose]();
  const daemon = await PeerDaemon.start(stage, 'daemon');
  const reply = await fetch(`${daemon.url}api/v1/contents`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ content: shared[0].magnet }),
  });
  assert.equal(reply.status, 201, await reply.text());
  await using browser = await TestBrowser.start();
  await browser.visit(daemon.url, {}, async (page) => {
    await page.getByText('nobody seems to share it now').waitFor();
    await page.getByRole('link', { name: 'nightly.tar' }).click();
    const banner = page.getByText('Reason: nobody seems to share it now');
    await banner.waitFor();
    await assertAccessible(page);
    await stage.share(stage.path('nightly.tar'));
    await page.getByText('The download is waiting').waitFor({ state: 'detached' });
  });
});
