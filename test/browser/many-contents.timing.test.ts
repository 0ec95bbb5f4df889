import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { announceContents } from '../harness/announce-contents.ts';
import { startSwarmkeeper } from '../harness/start-swarmkeeper.ts';
import { TrackerApi } from '../harness/tracker-api.ts';
import { newInfoHash } from '../harness/udp-client.ts';
import { browserMissing, type Page, TestBrowser, waitOnPage } from './browser.ts';

// Threads of low priority write and sort the contents, and an instance waits only ten seconds for them. So this file runs alone.

const sha1Of = (infoHash: Uint8Array) => Buffer.from(infoHash).toString('hex');
const contentOf = (name: string, size = 1_000) => ({ infoHash: newInfoHash(), name, size });

describe('many contents', { skip: browserMissing }, () => {
  let browser: TestBrowser;
  before(async () => {
    browser = await TestBrowser.start();
  });
  after(() => browser[Symbol.asyncDispose]());

  const table = (page: Page) => page.getByRole('table', { name: 'Contents of the cluster' });
  const search = (page: Page) => page.getByRole('searchbox', { name: 'Search the contents' });

  test('the last change appears in a list of 100,000, and one can be found by part of its name or sha1', async () => {
    await using instance = await startSwarmkeeper();
    const contents = Array.from({ length: 100_000 }, (_, i) => contentOf(`holiday ${i % 97} video ${i}`, i));
    const wanted = contentOf('The Needle.mkv', 4_000_000_000);
    contents.splice(54_321, 0, wanted);
    await announceContents(instance.clientPort, contents);
    await browser.visit(await new TrackerApi(instance).link('/contents'), {}, async (page) => {
      await page.getByText('100,001').filter({ visible: true }).first().waitFor();
      // Sorting this many takes long, so the instance first answers from its old copy. Nothing changes afterwards.
      await announceContents(instance.clientPort, [contentOf('the last one')]);
      await page.getByText('100,002').filter({ visible: true }).first().waitFor();
      await search(page).fill('needle');
      const link = table(page).getByRole('link', { name: 'The Needle.mkv' });
      await link.waitFor();
      await waitOnPage(page, "document.querySelectorAll('tbody tr').length === 1");
      await search(page).fill(sha1Of(wanted.infoHash).slice(0, 12));
      await page.waitForURL(/search=[0-9a-f]{12}/);
      await link.waitFor();
      await link.click();
      await page.getByRole('heading', { name: 'The Needle.mkv' }).waitFor();
      await page.getByText('4,000,000,000 bytes').waitFor();
      await page.getByRole('table', { name: 'Peers of The Needle.mkv' }).getByText('127.0.0.1:6881').waitFor();
      await page.goBack();
      assert.equal(
        await search(page).inputValue(),
        sha1Of(wanted.infoHash).slice(0, 12),
        'the URL must contain the search',
      );
    });
  });
});
